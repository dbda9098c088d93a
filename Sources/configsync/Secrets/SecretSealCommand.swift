public import ArgumentParser
import Compiler
import Daemon
import Foundation
import KeyServices
public import RecordModel
import Sealing

extension SecretType: ExpressibleByArgument {}
extension SecretBinding.Scope: ExpressibleByArgument {}

struct SecretSealCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "seal", abstract: "Seal a value and write it to a file.",
    discussion: """
      Reads the value from standard input, or prompts for it. The trailing newline is removed from \
      single-line input. No private key is required.

      Examples:
        configsync secret seal config/production/database.yaml password
        configsync secret seal config/production/web.yaml tls/key < server.key
      """)

  @Argument(help: "The configuration file. Created if it does not exist.")
  var file: String

  @Argument(help: "The path to the value within the file, such as database/password.")
  var path: String

  @OptionGroup var repository: RepositoryOptions

  @Option(help: "The value's type. Default: the type of the secret being replaced, or string.")
  var type: SecretType?

  @Option(
    help:
      """
      Where the value can be decrypted. Default: the scope of the secret being replaced, or value.
      """)
  var scope: SecretBinding.Scope?

  @Flag(name: .customLong("print"), help: "Print the sealed value instead of modifying the file.")
  var prints = false

  func run() throws {
    let folder = try SealingFolder(repository.open())
    let recipients = try folder.publicKeys(for: folder.path(of: file))
    let target = prints ? nil : try folder.read(file, absence: .isEmpty)
    let keys =
      target?.keys(named: path)
      ?? path.split(separator: "/").map { ConfigPath.unescape(String($0)) ?? String($0) }
    try target?.checkIsPublished()
    guard !path.contains("=") || target?.leaves.contains(where: { $0.path == keys }) != false else {
      throw CommandFailure(
        .unknown,
        "the path contains '=': pass only the key, and provide the value on standard input")
    }
    let former = target?.leaves.first { $0.path == keys }?.sealed
    let binding = folder.settings.binding(
      scope ?? former?.binding.scope ?? .value, file: try folder.path(of: file), path: keys)
    let type = type ?? former?.type ?? .string
    let sealed = try SealedValue(
      sealing: value(of: type, folder.settings), as: type, for: binding, to: recipients)
    guard let target else { return print(sealed.text) }
    if let tool: String = target.otherReader, target.secrets.isEmpty {
      try Confirmation(
        warning:
          "\(tool) can't decrypt sealed values. While it reads this file, seal them in a layer that only 'compose' lists",
        question: "Is configsync the only reader of this file"
      ).ask()
    }
    try folder.write(target.setting(keys, to: sealed).bytes, to: target.path)
    print(printableLine("sealed for \(binding), to \(counted(recipients.count, "key"))"))
  }

  private func value(of type: SecretType, _ settings: Settings) throws -> Plaintext {
    let limit = settings.maximumValueBytes
    var bytes: [UInt8] = []
    if isatty(STDIN_FILENO) == 1 {
      bytes = try HiddenPrompt.read("Value (one line, not shown): ")
    } else {
      while bytes.count <= limit, let more = try FileHandle.standardInput.read(upToCount: 64 << 10),
        !more.isEmpty
      {
        bytes += more
      }
    }
    guard bytes.count <= limit else {
      throw CommandFailure(.no, "the value is larger than \(limit) bytes (limits.maxValueBytes)")
    }
    guard let text = String(validating: bytes.trimmingPrefix([0xef, 0xbb, 0xbf]), as: UTF8.self),
      !bytes.contains(0)
    else {
      throw CommandFailure(.no, "the value is not valid UTF-8: encode it as base64")
    }
    let value = Plaintext(entered: text)
    guard !value.exposed.isEmpty else {
      throw CommandFailure(.no, "the value is empty: provide it on standard input")
    }
    guard type.content(of: value) != nil else {
      throw CommandFailure(
        .no, "the value is not a valid JSON \(type.rawValue): use '--type string' to seal any text")
    }
    return value
  }
}
