import ConfigModel

/// A parser of `.env` files with the rules of Docker Compose
/// (docs.docker.com/compose/how-tos/environment-variables/variable-interpolation): quotes, comments
/// and variables. A variable refers to an earlier line of the file and never to the environment, so
/// that a commit gives the same values everywhere.
struct EnvParser {
  private let text: SourceText
  private var at = 0
  private var diagnostics: LineDiagnostics = LineDiagnostics()
  private var known: [String: String] = [:]
  /// The number of defaults inside each other, as in `${A:-${B:-c}}`.
  private var depth = 0
  private static let mostDepth = 16
  /// Bytes that variables may still insert. Without this limit each line could double the one
  /// before.
  private var bytesLeft = CompilerLimits.fileBytes

  /// Stands for an escaped dollar until variables are replaced. No source text contains a NUL.
  private static let literalDollar: UInt8 = 0
  private static let escapes: [UInt8: UInt8] = [
    UInt8(ascii: "n"): 0x0a, UInt8(ascii: "r"): 0x0d, UInt8(ascii: "t"): 0x09,
    UInt8(ascii: "\\"): UInt8(ascii: "\\"), UInt8(ascii: "\""): UInt8(ascii: "\""),
    UInt8(ascii: "$"): literalDollar,
  ]

  static func parse(
    _ text: SourceText, _ reading: LineReading, _ diagnostics: inout [Diagnostic]
  ) -> ConfigValue? {
    var parser = EnvParser(text: text)
    let value = parser.map(duplicates: reading.duplicates)
    diagnostics += parser.diagnostics.all
    return parser.diagnostics.hasErrors ? nil : value
  }

  private init(text: SourceText) { self.text = text }

  private var byte: UInt8? { at < text.bytes.count ? text.bytes[at] : nil }

  private mutating func map(duplicates: LineReading.Duplicates) -> ConfigValue {
    var map = NestedMap(at: text.span(0, text.bytes.count), duplicates: duplicates)
    while !diagnostics.isFull, !map.isFull {
      while let byte, byte <= 0x20 { at += 1 }
      guard let first = byte else { break }
      guard first != UInt8(ascii: "#") else {
        skipLine()
        continue
      }
      if text.bytes[at...].starts(with: "export ".utf8)
        || text.bytes[at...].starts(with: "export\t".utf8)
      {
        at += 7
        skipSpace()
      }
      let start = at
      let name: String = name()
      let keySpan = text.span(start, at)
      skipSpace()
      guard !name.isEmpty, byte == UInt8(ascii: "=") || byte == UInt8(ascii: ":") else {
        report(
          name.isEmpty
            ? "expected 'NAME=value' or a comment"
            : "'\(name)' has no value, and values are never read from the environment",
          from: start, hint: "write '\(name.isEmpty ? "NAME" : name)='")
        skipLine()
        continue
      }
      at += 1
      let (value, span): (String, SourceSpan) = value()
      known[name] = value
      if let error = map.add([name], ConfigValue(.string(value), at: span), at: keySpan) {
        diagnostics.add(error)
      }
      skipLine()
    }
    return map.value
  }

  /// Reads the letters and digits of any script, and `_.-[]`.
  private mutating func name() -> String {
    let word: ArraySlice<UInt8> = text.bytes[at...].prefix {
      $0.isLetter || $0.isDigit || $0 >= 0x80 || "_.-[]".utf8.contains($0)
    }
    let scalars = String(decoding: word, as: UTF8.self).unicodeScalars.prefix {
      $0.isASCII || $0.properties.isAlphabetic || $0.properties.numericType != nil
    }
    let name: String = String(scalars)
    at += name.utf8.count
    return name
  }

  private mutating func skipSpace() {
    while let byte, byte == 0x20 || byte == 0x09 { at += 1 }
  }

  private mutating func skipLine() {
    while let byte, byte != 0x0a { at += 1 }
  }

