import ConfigModel

/// A parser of `.env` files with the rules of Docker Compose
/// (docs.docker.com/compose/how-tos/environment-variables/variable-interpolation): quotes, comments
/// and variables. A variable refers to an earlier line of the file and never to the environment, so
/// that a commit gives the same values everywhere.
struct EnvParser {
  private let text: SourceText
  private var at = 0
  private var diagnostics: [Diagnostic] = []
  private var known: [String: String] = [:]
  /// The number of defaults inside each other, as in `${A:-${B:-c}}`.
  private var depth = 0
  private static let mostDepth = 16
  /// Bytes that variables may still insert. Without this limit each line could double the one
  /// before.
  private var bytesLeft = CompilerLimits.fileBytes

  static func parse(_ text: SourceText, _ diagnostics: inout [Diagnostic]) -> ConfigValue? {
    var parser = EnvParser(text: text)
    let value = parser.map()
    diagnostics += parser.diagnostics
    return parser.diagnostics.hasErrors ? nil : value
  }

  private init(text: SourceText) { self.text = text }

  private var byte: UInt8? { at < text.bytes.count ? text.bytes[at] : nil }

  private mutating func map() -> ConfigValue {
    var map = NestedMap(at: text.span(0, text.bytes.count))
    while true {
      while let byte, byte <= 0x20 { at += 1 }
      guard let first = byte else { return map.value }
      guard first != UInt8(ascii: "#") else {
        skipLine()
        continue
      }
      if text.bytes[at...].starts(with: "export ".utf8) {
        at += 7
        skipSpace()
      }
      let start = at
      while let byte, byte.isLetter || byte.isDigit || "_.-".utf8.contains(byte) { at += 1 }
      let name = String(decoding: text.bytes[start..<at], as: UTF8.self)
      let keySpan = text.span(start, at)
      skipSpace()
      guard !name.isEmpty, byte == UInt8(ascii: "=") || byte == UInt8(ascii: ":") else {
        report(
          name.isEmpty
            ? "a line is 'NAME=value', or a comment"
            : "'\(name)' has no value, and no environment gives it one",
          from: start, hint: "write '\(name.isEmpty ? "NAME" : name)='")
        skipLine()
        continue
      }
      at += 1
      skipSpace()
      let valueStart = at
      let isQuoted = byte == UInt8(ascii: "'") || byte == UInt8(ascii: "\"")
      let value = value()
      if isQuoted {
        let end = at
        skipSpace()
        if let byte, byte != UInt8(ascii: "#"), byte != 0x0a, byte != 0x0d {
          report("text follows the closing quote", from: end)
        }
      }
      known[name] = value
      map.add(
        [name], ConfigValue(.string(value), at: text.span(valueStart, at)), at: keySpan,
        &diagnostics)
      skipLine()
    }
  }

  private mutating func skipSpace() {
    while let byte, byte == 0x20 || byte == 0x09 { at += 1 }
  }

  private mutating func skipLine() {
    while let byte, byte != 0x0a { at += 1 }
  }

  private mutating func report(_ message: String, from start: Int, hint: String? = nil) {
    guard diagnostics.count < CompilerLimits.diagnosticsPerFile else { return }
    diagnostics.append(
      Diagnostic(.envSyntax, at: text.span(start, max(start, at)), message, hint: hint))
  }

  private mutating func value() -> String {
    switch byte {
    case UInt8(ascii: "'"): return quoted(by: UInt8(ascii: "'"))
    case UInt8(ascii: "\""): return quoted(by: UInt8(ascii: "\""))
    default:
      let start = at
      while let byte, byte != 0x0a {
        // `#` begins a comment only after white space.
        if byte == UInt8(ascii: "#"), at > start, text.bytes[at - 1] <= 0x20 { break }
        at += 1
      }
      let end = Line(range: start..<at).trimmed(in: text).upperBound
      at = max(start, min(at, end))
      return filled(Array(text.bytes[start..<at]), from: start)
    }
  }

