import Reconciler
import RecordModel
import Records

extension SourceEvent {
  /// Returns the event for a chat that takes Slack's format.
  func chatText(source: String) -> String {
    let staged: RolloutRecord.Commit? = rollout?.record.commits.first { $0.commit == commit }
    let author: String? = facts?.changeAuthor.name ?? staged?.author
    let lines: [String?] = [
      "[\(source)] " + (message.hasPrefix(kind.rawValue) ? "" : "\(kind.rawValue): ") + message,
      commit.map {
        [$0.short, facts?.title ?? staged?.subject, author.map { "(\($0))" }].compactMap(\.self)
          .joined(separator: " ")
      },
      keys.isEmpty ? nil : shortList(of: keys.map(\.text), limit: 10),
    ]
    return lines.compactMap { $0.map { Self.inert(oneLine($0)) } }.joined(separator: "\n")
  }

  /// Slack reads mentions and links between angle brackets. Mattermost and Discord read `@channel` and Markdown links,
  /// which a zero-width space breaks up.
  private static func inert(_ text: String) -> String {
    text.unicodeScalars.map { scalar in
      switch scalar {
      case "&": "&amp;"
      case "<": "&lt;"
      case ">": "&gt;"
      case "@": "@\u{200b}"
      default: String(scalar)
      }
    }.joined().replacing("](", with: "]\u{200b}(")
  }
}
