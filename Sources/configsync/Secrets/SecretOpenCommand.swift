import ArgumentParser
import Checkout
import Compiler
import Foundation
import RecordModel

struct SecretOpenCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "open", abstract: "Decrypt and print a secret or a whole file.",
    discussion: """
      Exits with 1 if a value can't be decrypted.

      Example:
        configsync secret open config/production/database.yaml password --secret-key ~/acme.key
      """)

  @Argument(help: "A file with sealed values, or a SOPS file.")
  var file: String

  @Argument(help: "The path to the value within the file. Default: the whole file.")
  var path: String?

  @OptionGroup var repository: RepositoryOptions
  @OptionGroup var keys: SecretKeyOptions

  func run() async throws {
    let file = try SealingFolder(repository.open()).read(file)
    let wanted = path.map(file.keys)
    var opener = SecretOpener(try keys.settings())
    var opened: [[String]: Plaintext] = [:]
    for leaf in file.leaves where leaf.type != nil && leaf.path == wanted ?? leaf.path {
      if case .external? = leaf.secret { continue }
      if file.hasMoved(leaf), let binding = leaf.sealed?.binding {
        throw CommandFailure(
          .no,
          printableLine(
            "'\(leaf.name)' was sealed for \(binding): run 'configsync secret rebind' to move it"))
      }
      opened[leaf.path] = try await opener.open(leaf, of: file)
    }
    guard let value = wanted.map({ opened[$0] }) ?? ReadableCopy(of: file, showing: opened).text
    else {
      throw CommandFailure(
        .no, "\(file.path) has no sealed value at '\(printableLine(path ?? ""))'")
    }
    let text =
      isatty(STDOUT_FILENO) == 1
      ? printable(value.exposed) : String(decoding: value.exposed, as: UTF8.self)
    // `seal` takes this output for the same value.
    print(text, terminator: value.exposed.contains(UInt8(ascii: "\n")) ? "" : "\n")
  }
}
