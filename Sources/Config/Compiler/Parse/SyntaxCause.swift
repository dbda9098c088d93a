import ConfigModel

/// The likely mistake behind a syntax error. A parser reports only where it noticed the error, not
/// what the author did wrong.
struct SyntaxCause {
  var span: SourceSpan
  var message: String
  var hint: String

  private static let syntaxCodes: Set<DiagnosticCode> = [.yamlSyntax, .jsonSyntax, .tomlSyntax]

  /// Returns a syntax error with its likely cause, or unchanged if no cause is found.
  static func explained(
    _ finding: Diagnostic, in text: SourceText, _ format: FileParser.Format
  ) -> Diagnostic {
    let cause: SyntaxCause? =
      if syntaxCodes.contains(finding.code) {
        conflict(in: text) ?? self.cause(of: finding, in: text, format)
      } else if finding.code == .keyComplex {
        line(finding.span.start.line, of: text).flatMap { template(in: $0, text) }
      } else {
        nil
      }
    guard let cause else { return finding }
    var finding = finding
    (finding.span, finding.message, finding.hint) = (cause.span, cause.message, cause.hint)
    return finding
  }

  /// Returns the likely reason why a whole file was read as one text.
  static func ofText(in text: SourceText, _ span: SourceSpan) -> SyntaxCause? {
    line(span.start.line, of: text).flatMap { space(in: $0, text) ?? colon(in: $0, text) }
  }

  /// Returns a warning if an unquoted text has a no-break space at an end, or lacks the spaces
  /// after its colons.
  static func ofPlain(_ text: String, at span: SourceSpan) -> Diagnostic? {
    if let cause = ofSpace(around: text, at: span) {
      return Diagnostic(.textSpace, at: cause.span, cause.message, hint: cause.hint).asMistake(text)
    }
    // Only for several lines: `localhost:8080` on one line is meant as a text.
    guard span.end.line > span.start.line,
      text.utf8.split(separator: 0x20).allSatisfy({ isJoined($0) })
    else { return nil }
    return missingSpace(
      in: text, at: span,
      "these lines are parsed as a single string, because there is no space after the colons")
  }

  /// Returns the warning about an unquoted text that starts like `name:value`. It doesn't quote the value.
  static func missingSpace(in text: String, at span: SourceSpan, _ message: String) -> Diagnostic {
    Diagnostic(
      .textColon, at: span, message,
      hint: "write '\(text.prefix { $0 != ":" }): …' for a map, or quote the string"
    ).asMistake(text)
  }

  /// Returns a warning for a key like `port:8080` in `{port:8080}`, where a missing space makes the
  /// whole text a key without a value.
  static func ofKey(_ name: String, _ value: ConfigValue, at span: SourceSpan) -> Diagnostic? {
    guard case .null = value.content, isJoined(Substring(name).utf8) else { return nil }
    return Diagnostic(
      .textColon, at: span, "'\(name)' is a key without a value",
      hint: "write '\(name.prefix { $0 != ":" }): …', or quote the key"
    ).asMistake()
  }

  /// Returns whether a word is a name, a colon and more, such as `port:8080`. URLs do not count.
  static func isJoined(_ word: Substring.UTF8View) -> Bool {
    let key = word.prefix { $0.isLetter || $0.isDigit || "_-.".utf8.contains($0) }
    let rest = word.dropFirst(key.count).dropFirst()
    return !key.isEmpty && word.dropFirst(key.count).first == UInt8(ascii: ":")
      && rest.first.map { $0 != UInt8(ascii: "/") && $0 != UInt8(ascii: ":") } == true
  }

  /// Returns a cause if an unquoted text has a special space at an end, which YAML keeps as a part
  /// of the text.
  private static func ofSpace(around text: String, at span: SourceSpan) -> SyntaxCause? {
    let scalars = text.unicodeScalars
    guard let first = scalars.first, let last = scalars.last,
      first.value > 0x7f || last.value > 0x7f
    else { return nil }
    let odd: Set<UnicodeScalar> = ["\u{a0}", "\u{202f}", "\u{3000}", "\u{200b}"]
    guard odd.contains(first) || odd.contains(last) else { return nil }
    return SyntaxCause(
      span: span,
      message: "the string starts or ends with a no-break space, which is part of the value",
      hint: "replace it with an ordinary space, or quote the string if this is intended")
  }

