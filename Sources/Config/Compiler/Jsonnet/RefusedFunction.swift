import ConfigModel

/// Finds uses of `std.parseYaml`. libjsonnet's implementation changes types, such as `"1.0"` to `1`.
enum RefusedFunction {
  /// An error with this message refuses a commit, but leaves its keys known: an earlier release may have applied it.
  static let message: String = "std.parseYaml is not supported, because it silently changes values"
  private static let name: [UInt8] = Array("parseYaml".utf8)
  private static let delimiters: [(start: String, end: String)] = [
    ("//", "\n"), ("#", "\n"), ("/*", "*/"), ("|||", "|||"), ("@\"", "\""), ("@'", "'"),
    ("\"", "\""), ("'", "'"),
  ]

  /// Returns the error for the first access to a field of that name, outside comments and strings.
  static func error(in text: SourceText) -> Diagnostic? {
    guard text.file.hasSuffix("sonnet"), SourceText.contains(name, in: text.bytes) else {
      return nil
    }
    var rest: ArraySlice<UInt8> = text.bytes[...]
    var previous: UInt8 = 0
    while let first: UInt8 = rest.first {
      let token: ArraySlice<UInt8> = token(at: rest)
      if previous == UInt8(ascii: ".") && token.elementsEqual(name)
        || previous == UInt8(ascii: "[") && token.dropFirst().dropLast().elementsEqual(name)
      {
        return Diagnostic(
          .jsonnetRuntime, at: text.span(token.startIndex, token.endIndex),
          message,
          hint: "merge YAML files with 'compose' in \(Settings.fileName), or import JSON")
      }
      if !" \t\r\n/#".utf8.contains(first) { previous = first }
      rest = rest.dropFirst(token.count)
    }
    return nil
  }

  /// Returns the error for a program that also has no value.
  static func failure(_ refusal: Diagnostic) -> Diagnostic {
    var failure: Diagnostic = refusal
    failure.message = "the program failed, and " + message
    return failure
  }

  private static func token(at text: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
    guard let (start, end) = delimiters.first(where: { text.starts(with: $0.start.utf8) }) else {
      return text.prefix(
        max(1, text.prefix { $0.isLetter || $0.isDigit || $0 == UInt8(ascii: "_") }.count))
    }
    let hasEscapes: Bool = start == "\"" || start == "'"
    var rest: ArraySlice<UInt8> = text.dropFirst(start.count)
    while !rest.isEmpty, !rest.starts(with: end.utf8) {
      rest = rest.dropFirst(hasEscapes && rest.first == UInt8(ascii: "\\") ? 2 : 1)
    }
    return text.dropLast(rest.dropFirst(end.count).count)
  }
}
