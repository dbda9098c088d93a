package import Compiler
package import RecordModel
import Records

/// The reviews that the pull request of `set`, `rollback` or the console asks for.
package struct ReviewRequest: Hashable, Sendable {
  private let needs: [ReviewNeed]

  /// Returns nil if no review is needed.
  package init?(_ needs: [ReviewNeed]) {
    guard !needs.isEmpty else { return nil }
    self.needs = ReviewNeed.byOwners(needs)
  }

  /// The users and teams who are asked, sorted.
  package var reviewers: [Account] { Set(needs.flatMap(\.owners)).sorted() }

  package var summary: String { ReviewNeed.summary(of: needs) }

  /// The section of the pull request's description, in Markdown. It has no values.
  package var markdown: String {
    let lines: [String] = needs.map { need in
      let keys: [String] = need.keys.uniqued(by: \.self).map { Self.code($0.text) }
      return "- \(keys.isEmpty ? "the rules" : shortList(of: keys)): "
        + need.owners.map { Self.code($0.description) }.joined(separator: " or ")
    }
    return """
      ### Needs a review

      \(lines.joined(separator: "\n"))

      The check passes once an owner of each has approved this pull request.
      """
  }

  /// The error of a command that would bypass the pull request.
  func refusal(of noun: String) -> String {
    "nothing was written, because the \(noun) needs \(summary). Use --pull-request github, gitlab or gitea"
  }

  /// Returns a code span, which keeps the provider from interpreting a key or a name.
  package static func code(_ text: String) -> String {
    "`" + oneLine(text).replacing("`", with: "'") + "`"
  }
}
