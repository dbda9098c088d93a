import ArgumentParser
import Compiler

struct UnsetCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "unset", abstract: "Remove a key's own value, so that it inherits again.",
    discussion: """
      Edits the working tree, as 'set' does. A key that would inherit nothing is deleted only with \
      --delete. A file that is left without values and comments is deleted.

      With --push or --pull-request, the edit becomes a commit on top of the remote's branch instead.

      Exits with 1, and writes nothing, if the result is invalid, would change other keys, \
      or would publish a rejected commit.

      Examples:
        configsync unset staging/orders/timeout
        configsync unset staging/orders/legacy --delete --pull-request github
        configsync unset staging/orders/retries --shared --delete
      """)

  @Argument(help: ArgumentHelp("The keys, which are one change.", valueName: "key"))
  var keys: [String]

  @Flag(help: "Allow the deletion of keys that inherit no value.")
  var delete: Bool = false

  @Flag(help: "Remove the default instead, for all keys that inherit it.")
  var shared: Bool = false

  @Flag(
    help:
      "Add '[allow-prune]' to the commit's title, to allow the loss of a layer and deletions beyond the 'prune' limits."
  )
  var allowPrune: Bool = false

  @OptionGroup var options: EditOptions

  func run() async throws {
    var request = KeyRequest(assignments: keys.map { .init(key: $0, value: .unset) })
    request.scope = shared ? .shared : .document
    request.allowsDeletion = delete
    var editor = KeyEditor(request, options: options)
    editor.message.allowsPrune = allowPrune
    try await editor.run()
  }
}
