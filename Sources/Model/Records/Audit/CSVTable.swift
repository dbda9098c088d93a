/// A table as CSV (RFC 4180), in which no cell can be a spreadsheet formula.
package struct CSVTable: Sendable {
  /// The characters that start a formula, with their full-width forms.
  private static let formulaStarts: Set<Unicode.Scalar> = Set("=+-@＝＋－＠".unicodeScalars)
  /// The characters after which a spreadsheet may start a cell, despite the quotes.
  private static let separators: Set<Unicode.Scalar> = [";", "\t", "\n", "\r"]

  /// Excel needs the byte order mark to read UTF-8.
  package private(set) var text: String = "\u{feff}"

  package init(headers: [String]) { append(headers) }

  package mutating func append(_ cells: [String?]) {
    text += cells.map { Self.cell($0 ?? "") }.joined(separator: ",") + "\r\n"
  }

  /// Returns the cell for the approvers of a commit; nil stands for unknown ones.
  package static func cell(approvers: [String]?) -> String {
    guard let approvers else { return "(unknown)" }
    return approvers.isEmpty ? "(nobody)" : approvers.map(cell(account:)).joined(separator: " ")
  }

  /// Returns an account without its `@`, with which a formula starts.
  package static func cell(account: String) -> String { String(account.trimmingPrefix("@")) }

  /// Quotes a cell, and puts an apostrophe before a formula. Spreadsheets that split at semicolons
  /// or tabs ignore the quotes, so a cell may also start after one of those, or on a new line.
  /// Other control characters become U+FFFD.
  package static func cell(_ text: String) -> String {
    var result = String.UnicodeScalarView()
    var isAtStart: Bool = true
    for scalar in text.unicodeScalars {
      if isAtStart, formulaStarts.contains(scalar) { result.append("'") }
      if scalar == "\"" { result.append(scalar) }
      let isSeparator = separators.contains(scalar)
      result.append(isControl(scalar) && !isSeparator ? "\u{fffd}" : scalar)
      let isBlank: Bool =
        isControl(scalar) || scalar == "\"" || scalar.properties.isWhitespace
        || scalar.properties.isDefaultIgnorableCodePoint
      isAtStart = isSeparator || isAtStart && isBlank
    }
    return "\"\(result)\""
  }

  /// Returns true for a C0 or C1 control character, or one that reorders the text after it.
  private static func isControl(_ scalar: Unicode.Scalar) -> Bool {
    switch scalar.value {
    case 0..<0x20, 0x7f...0x9f, 0x202a...0x202e, 0x2066...0x2069: true
    default: false
    }
  }
}
