import RecordModel

/// A list of commits as CSV (RFC 4180), in which no cell can be a spreadsheet formula.
struct CommitCSV {
  private static let headers: [String] = [
    "revision", "time", "result", "source", "commit", "author", "email", "merged by",
    "pull request",
    "subject", "body", "included commits", "prefix", "added", "changed", "removed", "permissions",
    "note",
  ]
  /// The characters that start a formula, with their full-width forms.
  private static let formulaStarts = Set("=+-@＝＋－＠".unicodeScalars)

  /// Excel needs the byte order mark to read UTF-8.
  private(set) var text: String = "\u{feff}" + line(headers)

  mutating func append(_ row: CommitRow) {
    let included: [String] = (row.includes ?? []).map {
      "\($0.commit?.short ?? "") \($0.author ?? ""): \($0.subject)"
        + ($0.body.map { "\n\($0)" } ?? "")
    }
    let counts: [Int?] = [row.counts?.added, row.counts?.changed, row.counts?.removed]
    var cells: [String?] = [
      row.revision?.description, row.time, row.result == .hand ? "manual" : row.result.rawValue,
      row.source,
      row.commit?.text, row.author, row.email, row.mergedBy, row.pullRequest, row.subject, row.body,
      included.joined(separator: "\n"), row.folder,
    ]
    cells += counts.map { $0?.description }
    cells += [row.access?.joined(separator: "\n"), row.note]
    text += Self.line(cells.map { $0 ?? "" })
  }

  /// Quotes a cell, and puts an apostrophe before a formula. Spreadsheets that split at semicolons
  /// ignore the quotes, so a cell may also start after a semicolon, or on a new line.
  static func cell(_ text: String) -> String {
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

  private static func line(_ cells: [String]) -> String {
    cells.map(cell).joined(separator: ",") + "\r\n"
  }
}