  /// Parses a quoted value, which may span lines. Variables and escapes are replaced only in double
  /// quotes, except for `\'` in single ones.
  private mutating func quoted(by quote: UInt8) -> String {
    let start = at
    at += 1
    var bytes: [UInt8] = []
    while let byte, byte != quote {
      if byte == UInt8(ascii: "\\"), at + 1 < text.bytes.count {
        let next = text.bytes[at + 1]
        let escapes: [UInt8: UInt8] = [
          UInt8(ascii: "n"): 0x0a, UInt8(ascii: "r"): 0x0d, UInt8(ascii: "t"): 0x09,
          UInt8(ascii: "\\"): UInt8(ascii: "\\"), UInt8(ascii: "\""): UInt8(ascii: "\""),
        ]
        if quote == UInt8(ascii: "'") {
          // In single quotes only `\'` is an escape.
          if next == quote { bytes.append(quote) } else { bytes += [byte, next] }
          at += 2
          continue
        }
        if let escaped = escapes[next] { bytes.append(escaped) } else { bytes += [byte, next] }
        at += 2
        continue
      }
      // A value is the same with the line ends of Windows.
      if !text.bytes[at...].starts(with: [0x0d, 0x0a]) { bytes.append(byte) }
      at += 1
    }
    guard byte == quote else {
      at = start + 1
      report("the quote is never closed", from: start, hint: "add the closing quote")
      at = text.bytes.count
      return ""
    }
    at += 1
    return quote == UInt8(ascii: "'")
      ? String(decoding: bytes, as: UTF8.self) : filled(bytes, from: start)
  }

  // MARK: - Variables

  /// Returns the text with the values of `$NAME`, `${NAME}` and `${NAME:-default}` in their places.
  /// `\$` and `$$` give a dollar.
  private mutating func filled(_ bytes: [UInt8], from start: Int) -> String {
    guard bytes.contains(UInt8(ascii: "$")) else { return String(decoding: bytes, as: UTF8.self) }
    var result: [UInt8] = []
    var rest = bytes[...]
    while let byte = rest.popFirst() {
      if byte == UInt8(ascii: "\\") || byte == UInt8(ascii: "$"), rest.first == UInt8(ascii: "$") {
        result.append(UInt8(ascii: "$"))
        rest = rest.dropFirst()
      } else if byte == UInt8(ascii: "$") {
        result += Array(variable(&rest, from: start).utf8)
      } else {
        result.append(byte)
      }
    }
    return String(decoding: result, as: UTF8.self)
  }

  private mutating func variable(_ rest: inout ArraySlice<UInt8>, from start: Int) -> String {
    func name(_ text: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
      text.prefix { $0.isLetter || $0.isDigit || $0 == UInt8(ascii: "_") }
    }
    guard rest.first == UInt8(ascii: "{") else {
      let found = name(rest)
      rest = rest.dropFirst(found.count)
      if found.isEmpty { return "$" }
      return look(up: String(decoding: found, as: UTF8.self), from: start)
    }
    guard let end = EnvParser.end(of: rest) else {
      report("'${' is never closed by '}'", from: start)
      rest = []
      return ""
    }
    let content = rest[rest.index(after: rest.startIndex)..<end]
    rest = rest[rest.index(after: end)...]
    let found = name(content)
    let variable = String(decoding: found, as: UTF8.self)
    let modifier = content.dropFirst(found.count)
    // With `:` an empty value counts as none.
    let isStrict = modifier.first == UInt8(ascii: ":")
    let operation = isStrict ? modifier.dropFirst() : modifier
    let value = known[variable].flatMap { isStrict && $0.isEmpty ? nil : $0 }
    switch operation.first {
    case nil where !found.isEmpty: return look(up: variable, from: start)
    case UInt8(ascii: "-") where value != nil, UInt8(ascii: "?") where value != nil:
      return look(up: variable, from: start)
    case UInt8(ascii: "-"): return inner(operation.dropFirst(), from: start)
    case UInt8(ascii: "+"): return value == nil ? "" : inner(operation.dropFirst(), from: start)
    default:
      report("'${\(String(decoding: content, as: UTF8.self))}' has no value", from: start)
      return ""
    }
  }

  /// Returns the word after an operator such as `:-`, with its own variables replaced.
  private mutating func inner(_ word: ArraySlice<UInt8>, from start: Int) -> String {
    guard depth < EnvParser.mostDepth else {
      report("more than \(EnvParser.mostDepth) defaults stand inside each other", from: start)
      return ""
    }
    depth += 1
    defer { depth -= 1 }
    return filled(Array(word), from: start)
  }

  /// Returns the index of the brace that closes the one at the start of `text`.
  private static func end(of text: ArraySlice<UInt8>) -> Int? {
    var depth = 0
    for (place, byte) in zip(text.indices, text) {
      if byte == UInt8(ascii: "{") { depth += 1 }
      if byte == UInt8(ascii: "}") { depth -= 1 }
      if depth == 0 { return place }
    }
    return nil
  }

  private mutating func look(up variable: String, from start: Int) -> String {
    if let value = known[variable] {
      bytesLeft -= value.utf8.count
      if bytesLeft >= 0 { return value }
      report("its variables make more than \(CompilerLimits.fileBytes) bytes", from: start)
      return ""
    }
    report(
      "no line before this one gives '\(variable)' a value", from: start,
      hint: "no environment is read: write '\\$' for a dollar, or '${\(variable):-default}'")
    return ""
  }
}