  private static func line(_ number: Int, of text: SourceText) -> Range<Int>? {
    let start = text.offset(SourcePosition(line: number, column: 1))
    let end = text.offset(SourcePosition(line: number, column: .max))
    return start <= end ? start..<end : nil
  }

  /// Returns a cause if the text has the marks of a merge conflict that Git could not resolve.
  private static func conflict(in text: SourceText) -> SyntaxCause? {
    let mark = Array("<<<<<<< ".utf8)
    guard
      let found = text.bytes.ranges(of: mark).first(where: { range in
        range.lowerBound == 0 || text.bytes[range.lowerBound - 1] == UInt8(ascii: "\n")
      }), SourceText.contains(Array("\n>>>>>>> ".utf8), in: text.bytes)
    else { return nil }
    return SyntaxCause(
      span: text.span(found.lowerBound, found.lowerBound + 7),
      message: "unresolved merge conflict",
      hint: "resolve the conflict, and remove the conflict markers")
  }

  private static func cause(
    of finding: Diagnostic, in text: SourceText, _ format: FileParser.Format
  ) -> SyntaxCause? {
    guard let line = line(finding.span.start.line, of: text) else { return nil }
    let at = min(text.offset(finding.span.start), max(line.upperBound - 1, line.lowerBound))
    switch format {
    case .json: return json(at, line, text)
    case .toml, .jsonc: return space(in: line, text)
    case .properties, .env, .ini: return nil
    case .yaml:
      if let found = yaml(at, line, text) { return found }
      // libyaml reports an error in a key only at the start of the next line.
      let before = finding.span.start.line - 1
      guard before > 0, let earlier = self.line(before, of: text) else { return nil }
      return space(in: earlier, text) ?? colon(in: earlier, text)
        ?? dash(before: finding.span.start.line, text)
    }
  }

  /// Returns a cause if an item of a list is written as `-name`. Without a space libyaml takes it
  /// for a key, and misses the colon.
  private static func dash(before number: Int, _ text: SourceText) -> SyntaxCause? {
    for number in stride(from: number, to: max(0, number - 3), by: -1) {
      guard let line = line(number, of: text),
        let start = text.bytes[line].firstIndex(where: { $0 > 0x20 })
      else { continue }
      guard text.bytes[start] == UInt8(ascii: "-"), start + 1 < line.upperBound,
        text.bytes[start + 1].isLetter || text.bytes[start + 1].isDigit
      else { return nil }
      return SyntaxCause(
        span: text.span(start, start + 1), message: "a space is missing after the dash",
        hint: "write '- …'")
    }
    return nil
  }

  // MARK: - YAML

  private static func yaml(
    _ at: Int, _ line: Range<Int>, _ text: SourceText
  ) -> SyntaxCause? {
    let indent = text.bytes[line].prefix { $0 == 0x20 || $0 == 0x09 }
    if let tab = indent.firstIndex(of: 0x09) {
      return SyntaxCause(
        span: text.span(tab, tab + 1), message: "YAML can't be indented with tabs",
        hint: "indent with spaces")
    }
    if let found = space(in: line, text) { return found }
    if let found = template(in: line, text) { return found }
    // libyaml reports either the star itself or the character after it.
    let star = text.bytes[line].indices.contains(at) && text.bytes[at] == UInt8(ascii: "*")
    if let place = star ? at : text.bytes[line].indices.contains(at - 1) ? at - 1 : nil,
      text.bytes[place] == UInt8(ascii: "*")
    {
      return SyntaxCause(
        span: text.span(place, place + 1), message: "'*' starts an alias, not a string",
        hint: "quote strings that start with '*'")
    }
    return colon(in: line, text)
  }

