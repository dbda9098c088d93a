import ArgumentParser
import Checkout
import Compiler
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

  func run() async throws {
    let folder = try SealingFolder(repository.open())
    let keyFiles = PublicKeyFiles(in: folder.tree, settings: folder.settings)
    var opener = SecretOpener(try keys.settings())
    for name in files {
      let file: EditableFile = try folder.read(name)
      let recipients = try folder.publicKeys(for: file.path)
      var rebound: [(leaf: EditableFile.Leaf, value: SealedValue)] = []
      var moves: [String] = []
      for leaf in file.secrets.filter(file.hasMoved) {
        guard let former = leaf.sealed else { continue }
        let binding = file.binding(former.binding.scope, at: leaf.path)
        let value = try await opener.open(leaf, of: file)
        rebound.append(
          (leaf, try SealedValue(sealing: value, as: former.type, for: binding, to: recipients)))
        let origin = keyFiles.foreignKeyFile(of: former, in: file.path, expecting: recipients)
        let note = origin.map { " (was sealed to \($0))" } ?? ""
        moves.append(printableLine("\(former.binding) → \(binding)\(note)"))
      }
      if !moves.isEmpty { try folder.write(file.replacing(rebound).bytes, to: file.path) }
      print(
        moves.isEmpty ? "no value in \(file.path) needs rebinding" : moves.joined(separator: "\n"))
    }
  }
}
