import RecordModel

/// Completes the commands that a message suggests, so that they act on the source and the cluster that the message
/// is about, whichever context is current when they are pasted.
///
/// It works on text, because many suggestions are stored in records, and their writer knows no context.
package struct PrintedCommands: Sendable {
  private static let program: String = "configsync "
  /// The commands that change a source, and otherwise choose one themselves.
  private static let ofSource: Set<Substring> = [
    "reject", "resume", "rollback", "rollout", "suspend", "sync",
  ]
  /// The commands that use one cluster. `wait` covers a group, which a context would narrow.
  private static let ofCluster: Set<Substring> = ofSource.union([
    "apply", "del", "history", "log", "plan", "put", "relay", "show", "source", "status",
  ])

  private let source: String?
  private let context: String?

  package init(source: String? = nil, context: String? = nil) {
    self.source = source
    self.context = context
  }

  /// Adds `--source` and `--context` to each command that lacks them. A command is in single quotes, or follows a
  /// colon and ends the text.
  package func completing(_ text: String) -> String {
    var result: String = ""
    var rest: Substring = text[...]
    while let start: String.Index = rest.firstRange(of: Self.program)?.lowerBound {
      result += rest[..<start]
      rest = rest[start...]
      let end: String.Index? =
        result.hasSuffix("'")
        ? rest.firstIndex(of: "'") : result.hasSuffix(": ") ? rest.endIndex : nil
      let command: Substring = end.map { rest[..<$0] } ?? rest.prefix(Self.program.count)
      result += command + missingFlags(of: command)
      rest = rest[command.endIndex...]
    }
    return result + rest
  }

  private func missingFlags(of command: Substring) -> String {
    let words: [Substring] = command.split(separator: " ")
    guard let name: Substring = words.dropFirst().first, !command.contains("\n") else { return "" }
    var flags: String = ""
    if let source, Self.ofSource.contains(name), !words.contains("--source") {
      flags += " --source " + oneLine(source)
    }
    if let context, Self.ofCluster.contains(name), !words.contains("--context") {
      flags += " --context " + oneLine(context)
    }
    return flags
  }
}
