import ArgumentParser
import Compiler
import Daemon
import RecordModel
import Sealing

struct SecretRebindCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "rebind", abstract: "Reseal moved values for their new location.",
    discussion: """
      Review the output before you commit: anyone who can read the new location gets these \
      secrets.

      Example:
        configsync secret rebind config/production/postgres.yaml --secret-key ~/acme.key
      """)

  @Argument(help: "The files that the values were moved to.")
  var files: [String]

  @OptionGroup var repository: RepositoryOptions
  @OptionGroup var keys: SecretKeyOptions

  @Option(
    help: ArgumentHelp(
      "Also reseal values that are sealed to this other public key file. The new keys can then decrypt them.",
      valueName: "file"))
  var from: String?

  func run() async throws {
    let folder = try SealingFolder(repository.open())
    let keyFiles = PublicKeyFiles(in: folder.tree, settings: folder.settings)
    let origin = try from.map { try folder.keyFile(named: $0) }
    var opener = SecretOpener(try keys.settings())
    for name in files {
      let file: EditableFile = try folder.read(name)
      let recipients = try folder.publicKeys(for: file.path)
      var rebound: [(leaf: EditableFile.Leaf, value: SealedValue)] = []
      var moves: [String] = []
      for leaf in file.secrets.filter(file.hasMoved) {
        guard let former = leaf.sealed else { continue }
        do {
          try keyFiles.checkResealing(former, in: file.path, to: recipients, allowing: origin)
        } catch {
          throw CommandFailure(.no, printableLine("'\(leaf.name)' in \(file.path): \(error)"))
        }
        let binding = file.binding(former.binding.scope, at: leaf.path)
        let value = try await opener.open(leaf, of: file)
        rebound.append(
          (leaf, try SealedValue(sealing: value, as: former.type, for: binding, to: recipients)))
        moves.append(printableLine("\(former.binding) → \(binding)"))
      }
      if !moves.isEmpty { try folder.write(file.replacing(rebound).bytes, to: file.path) }
      print(
        moves.isEmpty ? "no value in \(file.path) needs rebinding" : moves.joined(separator: "\n"))
    }
  }
}
