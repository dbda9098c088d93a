/// Excerpts of two values around their first difference, for people. Short values are shown whole.
package struct ValueExcerpt: Equatable {
  /// Limit of an excerpt, in characters.
  static let shownCharacters = 100
  /// Characters that an excerpt shows before the first difference.
  private static let lead = 30

  package var old: String
  package var new: String

  package init(_ old: [UInt8], _ new: [UInt8]) {
    guard let before = String(validating: old, as: UTF8.self),
      let after = String(validating: new, as: UTF8.self), old != new
    else {
      (self.old, self.new) = (ValueExcerpt.beginning(old), ValueExcerpt.beginning(new))
      return
    }
    let lines = (ValueExcerpt.lines(before), ValueExcerpt.lines(after))
    guard lines.0.count > 1 || lines.1.count > 1 else {
      (self.old, self.new) = ValueExcerpt.difference(lines.0.first ?? "", lines.1.first ?? "")
      return
    }
    let first = zip(lines.0, lines.1).prefix { $0 == $1 }.count
    let last = zip(lines.0.dropFirst(first).reversed(), lines.1.dropFirst(first).reversed())
      .prefix { $0 == $1 }.count
    let changed = (
      lines.0.dropFirst(first).dropLast(last).joined(separator: " ⏎ "),
      lines.1.dropFirst(first).dropLast(last).joined(separator: " ⏎ ")
    )
    let shown = ValueExcerpt.difference(changed.0, changed.1)
    (self.old, self.new) = (
      "line \(first + 1): \(shown.old.isEmpty ? "(none)" : shown.old)",
      "line \(first + 1): \(shown.new.isEmpty ? "(none)" : shown.new)"
    )
  }

  /// Returns the beginning of a value, at most `shownCharacters` long.
  package static func beginning(_ value: [UInt8]) -> String {
    let text = TerminalText.line(value)
    return text.count > shownCharacters ? text.prefix(shownCharacters - 1) + "…" : text
  }

  private static func lines(_ text: String) -> [String] {
    var lines = text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
    // The newline at the end of the last line does not begin another line.
    if lines.count > 1, lines.last?.isEmpty == true { lines.removeLast() }
    return lines.map { TerminalText.line(String($0)) }
  }

  /// Returns both texts, cut from `lead` characters before the first difference if one is longer
  /// than `shownCharacters`.
  private static func difference(_ old: String, _ new: String) -> (old: String, new: String) {
    guard max(old.count, new.count) > shownCharacters else { return (old, new) }
    let start = max(0, zip(old, new).prefix { $0 == $1 }.count - lead)
    func cut(_ text: String) -> String {
      let rest = text.dropFirst(start)
      let room = shownCharacters - (start > 0 ? 1 : 0)
      return (start > 0 ? "…" : "") + (rest.count > room ? rest.prefix(room - 1) + "…" : rest)
    }
    return (cut(old), cut(new))
  }
}
