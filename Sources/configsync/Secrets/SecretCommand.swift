import ArgumentParser
import Foundation

struct SecretCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "secret", abstract: "Keep passwords and keys in the repository, sealed.",
    discussion: """
      Anybody can seal a value with the public keys in .configsync.pub. Only a private key opens it.

      Examples:
        configsync secret keygen --out ~/acme.key --recovery-out ~/acme-recovery.key
        configsync secret seal production/database.yaml password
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
