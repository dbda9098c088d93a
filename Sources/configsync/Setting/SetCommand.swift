import ArgumentParser
import Compiler

struct SetCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "set", abstract: "Change a key's value in the file where it belongs.",
    discussion: """
      Edits the working tree, and needs no cluster. Only the named keys change, and those that refer \
      to them: an inherited value is overridden in the environment's own file. Comments and types stay. \
      Give a list as JSON, and put '--' before the keys if a value other than a number begins with '-'.

      With --push or --pull-request, the edit becomes a commit on top of the remote's branch instead.

      Exits with 1, and writes nothing, if the result is invalid, would change other keys, \
      or has a secret in plaintext.

      Examples:
        configsync set staging/orders/timeout 2
        configsync set staging/orders/retries 3 --new --shared
        configsync set production/orders/timeout --from staging/orders/timeout
        configsync set production/orders/timeout 5 --pull-request
        configsync set staging/api/pool 6 staging/db/pool 9 --push --wait -m 'Sale'
      """)

  /// The parser takes a negative number for a flag, unless it has this prefix, which no real argument can contain.
  private static let shield: String = "\0"

  @Argument(
    help: ArgumentHelp("Pairs of key and value, which are one change.", valueName: "key value"))
  var words: [String]

  @Option(
    help: ArgumentHelp(
      "Copy the value of this key, as it is written. Repeat it for each key to set.",
      valueName: "key"))
  var from: [String] = []

  @Flag(help: "Allow keys that don't exist yet. Their values are read as YAML.")
  var new: Bool = false

  @Flag(
    help:
      "Edit the layer that defines the value, and so all keys that inherit it. With --new, add a default."
  )
  var shared: Bool = false

  @Flag(
    help:
      "Give a key its own value even if it inherits the same one, so that the default can change.")
  var pin: Bool = false

  @Flag(
    help:
      "Allow a private key, a URL with a password, or a key that is a secret in another environment."
  )
  var allowPlaintext: Bool = false

  @OptionGroup var options: EditOptions

  var request: KeyRequest {
    let words: [String] = words.map(Self.unshielded)
    var request = KeyRequest(
      assignments: from.isEmpty
        ? stride(from: 0, to: words.count, by: 2).map {
          .init(key: words[$0], value: .text(words[$0 + 1]))
        }
        : zip(words, from).map { .init(key: $0, value: .copy(from: $1)) })
    request.scope = shared ? .shared : .document
    request.allowsNewKeys = new
    request.replacesReferences = true
    request.pins = pin
    request.allowsPlaintext = allowPlaintext
    return request
  }

  static func unshielded(_ word: String) -> String { String(word.trimmingPrefix(shield)) }

  /// Returns a command line of `set` in which the parser reads negative numbers as values.
  static func shieldingNumbers(in arguments: [String]) -> [String] {
    guard arguments.first == configuration.commandName else { return arguments }
    return arguments.map { $0.prefixMatch(of: /-\.?[0-9]/) == nil ? $0 : shield + $0 }
  }

  /// The errors quote no word, since one may be a secret.
  func validate() throws {
    guard !pin || !shared else {
      throw ValidationError("--pin adds an override, so it can't be used with --shared")
    }
    guard from.isEmpty || from.count == words.count else {
      throw ValidationError("with --from, name no values, and give one --from for each key")
    }
    guard !from.isEmpty || words.count.isMultiple(of: 2) && !words.allSatisfy({ $0.contains("=") })
    else {
      throw ValidationError(
        "give each key and its value as two arguments, and quote a value that has spaces")
    }
  }

  func run() async throws { try await KeyEditor(request, options: options).run() }
}
