import ArgumentParser
import Checkout
import Compiler
import RecordModel
import Sealing

struct SecretImportCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "import", abstract: "Convert SOPS files to sealed values in place.",
    discussion: """
      The converted files publish the same keys. Encrypted comments are dropped.

      Example:
        configsync secret import config/production/secrets.yaml --secret-key ~/.config/sops/age/keys.txt
      """)

  @Argument(help: "The SOPS files to convert.")
  var files: [String]

  @OptionGroup var repository: RepositoryOptions
  @OptionGroup var keys: SecretKeyOptions

  func run() async throws {
    let folder = try SealingFolder(repository.open())
    var opener = SecretOpener(try keys.settings())
    for name in files {
      let file = try folder.read(name)
      guard file.isOfSOPS else { throw CommandFailure(.no, "\(file.path) is not a SOPS file") }
      let recipients = try folder.publicKeys(for: file.path)
      var sealed: [(leaf: EditableFile.Leaf, value: SealedValue)] = []
      for leaf in file.secrets {
        guard case .sops? = leaf.secret, let type = leaf.type else { continue }
        let value = try await opener.open(leaf, of: file)
        sealed.append(
          (
            leaf,
            try SealedValue(
              sealing: value, as: type, for: file.binding(.value, at: leaf.path), to: recipients)
          ))
      }
      var schema: Plaintext?
      if let leaf = file.encryptedSchema { schema = try await opener.open(leaf, of: file) }
      let (converted, comments) = try file.convertedFromSOPS(sealed, schema: schema)
      try folder.write(converted.bytes, to: file.path)
      let dropped = comments == 0 ? "" : ", \(counted(comments, "encrypted comment")) dropped"
      print("wrote \(file.path): \(counted(sealed.count, "value")) sealed\(dropped)")
    }
  }
}
