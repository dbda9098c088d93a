import ConfigModel
import Foundation
import TextCoding

/// The settings of a rule under `files` that apply to `.properties`, `.env` and `.ini` files.
struct LineReading: Hashable, Sendable {
  /// The treatment of a name that a file sets more than once.
  enum Duplicates: String, Hashable, Sendable, CaseIterable { case error, last, list }

  /// The treatment of the dots in the name of a property.
  enum Names: String, Hashable, Sendable, CaseIterable { case nested, flat }

  var duplicates: Duplicates = .error
  var names: Names = .nested
  /// If nil, values are taken literally, with a warning where INI readers disagree.
  var dialect: INIDialect?
  /// True if an INI value may span lines between triple quotes, as SOPS writes it.
  var hasTripleQuotes: Bool = false
}

/// The diagnostics of one line-based file. Warnings have their own limit, so they never displace
/// an error.
struct LineDiagnostics {
  private(set) var hasErrors: Bool = false
  private var others: [Diagnostic] = []
  private var mistakes: [Diagnostic] = []
  private var warningCount: Int = 0

  var all: [Diagnostic] { others + mistakes }

  /// True if further errors would be dropped, so parsing can stop.
  var isFull: Bool { others.count >= CompilerLimits.diagnosticsPerFile }

  mutating func add(_ diagnostic: Diagnostic) {
    if diagnostic.severity == .error {
      hasErrors = true
    } else {
      warningCount += 1
      guard warningCount <= CompilerLimits.lineWarnings else { return }
    }
    if !isFull { others.append(diagnostic) }
  }

  /// Warns of a line that other programs read differently. The message must not quote the value.
  mutating func warn(at span: SourceSpan, _ message: String, hint: String) {
    add(Diagnostic(.lineAmbiguous, .warning, at: span, message, hint: hint))
  }

  /// Does the same for a line that is read differently than it looks.
  mutating func addMistake(
    at range: Range<Int>, in text: SourceText, _ message: String, hint: String
  ) {
    guard mistakes.count < CompilerLimits.mistakesPerFile else { return }
    mistakes.append(
      Diagnostic(
        .lineAmbiguous, at: text.span(range.lowerBound, range.upperBound), message, hint: hint
      ).asMistake(text.name(inLineOf: range.lowerBound)))
  }
}

extension SourceText {
  /// Returns the text before the first `=` or `:` in the line of an offset.
  fileprivate func name(inLineOf offset: Int) -> String {
    let start: Int = bytes[..<offset].lastIndex(of: 0x0a).map { $0 + 1 } ?? 0
    let name: ArraySlice<UInt8> = bytes[start...].prefix { !"=:\n".utf8.contains($0) }
    return String(decoding: name.filter { $0 > 0x20 }, as: UTF8.self)
  }

  /// Returns true if the bytes begin or end with white space outside of ASCII, such as a no-break
  /// space from a web page.
  func hasSpecialSpace(around range: Range<Int>) -> Bool {
    let scalars: String.UnicodeScalarView = String(decoding: bytes[range], as: UTF8.self)
      .unicodeScalars
    return [scalars.first, scalars.last].contains {
      $0?.isASCII == false && $0?.properties.isWhitespace == true
    }
  }
}

/// A line of a text, without its line feed.
struct Line {
  var range: Range<Int>

  /// Returns the line that continues from `offset`.
  static func rest(of text: SourceText, from offset: Int) -> Line {
    Line(range: offset..<(text.bytes[offset...].firstIndex(of: 0x0a) ?? text.bytes.count))
  }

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

extension FileParser.Format {
  /// Returns the bytes of a file as its parser reads them. In a line-based format, carriage returns
  /// end the lines of a file without line feeds. A `.properties` file that is not UTF-8 is
  /// ISO 8859-1, as in Java's resource bundles.
  func normalized(_ bytes: [UInt8]) -> [UInt8] {
    guard hasOnlyTexts || self == .yaml, !bytes.hasUTF16Mark else { return bytes }
    let lines: [UInt8] = bytes.contains(0x0a) ? bytes : bytes.map { $0 == 0x0d ? 0x0a : $0 }
    guard self == .properties, String(validating: lines, as: UTF8.self) == nil else { return lines }
    return String(bytes: lines.trimmingPrefix([0xef, 0xbb, 0xbf]), encoding: .isoLatin1)
      .map { Array($0.utf8) } ?? lines
  }
}
