/// The fixed lines of a plan in Markdown, which `plan` writes and `comment` reads.
package enum PlanComment {
  private static let headingStart: String = "### Plan for "
  private static let unrelatedLine: String =
    "**no keys changed**: the change touches none of this source's inputs"

  package static func heading(source: String) -> String { headingStart + "`\(source)`" }

  /// Returns the whole plan of a pull request that is no concern of a source.
  package static func unrelated(source: String) -> String {
    heading(source: source) + "\n\n" + unrelatedLine
  }

  /// Returns true if a text has nothing but such plans.
  package static func isUnrelated(_ text: String) -> Bool {
    let lines: [Substring] = text.split(whereSeparator: \.isNewline).filter {
      !$0.hasPrefix(headingStart)
    }
    return !lines.isEmpty && lines.allSatisfy { $0 == unrelatedLine }
  }
}
