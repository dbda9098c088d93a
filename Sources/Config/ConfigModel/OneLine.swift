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
package func shortList(of names: [String], limit: Int = 5) -> String {
  names.prefix(limit).joined(separator: ", ")
    + (names.count > limit ? " and \(names.count - limit) more" : "")
}
