import ArgumentParser
import Compiler
import Daemon
import Foundation
import HostSystem
import KeyServices
import RecordModel
import Sealing

struct SecretKeygenCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "keygen", abstract: "Generate a repository's encryption keys.",
    discussion: """
      Writes the private key to --out and the public keys to .configsync.pub, which you should \
      commit. Each value is also sealed to a recovery key, so it can be recovered if the primary \
      key is lost.

      Example:
        configsync secret keygen --out ~/acme.key --recovery-out ~/acme-recovery.key
      """)

  @OptionGroup var repository: RepositoryOptions

  @Option(help: "The private key file to create, outside the repository.")
  var out: String

  @Option(help: "The file to create for the recovery private key. Store it offline.")
  var recoveryOut: String?

  @Option(
    help: "The public key of an existing recovery key: configsync1… or age1…. Repeatable.")
  var recovery: [String] = []

  @Flag(help: "Don't use a recovery key. If the private key is lost, all sealed values are lost.")
  var noRecovery = false

  @Flag(help: "Use post-quantum X-Wing keys instead of X25519.")
  var postQuantum = false

  @Flag(
    help:
      "Replace the keys in .configsync.pub. Then run 'secret rotate' to reseal all values.")
  var replace = false

  private var algorithm: SealingAlgorithm { postQuantum ? .xWing : .x25519 }

  func validate() throws {
    guard noRecovery == (recoveryOut == nil && recovery.isEmpty) else {
      throw ValidationError(
        """
        specify a recovery key (--recovery-out FILE or --recovery PUBLIC-KEY), or pass \
        --no-recovery
        """)
    }
    guard out != recoveryOut else {
      throw ValidationError("--out and --recovery-out must be different files")
    }
    for text in recovery {
      guard let key = PublicSealingKey(text) else {
        throw ValidationError("--recovery must be a public key: configsync1… or age1…")
      }
      guard !postQuantum || key.algorithm == .xWing else {
        throw ValidationError(
          "with --post-quantum, an X25519 recovery key would be the weak point: use --recovery-out"
        )
      }
    }
  }

  func run() throws {
    let folder = try SealingFolder(repository.open())
    guard replace || !FileManager.default.fileExists(atPath: folder.publicKeyFile) else {
      throw CommandFailure(
        .no,
        """
        the repository already has keys in \(KeyFile.publicName): use --replace to generate new \
        ones
        """)
    }
    let files = [(role: "reconciler", path: out)] + (recoveryOut.map { [("recovery", $0)] } ?? [])
    for (_, path) in files {
      try SecretPath.checkCreatableKeyFile(path)
      guard folder.inside(URL(fileURLWithPath: path)) == nil else {
        throw CommandFailure(
          .no,
          "\(SecretPath.display(path)) is in the repository, where the private key would get committed"
        )
      }
      guard
        FileManager.default.isWritableFile(
          atPath: URL(fileURLWithPath: path).deletingLastPathComponent().path)
      else {
        throw CommandFailure(
          .unknown, "the directory of \(SecretPath.display(path)) is missing, or is not writable")
      }
      guard !FileManager.default.fileExists(atPath: path) else {
        throw CommandFailure(.no, "'\(path)' already exists, and a key is never overwritten")
      }
    }
    var lines = [
      "# 'configsync secret seal' encrypts to these public keys. Review every change to this file."
    ]
    for (role, path) in files {
      let key = try PrivateSealingKey(algorithm)
      let name = "\(role) key \(PublicSealingKey.name(of: key.publicKey.id))"
      let head =
        "# \(name) of repository '\(folder.settings.name)'\n# public key: \(key.publicKey)\n"
      try PrivateFile.create(path, Array(head.utf8) + key.text.exposed + "\n".utf8)
      PrivateData.ignore(file: path)
      lines.append("\(key.publicKey)  # \(name)")
      print("wrote the \(name) to \(path)")
    }
    lines += recovery.map { "\($0)  # recovery key" }
    try folder.write(lines.flatMap { "\($0)\n".utf8 }, to: KeyFile.publicName)
    print(
      "wrote \(KeyFile.publicName): "
        + (replace ? "run 'configsync secret rotate' with the previous key" : "commit it"))
  }
}
