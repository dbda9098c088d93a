import ConfigModel

/// A parser of `.ini` files. A value ends with its line, unless the next lines have a deeper indent
/// and continue it. Comments have lines of their own. Keys before the first section belong to no
/// section.
enum INIParser {
  /// Returns the name in the brackets of a section. If the line is malformed, reports that and
  /// returns nil.
  private static func section(
    in line: Range<Int>, of text: SourceText, _ diagnostics: inout [Diagnostic]
  ) -> String? {
    guard text.bytes[line].last == UInt8(ascii: "]"), line.count > 2 else {
      diagnostics.append(
        Diagnostic(
          .iniSyntax, at: text.span(line.lowerBound, line.upperBound),
          "the name of a section stands between brackets"))
      return nil
    }
    return String(decoding: text.bytes[line].dropFirst().dropLast(), as: UTF8.self)
  }

  static func parse(_ text: SourceText, _ diagnostics: inout [Diagnostic]) -> ConfigValue? {
    var map = NestedMap(at: text.span(0, text.bytes.count))
    var found: [Diagnostic] = []
    var folder: [String] = []
    /// The key that was read last; a line with a deeper indent continues its value.
    var last:
      (names: [String], keySpan: SourceSpan, value: String, start: Int, end: Int, indent: Int)?
    var sections: [[UInt8]: SourceSpan] = [:]
    func finish() {
      guard let done = last else { return }
      let value = ConfigValue(.string(done.value), at: text.span(done.start, done.end))
      map.add(done.names, value, at: done.keySpan, &found)
      last = nil
    }
    for line in Line.all(of: text) {
      let content = line.trimmed(in: text)
      let indent = content.lowerBound - line.range.lowerBound
      guard let first = text.bytes[content].first, !"#;".utf8.contains(first) else { continue }
      if let known = last, indent > known.indent {
        last?.value += "\n" + String(decoding: text.bytes[content], as: UTF8.self)
        last?.end = content.upperBound
        continue
      }
      finish()
      if first == UInt8(ascii: "[") {
        guard let name = section(in: content, of: text, &found) else { continue }
        let place = text.span(content.lowerBound, content.upperBound)
        if let known = sections.updateValue(place, forKey: Array(name.utf8)) {
          found.append(.duplicateKey(name, at: place, first: known))
        }
        folder = [name]
        continue
      }
      guard let sign = text.bytes[content].firstIndex(where: { "=:".utf8.contains($0) }),
        sign > content.lowerBound
      else {
        found.append(
          Diagnostic(
            .iniSyntax, at: text.span(content.lowerBound, content.upperBound),
            "a line is 'key = value', a section in brackets, or a comment"))
        continue
      }
      let key = Line(range: content.lowerBound..<sign).trimmed(in: text)
      let value = Line(range: (sign + 1)..<content.upperBound).trimmed(in: text)
      last = (
        folder + [String(decoding: text.bytes[key], as: UTF8.self)],
        text.span(key.lowerBound, key.upperBound),
        String(decoding: text.bytes[value], as: UTF8.self), value.lowerBound, value.upperBound,
        indent
      )
    }
    finish()
    diagnostics += found.prefix(CompilerLimits.diagnosticsPerFile)
    return found.hasErrors ? nil : map.value
  }
}

/// A line of a text, without its line feed.
struct Line {
  var range: Range<Int>

  static func all(of text: SourceText) -> [Line] {
    var lines: [Line] = []
    var start = 0
    for (offset, byte) in text.bytes.enumerated() where byte == 0x0a {
      lines.append(Line(range: start..<offset))
      start = offset + 1
    }
    return lines + [Line(range: start..<text.bytes.count)]
  }

  /// Returns the range without white space at its ends.
  func trimmed(in text: SourceText) -> Range<Int> {
    let bytes = text.bytes[range]
    guard let first = bytes.firstIndex(where: { $0 > 0x20 }),
      let last = bytes.lastIndex(where: { $0 > 0x20 })
    else { return range.upperBound..<range.upperBound }
    return first..<(last + 1)
  }
}
