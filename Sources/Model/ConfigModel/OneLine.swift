/// Returns a text as a single line that is safe to print in a log, a status or a terminal.
///
/// Control characters, format characters and line separators become spaces (Unicode categories Cc,
/// Cf, Zl and Zp). A text of more than `limit` bytes is cut and ends with "…".
///
/// - Complexity: O(`limit`).
public func oneLine(_ text: String, bytes limit: Int = 1024) -> String {
  var line = String.UnicodeScalarView()
  var count = 0
  for scalar in text.unicodeScalars {
    count += UTF8.width(scalar)
    guard count <= limit else { return String(line) + "…" }
    switch scalar.properties.generalCategory {
    case .control, .format, .lineSeparator, .paragraphSeparator: line.append(" ")
    default: line.append(scalar)
    }
  }
  return String(line)
}

/// Returns the first of some names, and the number of the others: "a, b and 3 more".
///
/// - Parameter total: the number of all items, if only some of them have a name.
package func shortList(of names: [String], limit: Int = 5, total: Int? = nil) -> String {
  let shown: ArraySlice<String> = names.prefix(limit)
  let others: Int = (total ?? names.count) - shown.count
  return shown.joined(separator: ", ") + (others > 0 ? " and \(others) more" : "")
}

/// Returns " (and 2 more)" to follow the description of the first of three items; empty for a single one.
package func countOfOthers(in items: some Collection) -> String {
  items.count > 1 ? " (and \(items.count - 1) more)" : ""
}
