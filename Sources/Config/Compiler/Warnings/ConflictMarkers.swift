import ConfigModel

/// The mistake of an unresolved merge conflict in a published text: an opening marker, and later a closing one.
enum ConflictMarkers {
  private static let length: Int = 7
  private static let closing: [UInt8] = Array(repeating: UInt8(ascii: ">"), count: length)

  static func warnings(in bytes: [UInt8], file: String) -> [Diagnostic] {
    guard SourceText.contains(closing, in: bytes) else { return [] }
    let lines = bytes.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
    return warnings(
      in: lines.enumerated().map { index, line in
        let start = SourcePosition(line: index + 1, column: 1)
        return (line, SourceSpan(file: file, start: start, end: start))
      })
  }

  /// Looks at names and strings in the order of their file, since a list or a `.properties` file splits a conflict.
  ///
  /// - Parameter source: the bytes of the file, which save the search if they have no marker.
  static func warnings(in value: ConfigValue, parsedFrom source: [UInt8]? = nil) -> [Diagnostic] {
    // Some JSON encoders escape angle brackets.
    let signs = [closing, Array("u003e".utf8), Array("u003E".utf8)]
    if let source, !signs.contains(where: { SourceText.contains($0, in: source) }) { return [] }
    return warnings(in: texts(in: value))
  }

  private static func texts(in value: ConfigValue) -> [(ArraySlice<UInt8>, SourceSpan)] {
    func text(_ string: String, at span: SourceSpan) -> [(ArraySlice<UInt8>, SourceSpan)] {
      string.contains(byte: UInt8(ascii: "<")) || string.contains(byte: UInt8(ascii: ">"))
        ? [(ArraySlice(string.utf8), span)] : []
    }
    return switch value.content {
    case .string(let string): text(string, at: value.span)
    case .sequence(let items): items.flatMap(texts)
    case .map(let members): members.flatMap { text($0.key, at: $0.keySpan) + texts(in: $0.value) }
    case .null, .boolean, .number, .secret: []
    }
  }

  private static func warnings(in texts: [(ArraySlice<UInt8>, SourceSpan)]) -> [Diagnostic] {
    var found: [Diagnostic] = []
    var opening: SourceSpan?
    for (text, span) in texts where found.count < CompilerLimits.mistakesPerFile {
      for marker in markers(in: text) {
        if marker == UInt8(ascii: "<") {
          opening = span
        } else if let place = opening.take() {
          found.append(
            Diagnostic(
              .textConflict, at: place, "the file contains the markers of a merge conflict",
              hint: "resolve the conflict"
            )
            .asMistake())
        }
      }
    }
    return found
  }

  /// Returns the bracket of each marker. Git writes exactly seven, and no other character directly after them.
  private static func markers(in text: ArraySlice<UInt8>) -> [UInt8] {
    var found: [UInt8] = []
    var rest = text
    while let start = rest.firstIndex(where: "<>".utf8.contains) {
      let run = rest[start...].prefix { $0 == text[start] }
      rest = rest[run.endIndex...]
      if run.count == length, rest.first.map({ $0 <= 0x20 }) ?? true { found.append(text[start]) }
    }
    return found
  }
}
