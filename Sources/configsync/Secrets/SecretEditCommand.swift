import ArgumentParser
import Checkout
import Compiler
import Foundation
import RecordModel
import Sealing

struct SecretEditCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "edit",
    abstract: "Edit a file with its secrets decrypted, and reseal those that change.",
    discussion: """
      The editor ($VISUAL, $EDITOR or vi) shows each secret as !secret "TEXT". Use the same syntax \
      to add secrets. Values that you have no key for stay sealed. The temporary copy is kept in \
      memory, but the editor may write its own history to disk. To prevent that, use EDITOR='vim \
      -n -i NONE', for example.

      Example:
        configsync secret edit config/production/database.yaml --secret-key ~/acme.key
      """)

  @Argument(help: "The configuration file. Created if it does not exist.")
  var file: String

  @OptionGroup var repository: RepositoryOptions
  @OptionGroup var keys: SecretKeyOptions

  func run() throws {
    let folder = try SealingFolder(repository.open())
    let original = try folder.read(file, absence: .isEmpty)
    let recipients = try folder.publicKeys(for: original.path)
    try original.checkIsPublished()
    guard !original.isOfSOPS else {
      throw CommandFailure(
        .no, "\(original.path) is a SOPS file: use 'sops edit', or 'configsync secret import'")
    }
    let keys = try keys.settings().privateKeys()
    var opened: [[String]: Plaintext] = [:]
    let keyFiles = PublicKeyFiles(in: folder.tree, settings: folder.settings)
    for leaf in original.secrets where !original.hasMoved(leaf) {
      guard let value = leaf.sealed else { continue }
      // Renaming an opened value reseals it, which must not hand it to another key file's keys.
      if case .foreign? = keyFiles.mismatch(of: value, in: original.path, expecting: recipients) {
        continue
      }
      opened[leaf.path] = try? value.open(with: keys)
    }
    let copy = ReadableCopy(of: original, showing: opened)
    var text = copy.text
    while true {
      text = try Editor.edit(text, named: original.path)
      do {
        let (edited, count) = try copy.closing(text) {
          try SealedValue(sealing: $0, as: $1, for: $2, to: recipients)
        }
        guard edited.bytes != original.bytes else { return print("\(original.path) is unchanged") }
        guard try folder.read(file, absence: .isEmpty).bytes == original.bytes else {
          throw CommandFailure(
            .no, "\(original.path) changed while the editor was open, so it was not overwritten")
        }
        try folder.write(edited.bytes, to: edited.path)
        return print("wrote \(edited.path): \(counted(count, "value")) sealed")
      } catch let problem as EditableFile.Problem {
        guard Editor.isWantedAgain(after: "\(problem)") else {
          throw CommandFailure(.no, "nothing was changed")
        }
      }
    }
  }
}
