import ConfigModel

/// A parser of `.ini` files. Keys before the first section belong to no section.
///
/// Without a dialect, a value is the rest of its line and any lines with a deeper indent, and a
/// warning marks each line on which common readers disagree.
struct INIParser {
  private let text: SourceText
  private let reading: LineReading
  private var map: NestedMap
  private var diagnostics: LineDiagnostics = LineDiagnostics()
  /// The offset of the first line that has not been read.
  private var at: Int = 0
  private var section: [String] = []
  private var sections: [[ExactText]: SourceSpan] = [:]

  static func parse(
    _ text: SourceText, _ reading: LineReading, _ diagnostics: inout [Diagnostic]
  ) -> ConfigValue? {
    var parser: INIParser = INIParser(text: text, reading: reading)
    parser.readLines()
    diagnostics += parser.diagnostics.all
    return parser.diagnostics.hasErrors ? nil : parser.map.value
  }

  private init(text: SourceText, reading: LineReading) {
    self.text = text
    self.reading = reading
    map = NestedMap(at: text.span(0, text.bytes.count), duplicates: reading.duplicates)
  }

  /// True if values have no quotes, escapes or inline comments.
  private var isLiteral: Bool { reading.dialect == nil || reading.dialect == .python }

  private func span(_ range: Range<Int>) -> SourceSpan {
    text.span(range.lowerBound, range.upperBound)
  }

  private func string(_ range: Range<Int>) -> String {
    String(decoding: text.bytes[range], as: UTF8.self)
  }

  private func isComment(_ range: Range<Int>) -> Bool {
    text.bytes[range].first.map("#;".utf8.contains) ?? false
  }

  private mutating func report(_ message: String, at range: Range<Int>, hint: String? = nil) {
    diagnostics.add(Diagnostic(.iniSyntax, at: span(range), message, hint: hint))
  }

  private mutating func readLines() {
    while at < text.bytes.count, !diagnostics.isFull, !map.isFull {
      let line: Line = Line.rest(of: text, from: at)
      let content: Range<Int> = line.trimmed(in: text)
      at = line.range.upperBound + 1
      guard !content.isEmpty, !isComment(content) else { continue }
      if text.bytes[content.lowerBound] == UInt8(ascii: "[") {
        readSection(content)
      } else {
        readOption(content, indent: content.lowerBound - line.range.lowerBound)
      }
    }
  }

  // MARK: - Sections

  private mutating func readSection(_ line: Range<Int>) {
    let close: Int? = line.first { offset in
      guard text.bytes[offset] == UInt8(ascii: "]") else { return false }
      let next: UInt8? = text.bytes[(offset + 1)..<line.upperBound].first { $0 > 0x20 }
      return next.map("#;".utf8.contains) ?? true
    }
    guard let close, close > line.lowerBound + 1 else {
      return report("a section header must be a name in brackets, on its own line", at: line)
    }
    let name: Range<Int> = (line.lowerBound + 1)..<close
    section = reading.dialect == .git ? subsection(name) : [string(name)]
    let first: SourceSpan? = sections.updateValue(span(line), forKey: section.map { ExactText($0) })
    if let first, reading.duplicates == .error {
      diagnostics.add(NestedMap.duplicate(string(name), at: span(line), first: first))
    }
  }

  /// Returns the two names of `remote "origin"`, or the only one.
  private func subsection(_ name: Range<Int>) -> [String] {
    guard let quote = text.bytes[name].firstIndex(of: UInt8(ascii: "\"")),
      quote + 1 < name.upperBound, text.bytes[name].last == UInt8(ascii: "\"")
    else { return [string(name)] }
    var rest: ArraySlice<UInt8> = text.bytes[(quote + 1)..<(name.upperBound - 1)]
    var inner: [UInt8] = []
    while let byte = rest.popFirst() {
      inner.append(byte == UInt8(ascii: "\\") ? rest.popFirst() ?? byte : byte)
    }
    let outer: Range<Int> = Line(range: name.lowerBound..<quote).trimmed(in: text)
    return [string(outer), String(decoding: inner, as: UTF8.self)]
  }

  // MARK: - Options

  private mutating func readOption(_ line: Range<Int>, indent: Int) {
    guard !text.bytes[line].starts(with: "!include".utf8) else {
      return report(
        "includes are not supported", at: line,
        hint: "copy their options here, use layers, or publish the file with 'encode: raw'")
    }
    let ends: String = isLiteral ? "=:" : "=#;"
    guard let sign = text.bytes[line].firstIndex(where: ends.utf8.contains),
      !isComment(sign..<line.upperBound)
    else { return readFlag(line) }
    guard sign > line.lowerBound else { return report("the option has no name", at: line) }
    let name: Range<Int> = Line(range: line.lowerBound..<sign).trimmed(in: text)
    let rest: Range<Int> = Line(range: (sign + 1)..<line.upperBound).trimmed(in: text)
    for part in [name, rest] where text.hasSpecialSpace(around: part) {
      diagnostics.addMistake(
        at: part, in: text, "the value starts or ends with Unicode whitespace, which Python strips",
        hint: "replace it with an ordinary space")
    }
    if reading.hasTripleQuotes, let value = tripleQuoted(rest) { return add(name, value) }
    guard let value = isLiteral ? literal(rest, indent: indent) : quoted(rest) else { return }
    add(name, value)
  }

