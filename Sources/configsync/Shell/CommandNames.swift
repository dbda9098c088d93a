import ArgumentParser
import ConfigModel

/// Resolves the names of commands before the arguments are parsed, to suggest the right ones.
enum CommandNames {
  /// The flags that may precede the command, as in etcdctl and kubectl. Each takes a value.
  private static let leadingOptions: Set<Substring> = [
    "--context", "--endpoints", "-e", "--user", "--password", "--token-file", "--cacert", "--cert",
    "--key",
  ]

  /// Returns the command that the first words name, and its full name.
  static func resolve(_ words: some Sequence<String>) -> (
    command: any ParsableCommand.Type, path: [String]
  ) {
    var command: any ParsableCommand.Type = ConfigSync.self
    var path: [String] = []
    for word in words {
      let subcommands: [any ParsableCommand.Type] = command.configuration.subcommands
      guard let next = subcommands.first(where: { names(of: $0).contains(word) }) else { break }
      command = next
      path.append(next._commandName)
    }
    return (command, path)
  }

  /// Returns the arguments with connection flags that precede the command moved behind its name.
  static func movingLeadingFlags(_ arguments: [String]) -> [String] {
    var count: Int = 0
    while count < arguments.count {
      let word: String = arguments[count]
      if leadingOptions.contains(word.prefix { $0 != "=" }) {
        count += word.contains("=") ? 1 : 2
      } else if word == "--insecure-skip-tls-verify" {
        count += 1
      } else {
        break
      }
    }
    guard count > 0, count < arguments.count else { return arguments }
    let rest: [String] = Array(arguments[count...])
    let resolved: (command: any ParsableCommand.Type, path: [String]) = resolve(rest)
    // If the command is unknown, `check` must see all of its words.
    let length: Int =
      resolved.command.configuration.subcommands.isEmpty ? resolved.path.count : rest.count
    return Array(rest[..<length]) + Array(arguments[..<count]) + Array(rest[length...])
  }

  /// - Throws: `CommandFailure` for an unknown command, with its equivalent or a similar name.
  static func check(_ arguments: [String]) throws {
    let words: [String] = Array(arguments.dropFirst(arguments.first == "help" ? 1 : 0))
    let (command, path): (any ParsableCommand.Type, [String]) = resolve(words)
    let known: [String] = command.configuration.subcommands.flatMap(names)
    guard !known.isEmpty, command.configuration.defaultSubcommand == nil,
      let word: String = words.dropFirst(path.count).first,
      !word.hasPrefix("-"), word != "help"
    else { return }
    let parent: String = path.map { $0 + " " }.joined()
    let advice: String =
      Habit.advice(forCommand: path + words.dropFirst(path.count))
      ?? Spelling.nearest(to: word, among: known).map { "Did you mean '\(parent)\($0)'?" }
      ?? (path.isEmpty ? "See 'configsync help --all'" : "See 'configsync \(parent)--help'")
    throw CommandFailure(.unknown, "unknown command '\(parent)\(printableLine(word))'. \(advice)")
  }

  private static func names(of command: any ParsableCommand.Type) -> [String] {
    [command._commandName] + command.configuration.aliases
  }
}
