import ArgumentParser
import Compiler
import ConfigModel
import Daemon
import Foundation
import HostSystem
import KeyServices
import Sealing

struct SecretKeygenCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "keygen", abstract: "Make the keys of a repository.",
    discussion: """
      Writes the private key to --out, and the public keys to .configsync.pub, which you commit. Each \
      value is sealed to a recovery key, too, so that it is not lost with the first key.

      Example:
        configsync secret keygen --out ~/acme.key --recovery-out ~/acme-recovery.key
      """)

  @OptionGroup var repository: RepositoryOptions

  @Option(help: "A new file for the private key, outside of the repository.")
  var out: String

  @Option(help: "A new file for a second private key, to be kept offline.")
  var recoveryOut: String?

  @Option(
    help: "The public key of a recovery key that you have: configsync1… or age1…. Repeatable.")
  var recovery: [String] = []

  @Flag(help: "Go without a recovery key. If the private key is lost, so are all sealed values.")
  var noRecovery = false

  @Flag(help: "Use X-Wing, which also resists a quantum computer, instead of X25519.")
  var postQuantum = false

  @Flag(
    help:
      "Replace the keys in .configsync.pub. 'secret rotate' then seals all values to the new ones.")
  var replace = false

  private var algorithm: SealingAlgorithm { postQuantum ? .xWing : .x25519 }

  func validate() throws {
    guard noRecovery == (recoveryOut == nil && recovery.isEmpty) else {
      throw ValidationError(
        "give a recovery key (--recovery-out FILE or --recovery PUBLIC-KEY), or else --no-recovery")
    }
    guard out != recoveryOut else {
      throw ValidationError("--out and --recovery-out must be different files")
    }
    for text in recovery {
      guard let key = PublicSealingKey(text) else {
        throw ValidationError("--recovery is a public key: configsync1… or age1…")
      }
      guard !postQuantum || key.algorithm == .xWing else {
        throw ValidationError(
          "with --post-quantum, a recovery key of X25519 would be the weak point: use --recovery-out"
        )
      }
    }
  }

  func run() throws {
    let folder = try SealingFolder(repository.open())
    guard replace || !FileManager.default.fileExists(atPath: folder.publicKeyFile) else {
      throw CommandFailure(
        .no, "the repository has keys in \(KeyFile.publicName) already: --replace makes new ones")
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
          .unknown, "the folder of \(SecretPath.display(path)) is missing, or can't be written")
      }
      guard !FileManager.default.fileExists(atPath: path) else {
        throw CommandFailure(.no, "'\(path)' exists already, and a key is never overwritten")
      }
    }
    var lines = ["# 'configsync secret seal' seals to these keys. Review each change of them."]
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
        + (replace ? "run 'configsync secret rotate' with the former key" : "commit it"))
  }
}