  /// Reads a value that continues on later lines up to closing triple quotes; nil if it is another value.
  private mutating func tripleQuoted(_ first: Range<Int>) -> ConfigValue? {
    let quotes: [UInt8] = [0x22, 0x22, 0x22]
    let start: Int = first.lowerBound + quotes.count
    guard text.bytes[first].starts(with: quotes),
      let close = text.bytes[start...].firstRange(of: quotes), close.lowerBound >= at
    else { return nil }
    let line: Line = Line.rest(of: text, from: close.lowerBound)
    // The value itself may end with a quote.
    let end: Int = text.bytes[line.range].prefix { $0 == quotes[0] }.endIndex
    at = line.range.upperBound + 1
    let value: String = string(start..<(end - quotes.count)).replacing("\r\n", with: "\n")
    return ConfigValue(.string(value), at: span(first.lowerBound..<end))
  }

  /// Reads an option without a value, such as MySQL's `skip-name-resolve`.
  private mutating func readFlag(_ line: Range<Int>) {
    let end: Int = text.bytes[line].prefix { $0.isLetter || $0.isDigit || "_-.".utf8.contains($0) }
      .endIndex
    let rest: Range<Int> = Line(range: end..<line.upperBound).trimmed(in: text)
    guard rest.isEmpty || isComment(rest) else {
      return report("expected 'key = value', a key, a section header or a comment", at: line)
    }
    let value: String = reading.dialect == .git ? "true" : ""
    add(line.lowerBound..<end, ConfigValue(.string(value), at: span(end..<end)))
  }

  private mutating func add(_ name: Range<Int>, _ value: ConfigValue) {
    if let error = map.add(section + [string(name)], value, at: span(name)) {
      diagnostics.add(error)
    }
  }

  /// Reads a value by the rules of PHP, MySQL or Git. Returns nil if it is malformed.
  private mutating func quoted(_ rest: Range<Int>) -> ConfigValue? {
    var reader: INIValueReader = INIValueReader(text, at: rest.lowerBound)
    defer { at = Line.rest(of: text, from: reader.at).range.upperBound + 1 }
    do {
      let bytes: [UInt8] =
        switch reading.dialect {
        case .php: try reader.php()
        case .git: try reader.git()
        default: reader.mysql()
        }
      return ConfigValue(
        .string(String(decoding: bytes, as: UTF8.self)), at: span(rest.lowerBound..<reader.end))
    } catch {
      report(error.message, at: rest)
      return nil
    }
  }

  /// Reads the rest of a line, and the following lines that have a deeper indent.
  private mutating func literal(_ first: Range<Int>, indent: Int) -> ConfigValue {
    var value: String = string(first)
    var end: Int = first.upperBound
    var blankLines: Int = 0
    warnOfDisagreement(in: first)
    while at < text.bytes.count {
      let line: Line = Line.rest(of: text, from: at)
      let content: Range<Int> = line.trimmed(in: text)
      if content.isEmpty {
        blankLines += 1
      } else if !isComment(content) {
        guard content.lowerBound - line.range.lowerBound > indent else { break }
        if blankLines > 0 {
          warn(at: content, "the blank line above is dropped from the value, but Python keeps it")
        } else if !first.isEmpty, looksLikeOption(content) {
          addMistake(
            at: content, "the indented line continues the value above, and is not an option",
            fix: "remove its indentation")
        }
        value += String(repeating: "\n", count: reading.dialect == nil ? 1 : blankLines + 1)
        value += string(content)
        end = content.upperBound
        blankLines = 0
      }
      at = line.range.upperBound + 1
    }
    return ConfigValue(.string(value), at: span(first.lowerBound..<end))
  }

  // MARK: - Warnings

  private static let dialectHint: String =
    "add 'dialect: php', 'mysql' or 'git' to the file's rule, or 'dialect: python' for literal values"

  private mutating func warn(at range: Range<Int>, _ message: String) {
    guard reading.dialect == nil else { return }
    diagnostics.warn(at: span(range), message, hint: Self.dialectHint)
  }

  private mutating func addMistake(at range: Range<Int>, _ message: String, fix: String) {
    guard reading.dialect == nil else { return }
    diagnostics.addMistake(at: range, in: text, message, hint: fix + ", or " + Self.dialectHint)
  }

  private mutating func warnOfDisagreement(in value: Range<Int>) {
    let bytes: ArraySlice<UInt8> = text.bytes[value]
    // `color = #fff` is a value for most readers.
    let comment: Int? = value.first { offset in
      let isColor: Bool =
        offset == value.lowerBound && bytes[offset] == UInt8(ascii: "#")
        && bytes.dropFirst().first.map { $0 > 0x20 } == true
      return "#;".utf8.contains(bytes[offset]) && text.bytes[offset - 1] <= 0x20 && !isColor
    }
    let closingQuote: Int? = bytes.first.flatMap {
      "\"'".utf8.contains($0) ? bytes.dropFirst().lastIndex(of: $0) : nil
    }
    if let comment, comment > closingQuote ?? -1 {
      addMistake(
        at: comment..<value.upperBound, "the comment is published as part of the value",
        fix: "move it to a line of its own")
    } else if closingQuote != nil {
      warn(at: value, "the quotes are published as part of the value")
    } else if bytes.last == UInt8(ascii: "\\") {
      warn(at: value, "the final backslash is published, and does not continue the line")
    }
  }

  /// Returns true for `name = value` and `[section]`, but not for a requirement like `name==1.0`.
  private func looksLikeOption(_ line: Range<Int>) -> Bool {
    let bytes: ArraySlice<UInt8> = text.bytes[line]
    if bytes.first == UInt8(ascii: "["), bytes.last == UInt8(ascii: "]") { return true }
    let rest: ArraySlice<UInt8> = bytes.drop {
      $0.isLetter || $0.isDigit || "_-.".utf8.contains($0)
    }
    .drop { $0 <= 0x20 }
    return rest.first == UInt8(ascii: "=") && !rest.starts(with: "==".utf8)
  }
}
