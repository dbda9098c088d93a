import ConfigModel

/// The warning about list items that YAML reads as the lines of one string.
enum FoldedList {
  /// - Parameter value: an unquoted scalar.
  static func warning(about value: String, at span: SourceSpan, in text: SourceText) -> Diagnostic?
  {
    guard span.end.line > span.start.line, value.contains("-") else { return nil }
    let lines: [Substring] = text.slice(span).split(whereSeparator: \.isNewline).map {
      $0.drop(while: \.isWhitespace)
    }.filter { !$0.isEmpty }
    let isIndented: Bool = lines.dropFirst().contains { $0.hasPrefix("- ") }
    guard
      isIndented
        || lines.allSatisfy({ $0.hasPrefix("-") && !$0.hasPrefix("--") && !$0.contains("=") })
    else { return nil }
    return Diagnostic(
      .textFolded, .warning, at: span,
      "these lines are parsed as a single string, not as list items",
      hint: (isIndented ? "indent each '-' equally" : "add a space after each '-'")
        + ", or quote the string if this is intended",
      related: [
        .init(SourceSpan(file: span.file, start: span.end, end: span.end), "the string ends here")
      ]
    ).asMistake(value)
  }
}
