import Compiler
import ConfigModel

/// A list of changed keys and rights, printed as text or Markdown.
struct ChangeTable {
  struct Row {
    var key: String
    /// Old value; nil for an added key.
    var old: [UInt8]?
    /// New value; nil for a removed key.
    var new: [UInt8]?
    /// File and line that the value comes from.
    var place: String?
    /// The result of comparing secrets, such as "other value".
    var remark: String?
  }

  var rows: [Row]
  /// Changes of what users may do.
  var access: [AccessDifference] = []
  /// Keys whose secrets were sealed again with the same value.
  var resealed: [String] = []

  func printText(_ style: HumanRenderer.Style) {
    func line(_ sign: String, _ tint: Int, _ text: String) {
      print(style == .colored ? "\u{1b}[\(tint)m\(sign) \(text)\u{1b}[0m" : "\(sign) \(text)")
    }
    for row in rows {
      let key = printableLine(row.key)
      let place =
        row.remark.map { ", \($0)" } ?? row.place.map {
          "  (\(row.new == nil ? "was " : "")\(printableLine($0)))"
        } ?? ""
      switch (row.old, row.new) {
      case (let old?, let new?):
        let shown = ValueExcerpt(old, new)
        line("~", 33, "\(key): \(shown.old) → \(shown.new)\(place)")
      case (nil, let new?): line("+", 32, "\(key) = \(ValueExcerpt.beginning(new))\(place)")
      case (let old?, nil): line("-", 31, "\(key) = \(ValueExcerpt.beginning(old))\(place)")
      case (nil, nil): break
      }
    }
    for key in resealed { line("=", 2, "\(printableLine(key)): \(Plaintext.redacted), same value") }
    for change in access {
      let (sign, tint) = change.old == nil ? ("+", 32) : change.new == nil ? ("-", 31) : ("~", 33)
      line(sign, tint, printableLine(change.text))
    }
    print(summary)
  }

  var summary: String {
    let rights =
      access.isEmpty
      ? "" : access.count == 1 ? "; 1 right changed" : "; \(access.count) rights changed"
    guard !rows.isEmpty else { return "no key differs\(rights)" }
    let added = rows.count { $0.old == nil }
    let removed = rows.count { $0.new == nil }
    return "\(added) added, \(rows.count - added - removed) changed, \(removed) removed\(rights)"
  }

  func printMarkdown() {
    print("**\(summary)**")
    if !access.isEmpty || !resealed.isEmpty { print() }
    for key in resealed {
      print("- \(ChangeTable.code(printableLine(key))): \(Plaintext.redacted), same value")
    }
    for change in access { print("- \(ChangeTable.code(printableLine(change.text)))") }
    guard !rows.isEmpty else { return }
    print("\n| | key | old | new | source |\n| --- | --- | --- | --- | --- |")
    for row in rows {
      var (old, new) = (row.old.map(ValueExcerpt.beginning), row.new.map(ValueExcerpt.beginning))
      if let before = row.old, let after = row.new {
        let shown = ValueExcerpt(before, after)
        (old, new) = (shown.old, shown.new)
      }
      let cells = [
        row.old == nil ? "+" : row.new == nil ? "−" : "~", ChangeTable.code(printableLine(row.key)),
        old.map(ChangeTable.code) ?? "",
        [new.map(ChangeTable.code), row.remark].compactMap(\.self).joined(separator: ", "),
        row.place.map { ChangeTable.code(printableLine($0)) } ?? "",
      ]
      print("| " + cells.joined(separator: " | ") + " |")
    }
  }

  /// Returns `text` as Markdown code for a table cell. The fence has more backticks than any run of
  /// backticks in the text.
  static func code(_ text: String) -> String {
    guard !text.isEmpty else { return "(empty)" }
    var longest = 0
    var run = 0
    // Count Unicode scalars: Swift joins a backtick and a combining mark after it into one
    // character.
    for scalar in text.unicodeScalars {
      run = scalar == "`" ? run + 1 : 0
      longest = max(longest, run)
    }
    let fence = String(repeating: "`", count: longest + 1)
    let space = longest > 0 ? " " : ""
    let cell = text.unicodeScalars.map { $0 == "|" ? "\\|" : String($0) }.joined()
    return fence + space + cell + space + fence
  }
}