  private static func template(in line: Range<Int>, _ text: SourceText) -> SyntaxCause? {
    guard let braces = text.bytes[line].firstRange(of: Array("{{".utf8)),
      text.bytes[line].contains(Array("}}".utf8))
    else { return nil }
    return SyntaxCause(
      span: text.span(braces.lowerBound, braces.upperBound),
      message: "'{{' starts a nested map, not a template",
      hint: "templates are not expanded: quote the string if the braces are part of it")
  }

  /// Returns a cause if the line has a special space that parsers take for a letter. Such spaces
  /// come from web pages and word processors.
  private static func space(in line: Range<Int>, _ text: SourceText) -> SyntaxCause? {
    let spaces: [(bytes: [UInt8], name: String)] = [
      ([0xc2, 0xa0], "no-break space"), ([0xe2, 0x80, 0xaf], "narrow no-break space"),
      ([0xe3, 0x80, 0x80], "ideographic space"), ([0xe2, 0x80, 0x8b], "zero-width space"),
    ]
    for (bytes, name) in spaces {
      let found = text.bytes[line].ranges(of: bytes).first { range in
        // In the middle of a text such a space is harmless.
        let before = text.bytes[line.lowerBound..<range.lowerBound]
        return before.allSatisfy { $0 <= 0x20 }
          || before.last.map { ":-,=".utf8.contains($0) } == true
      }
      guard let found else { continue }
      return SyntaxCause(
        span: text.span(found.lowerBound, found.upperBound),
        message: "this is a \(name), which the parser does not treat as whitespace",
        hint: "replace it with an ordinary space")
    }
    return nil
  }

  /// Returns a cause if the line is `key:value`, which YAML reads as one text.
  private static func colon(in line: Range<Int>, _ text: SourceText) -> SyntaxCause? {
    let bytes = text.bytes[line]
    let start = bytes.firstIndex { $0 != 0x20 && $0 != UInt8(ascii: "-") } ?? line.upperBound
    let key = bytes[start...].prefix { $0.isLetter || $0.isDigit || "_-.".utf8.contains($0) }
    let colon = key.endIndex
    guard !key.isEmpty, colon + 1 < line.upperBound, bytes[colon] == UInt8(ascii: ":"),
      bytes[colon + 1] > 0x20, bytes[colon + 1] != UInt8(ascii: "/"),
      bytes[colon + 1] != UInt8(ascii: ":")
    else { return nil }
    return SyntaxCause(
      span: text.span(colon, colon + 1),
      message: "a space is missing after the colon, so the line is parsed as a single string",
      hint: "write '\(String(decoding: key, as: UTF8.self)): …'")
  }

  // MARK: - JSON

  private static func json(
    _ at: Int, _ line: Range<Int>, _ text: SourceText
  ) -> SyntaxCause? {
    guard at < text.bytes.count else { return nil }
    let rest = text.bytes[at...]
    if rest.starts(with: "/*".utf8), rest.dropFirst(2).firstRange(of: Array("*/".utf8)) == nil {
      return SyntaxCause(
        span: text.span(at, at + 2), message: "unterminated comment", hint: "end it with '*/'")
    }
    if rest.starts(with: "//".utf8) || rest.starts(with: "/*".utf8)
      || rest.first == UInt8(ascii: "#")
    {
      return SyntaxCause(
        span: text.span(at, at + 1), message: "JSON does not allow comments",
        hint: "remove it, or set 'syntax: jsonc' in the file's rule under 'files'")
    }
    guard rest.first == UInt8(ascii: "}") || rest.first == UInt8(ascii: "]"),
      let comma = text.bytes[..<at].lastIndex(where: { $0 > 0x20 }),
      text.bytes[comma] == UInt8(ascii: ",")
    else { return nil }
    return SyntaxCause(
      span: text.span(comma, comma + 1), message: "trailing commas are not allowed",
      hint: "remove it, or set 'syntax: jsonc' in the file's rule under 'files'")
  }
}
