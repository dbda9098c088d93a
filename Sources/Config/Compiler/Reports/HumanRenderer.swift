public import ConfigModel

/// Renders findings for people: the place, the line, and a caret under the line.
public struct HumanRenderer {
  public enum Style: Sendable { case plain, colored }

  /// The number of characters of a long line that are shown around a finding.
  private static let window = 100
  /// The maximum number of findings that are shown. The others are counted.
  public static let limit = 50

  private let style: Style
  private let lines: (String) -> [Substring]?
  /// The files with a secret in plaintext, of which no line is shown.
  private var exposedFiles: Set<String> = []

  /// - Parameter content: returns the bytes of a file, from which lines are shown; nil if there are
  ///   none.
  public init(_ style: Style, content: @escaping (String) -> [UInt8]?) {
    self.style = style
    var known: [String: [Substring]] = [:]
    lines = { file in
      if let lines = known[file] { return lines }
      guard let bytes = content(file) else { return nil }
      // A line that was typed manually into a SOPS file may be a secret.
      guard StandIn.ofSOPS(in: bytes, file: file) == nil else {
        known[file] = []
        return nil
      }
      let text = String(decoding: bytes, as: UTF8.self)
      let lineFeed: Character = bytes.contains(0x0a) ? "\n" : "\r"
      let lines = text.split(omittingEmptySubsequences: false) { $0 == lineFeed || $0 == "\r\n" }
      known[file] = lines
      return lines
    }
  }

  public func render(_ diagnostics: [Diagnostic]) -> String {
    // Errors come first when the list is cut.
    let shown = diagnostics.mostRelevant(HumanRenderer.limit).sortedByPlace()
    var renderer: HumanRenderer = self
    renderer.exposedFiles = Set(diagnostics.filter(\.code.isExposedSecret).map(\.span.file))
    var text = shown.map(renderer.render).joined()
    if diagnostics.count > shown.count {
      text += "… and \(diagnostics.count - shown.count) more diagnostics\n"
    }
    return text
  }

  public func render(_ diagnostic: Diagnostic) -> String {
    let span = diagnostic.span
    let severity = diagnostic.severity.rawValue
    var text = bold("\(HumanRenderer.visible(span.file)):\(span.start.line):\(span.start.column): ")
    text += color(severity + ":", diagnostic.severity) + " "
    text += "\(HumanRenderer.visible(diagnostic.message)) [\(diagnostic.code.rawValue)]\n"
    // The line of a malformed secret may hold it in clear text, and so may a `!from file:` that
    // names no file.
    text +=
      [.secretMalformed, .secretUnopened, .keyRespelled].contains(diagnostic.code)
        || diagnostic.code.isExposedSecret
      ? alone(diagnostic.hint) : excerpt(span, note: diagnostic.hint, diagnostic.severity)
    for related in diagnostic.related {
      let place = related.span
      text += "  \(HumanRenderer.visible(place.file)):\(place.start.line):\(place.start.column): "
      text += "\(HumanRenderer.visible(related.message))\n"
      if diagnostic.code != .keyRespelled { text += excerpt(place, note: nil, .note) }
    }
    return text
  }

  private func alone(_ note: String?) -> String {
    note.map { "  \(HumanRenderer.visible($0))\n" } ?? ""
  }

  /// Returns the line of a place with a caret under it, and a note beside the caret.
  private func excerpt(
    _ span: SourceSpan, note: String?, _ severity: Diagnostic.Severity
  ) -> String {
    guard !exposedFiles.contains(span.file), let lines = lines(span.file),
      span.start.line <= lines.count,
      !lines[span.start.line - 1].isEmpty
    else { return alone(note) }
    let scalars = Array(lines[span.start.line - 1].unicodeScalars)
    let column = min(span.start.column, scalars.count + 1)
    let first = max(0, column - 1 - HumanRenderer.window / 2)
    let last = min(scalars.count, first + HumanRenderer.window)
    let lead = first > 0 ? "…" : ""
    let shown = scalars[first..<last].map { HumanRenderer.visible(String($0)) }.joined()
    let number = String(span.start.line)
    let gutter = String(repeating: " ", count: max(0, 5 - number.count)) + number + " | "
    let margin = String(repeating: " ", count: gutter.count - 2) + "| "
    let end = span.end.line == span.start.line ? span.end.column : scalars.count + 1
    let width = max(1, min(end, last + 1) - column)
    let caret = "^" + String(repeating: "~", count: width - 1)
    let indent = String(repeating: " ", count: column - 1 - first + lead.count)
    let help = note.map { " " + HumanRenderer.visible($0) } ?? ""
    let tail = last < scalars.count ? "…" : ""
    return gutter + lead + shown + tail + "\n" + margin + indent + color(caret, severity) + help
      + "\n"
  }

  /// Returns a text with control characters replaced. They could send commands to the terminal, or
  /// reorder the text.
  static func visible(_ text: String) -> String {
    guard text.unicodeScalars.contains(where: TerminalText.isControl) else { return text }
    return text.unicodeScalars.map { scalar in
      scalar == "\t" ? " " : TerminalText.isControl(scalar) ? "\u{fffd}" : String(scalar)
    }.joined()
  }

  private func bold(_ text: String) -> String {
    style == .colored ? "\u{1b}[1m\(text)\u{1b}[0m" : text
  }

  private func color(_ text: String, _ severity: Diagnostic.Severity) -> String {
    guard style == .colored else { return text }
    let code =
      switch severity {
      case .error: 31
      case .warning: 33
      case .note: 36
      }
    return "\u{1b}[1;\(code)m\(text)\u{1b}[0m"
  }
}
