public import ArgumentParser
import Checkout
import Compiler
import Foundation
import GitSource
public import RecordModel
import Sealing

extension SecretType: ExpressibleByArgument {}
extension SecretBinding.Scope: ExpressibleByArgument {}

struct SecretSealCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "seal", abstract: "Seal a value, and write it to the file where its key belongs.",
    discussion: """
      Reads the value from standard input, or prompts for it. The trailing newline is removed from \
      single-line input. No private key is required.

      With a key, it finds and validates the file as 'set' does, and can push the change or open a \
      pull request. With a file and a path, it only edits that file.

      Examples:
        configsync secret seal production/database/password --pull-request github
        configsync secret seal production/web/tls/key --new < server.key
        configsync secret seal config/production/database.yaml password
      """)

  @Argument(
    help: ArgumentHelp(
      "The key, or a configuration file, which is created if it does not exist.",
      valueName: "key|file"))
  var name: String

  @Argument(
    help: ArgumentHelp(
      "With a file: the path to the value within it, such as database/password.",
      valueName: "value-path"))
  var valuePath: String?

  @Flag(help: "Allow a key that doesn't exist yet.")
  var new: Bool = false

  @Flag(help: "Edit the layer that defines the value, and so all keys that inherit it.")
  var shared: Bool = false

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

  @Flag(
    name: .shortAndLong,
    help: "Seal a first secret into a file of Helm, Spring or Hiera without asking.")
  var yes: Bool = false

  @OptionGroup var options: EditOptions

  /// The errors quote no argument, since one may be the secret.
  func validate() throws {
    guard valuePath != nil else {
      if prints { throw ValidationError("--print needs a file and a path within it") }
      guard name.contains("=") else { return }
      throw ValidationError("pass only the key, and provide the value on standard input")
    }
    guard !options.flags.namesRemote, !options.dryRun, !shared, options.form.output == .text else {
      throw ValidationError(
        "--push, --pull-request, --dry-run, --shared and -o need a key as the only argument. The value is read from standard input"
      )
    }
  }

  func run() async throws {
    if let valuePath { return try seal(at: valuePath) }
    var isDirectory: ObjCBool = false
    if FileManager.default.fileExists(atPath: name, isDirectory: &isDirectory),
      !isDirectory.boolValue
    {
      throw CommandFailure(
        .unknown,
        "'\(printableLine(name))' is a file: add the path within it, or name a key instead")
    }
    var request = KeyRequest(assignments: [KeyRequest.Assignment(key: name, value: .secret)])
    request.scope = shared ? .shared : .document
    request.allowsNewKeys = new
    let secret = EnteredSecret(reading: Self.readInput)
    var confirmed: Set<String> = []
    var editor = KeyEditor(request, options: options)
    editor.sealer = { file, keys, tree, currentType in
      let sealed: SealedValue = try secret.sealed(
        as: type ?? currentType ?? .string, scope: scope, at: keys, in: file, of: tree)
      if confirmed.insert(file.path).inserted { try confirmReaders(of: file) }
      return sealed
    }
    try await editor.run()
  }

  private func seal(at path: String) throws {
    let folder = try SealingFolder(
      GitRepository.opening(options.flags.repo, directory: options.flags.path ?? .root))
    let recipients = try folder.publicKeys(for: folder.path(of: name))
    guard
      prints || name.split(separator: "/").last?.contains(".") == true
        || FileManager.default.fileExists(atPath: name)
    else {
      throw CommandFailure(
        .unknown,
        "the first of two arguments must be a configuration file. For a key, pass only the key, and provide the value on standard input"
      )
    }
    let target = prints ? nil : try folder.read(name, absence: .isEmpty)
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
      scope ?? former?.binding.scope ?? .value, file: try folder.path(of: name), path: keys)
    let sealed: SealedValue = try EnteredSecret(reading: Self.readInput).sealed(
      as: type ?? former?.type ?? .string, for: binding, to: recipients, settings: folder.settings)
    guard let target else { return print(sealed.text) }
    try confirmReaders(of: target)
    try folder.write(target.setting(keys, to: sealed).bytes, to: target.path)
    print(printableLine("sealed for \(binding), to \(counted(recipients.count, "key"))"))
  }

  private static func readInput(limit: Int) throws -> [UInt8] {
    guard isatty(STDIN_FILENO) != 1 else {
      return try HiddenPrompt.read("Value (one line, not shown): ")
    }
    var bytes: [UInt8] = []
    while bytes.count <= limit, let more = try FileHandle.standardInput.read(upToCount: 64 << 10),
      !more.isEmpty
    {
      bytes += more
    }
    guard !bytes.isEmpty else {
      throw CommandFailure(.no, "the value is empty: provide it on standard input")
    }
    return bytes
  }

  private func confirmReaders(of file: EditableFile) throws {
    guard let tool: String = file.otherReader, file.secrets.isEmpty else { return }
    try Confirmation(
      warning:
        "\(tool) can't decrypt sealed values. While it reads this file, seal them in a layer that only 'compose' lists, and declare that as its 'secrets'",
      question: "Is configsync the only reader of this file"
    ).require(yes: yes)
  }
}