  private mutating func report(_ message: String, from start: Int, hint: String? = nil) {
    diagnostics.add(
      Diagnostic(.envSyntax, at: text.span(start, max(start, at)), message, hint: hint))
  }

  // MARK: - Values

  /// Reads the value after the `=`.
  private mutating func value() -> (String, SourceSpan) {
    let sign: Int = at
    skipSpace()
    let start: Int = at
    if let quote = byte, quote == UInt8(ascii: "'") || quote == UInt8(ascii: "\"") {
      let value: String = quoted(by: quote)
      let end: Int = at
      skipSpace()
      if let byte, byte != UInt8(ascii: "#"), byte != 0x0a, byte != 0x0d {
        report("unexpected text after the closing quote", from: end)
      }
      return (value, text.span(start, at))
    }
    if byte == UInt8(ascii: "#") {
      let isFollowedBySpace: Bool = text.bytes[at...].dropFirst().first.map { $0 <= 0x20 } ?? true
      if start > sign, isFollowedBySpace {
        warn(
          at: at, "the value is empty, but Docker Compose uses the comment as the value",
          hint: "write NAME=\"\" before the comment")
        return ("", text.span(sign, sign))
      }
      if start > sign || isFollowedBySpace {
        diagnostics.addMistake(
          at: at..<at + 1, in: text,
          "the value starts with '#', which other tools treat as a comment",
          hint: "quote the value, or write NAME=\"\" before a comment")
      }
    }
    return (unquoted(), text.span(start, at))
  }

  private mutating func warn(at offset: Int, _ message: String, hint: String) {
    diagnostics.warn(at: text.span(offset, offset + 1), message, hint: hint)
  }

  private mutating func unquoted() -> String {
    let start: Int = at
    var bytes: [UInt8] = []
    while let byte, byte != 0x0a {
      // `#` begins a comment only after white space.
      if byte == UInt8(ascii: "#"), at > start, text.bytes[at - 1] <= 0x20 {
        if text.bytes[at - 1] != 0x20 {
          warn(
            at: at, "Docker Compose treats a comment after a tab as part of the value",
            hint: "put a space before the '#'")
        }
        break
      }
      if text.bytes[at...].starts(with: "\\$".utf8) {
        warn(
          at: at, "the backslash is dropped, but Docker Compose keeps it outside of quotes",
          hint: "write '$$' for a dollar sign, or put the value in single quotes")
        bytes.append(EnvParser.literalDollar)
        at += 2
      } else {
        bytes.append(byte)
        at += 1
      }
    }
    while at > start, text.bytes[at - 1] <= 0x20, !bytes.isEmpty {
      bytes.removeLast()
      at -= 1
    }
    if text.hasSpecialSpace(around: start..<at) {
      diagnostics.addMistake(
        at: start..<start + 1, in: text,
        "the value starts or ends with Unicode whitespace, which other tools strip",
        hint: "remove the space, or quote the value")
    }
    return filled(bytes, from: start)
  }

