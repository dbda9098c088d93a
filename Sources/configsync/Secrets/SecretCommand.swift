import ArgumentParser
import Foundation

struct SecretCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "secret", abstract: "Manage sealed (encrypted) secrets in the repository.",
    discussion: """
      Anyone can seal a value with the public keys in .configsync.pub, or in the file that \
      'sealTo' names in configsync.yaml. Decrypting it requires a private key.

      Examples:
        configsync secret keygen --out ~/acme.key --recovery-out ~/acme-recovery.key
        configsync secret seal production/database/password
      """,
    subcommands: [
      SecretKeygenCommand.self, SecretSealCommand.self, SecretOpenCommand.self,
      SecretEditCommand.self,
      SecretStatusCommand.self, SecretRotateCommand.self, SecretRebindCommand.self,
      SecretImportCommand.self,
      SecretHoldCommand.self, MasterCommand.self,
    ])
}

/// Returns "1 value" or "2 values".
func counted(_ count: Int, _ noun: String) -> String { "\(count) \(noun)\(count == 1 ? "" : "s")" }
