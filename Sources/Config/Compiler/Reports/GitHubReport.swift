public import ConfigModel

/// A report of findings as GitHub workflow commands, which GitHub shows beside the lines.
public enum GitHubReport {
  /// The number of annotations of each severity that GitHub keeps for a step.
  private static let limit = 10

  /// Returns errors first, then warnings and notes. Findings beyond GitHub's limit are counted and
  /// follow as plain lines.
  public static func render(_ diagnostics: [Diagnostic]) -> String {
    var text = ""
    for severity in Diagnostic.Severity.allCases {
      let found = diagnostics.filter { $0.severity == severity }.sortedByPlace()
      text += found.prefix(limit).map(command).joined()
      if found.count > limit {
        let more = found.count - limit
        text +=
          "… and \(more) more \(severity.rawValue)\(more == 1 ? "" : "s"), over GitHub's "
          + "annotation limit:\n"
        text += found.dropFirst(limit).map(line).joined()
      }
    }
    return text
  }

  private static func command(_ diagnostic: Diagnostic) -> String {
    let span = diagnostic.span
    let kind = diagnostic.severity == .note ? "notice" : diagnostic.severity.rawValue
    var properties = [
      "file=" + property(span.file), "line=\(span.start.line)", "col=\(span.start.column)",
    ]
    if span.end > span.start {
      properties.append("endLine=\(span.end.line)")
      if span.end.line == span.start.line { properties.append("endColumn=\(span.end.column)") }
    }
    properties.append("title=" + property(diagnostic.code.rawValue))
    let hint = diagnostic.hint.map { "\n" + $0 } ?? ""
    return "::\(kind) \(properties.joined(separator: ","))::\(escaped(diagnostic.message + hint))\n"
  }

  /// Returns a finding as a plain line that GitHub can't take for a command.
  private static func line(_ diagnostic: Diagnostic) -> String {
    let span = diagnostic.span
    let text =
      "\(span.file):\(span.start.line):\(span.start.column): \(diagnostic.message) "
      + "[\(diagnostic.code.rawValue)]"
    return "  " + inert(escaped(text)) + "\n"
  }

  /// Separates the characters that begin a command. GitHub's runner recognizes `::` at the start of
  /// a line, even after white space, and `##[` anywhere.
  private static func inert(_ text: String) -> String {
    // Swift combines some characters with the one before them, so scalars are compared.
    var inert = String.UnicodeScalarView()
    for scalar in text.unicodeScalars {
      let isSecondColon = scalar == ":" && inert.last == ":"
      if isSecondColon || scalar == "[" && inert.suffix(2).elementsEqual("##".unicodeScalars) {
        inert.append(" ")
      }
      inert.append(scalar)
    }
    return String(inert)
  }

  private static func escaped(_ text: String) -> String {
    text.unicodeScalars.map { scalar in
      switch scalar {
      case "%": "%25"
      case "\r": "%0D"
      case "\n": "%0A"
      default: HumanRenderer.visible(String(scalar))
      }
    }.joined()
  }

  private static func property(_ text: String) -> String {
    escaped(text).unicodeScalars.map { scalar in
      switch scalar {
      case ":": "%3A"
      case ",": "%2C"
      default: String(scalar)
      }
    }.joined()
  }
}