  /// Parses a quoted value, which may span lines. Variables and escapes are replaced only in double
  /// quotes, except for `\'` in single ones.
  private mutating func quoted(by quote: UInt8) -> String {
    let start = at
    at += 1
    var bytes: [UInt8] = []
    while let byte, byte != quote {
      if byte == UInt8(ascii: "\\"), at + 1 < text.bytes.count, text.bytes[at + 1] != 0x0d {
        let next = text.bytes[at + 1]
        if next == quote {
          bytes.append(quote)
        } else if quote == UInt8(ascii: "\""), next == UInt8(ascii: "\\"), isUndefined(at: at + 2) {
          warn(
            at: at,
            "the variable is not defined, so this is read as a literal dollar sign without "
              + "a backslash",
            hint: "write '\\$' for a dollar sign, or put the value in single quotes")
          bytes.append(EnvParser.literalDollar)
          at += 1
        } else if quote == UInt8(ascii: "\""), let escaped = EnvParser.escapes[next] {
          bytes.append(escaped)
        } else {
          if quote == UInt8(ascii: "\""), "abfv0".utf8.contains(next) {
            warn(
              at: at, "the backslash is kept, but Docker Compose reads an escape here",
              hint: "double the backslash, or put the value in single quotes")
          }
          bytes += [byte, next]
        }
        at += 2
        continue
      }
      // A value is the same with the line ends of Windows.
      if !text.bytes[at...].starts(with: [0x0d, 0x0a]) { bytes.append(byte) }
      at += 1
    }
    guard byte == quote else {
      at = start + 1
      report("unterminated quote", from: start, hint: "add the closing quote")
      at = text.bytes.count
      return ""
    }
    at += 1
    return quote == UInt8(ascii: "'")
      ? String(decoding: bytes, as: UTF8.self) : filled(bytes, from: start)
  }

  // MARK: - Variables

  /// Returns true if a variable without a value or a default starts at an offset. Release 50f4c3f applied commits that
  /// have one after an escaped backslash, so it can't be an error there.
  private func isUndefined(at offset: Int) -> Bool {
    var rest: ArraySlice<UInt8> = text.bytes[offset...]
    guard rest.popFirst() == UInt8(ascii: "$") else { return false }
    let hasBrace: Bool = rest.first == UInt8(ascii: "{")
    if hasBrace { rest.removeFirst() }
    let name: ArraySlice<UInt8> = rest.prefix {
      $0.isLetter || $0.isDigit || $0 == UInt8(ascii: "_")
    }
    guard known[String(decoding: name, as: UTF8.self)] == nil else { return false }
    guard hasBrace else { return name.first?.isDigit == false }
    let operation: UInt8? = rest.dropFirst(name.count).drop { $0 == UInt8(ascii: ":") }.first
    return operation != UInt8(ascii: "-") && operation != UInt8(ascii: "+")
  }

  /// Returns the text with the values of `$NAME`, `${NAME}` and `${NAME:-default}` in their places.
  /// `$$` and `literalDollar` give a dollar.
  private mutating func filled(_ bytes: [UInt8], from start: Int) -> String {
    var result: [UInt8] = []
    var rest = bytes[...]
    while let byte = rest.popFirst() {
      if byte == EnvParser.literalDollar {
        result.append(UInt8(ascii: "$"))
      } else if byte == UInt8(ascii: "$"), rest.first == UInt8(ascii: "$") {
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
      let variable: String = String(decoding: found, as: UTF8.self)
      if found.first?.isDigit != false {
        guard known[variable] != nil else { return "$" }
        warn(
          at: start, "Docker Compose does not expand a variable that starts with a digit",
          hint: "rename the variable, or write '$$' for a dollar sign")
      }
      rest = rest.dropFirst(found.count)
      return look(up: variable, from: start)
    }
    guard let end = EnvParser.end(of: rest) else {
      report("'${' is missing the closing '}'", from: start)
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
      report(
        "'${\(String(decoding: content, as: UTF8.self))}' has no value", from: start,
        hint: found.isEmpty ? "write a reference to another key as '$${/key}'" : nil)
      return ""
    }
  }

  /// Returns the word after an operator such as `:-`, with its own variables replaced.
  private mutating func inner(_ word: ArraySlice<UInt8>, from start: Int) -> String {
    guard depth < EnvParser.mostDepth else {
      report("default values are nested more than \(EnvParser.mostDepth) levels deep", from: start)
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
      report("the expanded variables exceed \(CompilerLimits.fileBytes) bytes", from: start)
      return ""
    }
    report(
      "the variable '\(variable)' is not defined on an earlier line", from: start,
      hint: "the environment is never read: write '${\(variable):-default}', write '$$' for a "
        + "dollar sign, or put a password in single quotes")
    return ""
  }
}
