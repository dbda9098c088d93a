/// A table as CSV (RFC 4180), in which no cell can be a spreadsheet formula.
package struct CSVTable: Sendable {
  /// The characters that start a formula, with their full-width forms.
  private static let formulaStarts: Set<Unicode.Scalar> = Set("=+-@＝＋－＠".unicodeScalars)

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
  /// ignore the quotes, so a cell may also start after a semicolon, or on a new line.
  package static func cell(_ text: String) -> String {
    var result = String.UnicodeScalarView()
    var isAtStart: Bool = true
    for scalar in text.unicodeScalars {
      if isAtStart, formulaStarts.contains(scalar) { result.append("'") }
      if scalar == "\"" { result.append(scalar) }
      result.append(scalar.value < 0x20 && scalar != "\n" ? " " : scalar)
      let isBlank: Bool =
        scalar.value < 0x20 || scalar == "\"" || scalar.properties.isWhitespace
        || scalar.properties.isDefaultIgnorableCodePoint
      isAtStart = scalar == ";" || scalar == "\n" || isAtStart && isBlank
    }
    return "\"\(result)\""
  }
}
