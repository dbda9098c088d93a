/// A regular expression in Go's syntax, matched in a limited number of steps.
package struct GoPattern: Sendable {
  private let pattern: Pattern

  /// - Returns: nil if the expression is malformed, or uses `\Q`, `\C` or a flag other than `i`.
  package init?(_ text: String) {
    var translator: GoTranslator = GoTranslator(rest: text[...].unicodeScalars)
    guard let translated = translator.translate(), let pattern = try? Pattern(translated) else {
      return nil
    }
    self.pattern = pattern
  }

  /// Returns whether the expression matches anywhere in the text; nil if `steps` run out first.
  package func isFound(in text: String, steps: inout Int) -> Bool? {
    pattern.isFound(in: text, steps: &steps)
  }
}

/// A translator from Go's syntax to that of ECMA-262. Case is folded for ASCII letters only.
private struct GoTranslator {
  private static let namedClasses: KeyValuePairs<String, String> = [
    "[:alnum:]": "0-9A-Za-z", "[:alpha:]": "A-Za-z", "[:digit:]": "0-9", "[:lower:]": "a-z",
    "[:upper:]": "A-Z", "[:word:]": "\\w", "[:space:]": "\\s", "[:blank:]": " \\t",
    "[:xdigit:]": "0-9A-Fa-f",
  ]

  var rest: Substring.UnicodeScalarView
  /// For each open group, true if it ignores case.
  var ignoresCase: [Bool] = [false]

  mutating func translate() -> String? {
    var result: String = ""
    while let scalar = rest.popFirst() {
      let part: String? =
        switch scalar {
        case "\\": escape()
        case "[": characterClass()
        case "(": groupStart()
        case ")": groupEnd()
        case "]": "\\]"
        default: otherCase(of: scalar).map { "[\(scalar)\($0)]" } ?? String(scalar)
        }
      guard let part else { return nil }
      result += part
    }
    return result
  }

  private mutating func skip(_ text: String) -> Bool {
    guard rest.starts(with: text.unicodeScalars) else { return false }
    rest = rest.dropFirst(text.unicodeScalars.count)
    return true
  }

  private mutating func take(through end: Unicode.Scalar) -> String {
    let count: Int = rest.prefix { $0 != end }.count + 1
    defer { rest = rest.dropFirst(count) }
    return String(rest.prefix(count))
  }

  private func otherCase(of scalar: Unicode.Scalar) -> Unicode.Scalar? {
    guard ignoresCase.last == true, scalar.isASCII, scalar.properties.isAlphabetic else {
      return nil
    }
    return Unicode.Scalar(scalar.value ^ 0x20)
  }

  private mutating func escape() -> String? {
    guard let scalar = rest.popFirst() else { return nil }
    switch scalar {
    case "A": return "^"
    case "z": return "$"
    case "p", "P": return "\\\(scalar)" + (rest.first == "{" ? take(through: "}") : "{\(next())}")
    case "x": return rest.first == "{" ? "\\u" + take(through: "}") : "\\x" + next() + next()
    case "0"..."9", "a"..."z", "A"..."Z": return "\\\(scalar)"
    default: return "\\u{\(String(scalar.value, radix: 16))}"
    }
  }

  private mutating func next() -> String { rest.popFirst().map(String.init) ?? "" }

  private mutating func groupStart() -> String? {
    for (flag, value) in [("?i", true), ("?-i", false)] {
      if skip(flag + ")") {
        ignoresCase[ignoresCase.count - 1] = value
        return ""
      }
      if skip(flag + ":") {
        ignoresCase.append(value)
        return "(?:"
      }
    }
    if skip("?P<") || skip("?<") { _ = take(through: ">") }
    ignoresCase.append(ignoresCase.last == true)
    return skip("?:") || rest.first != "?" ? "(?:" : nil
  }

  private mutating func groupEnd() -> String? {
    guard ignoresCase.count > 1 else { return nil }
    ignoresCase.removeLast()
    return ")"
  }

  private mutating func characterClass() -> String? {
    var result: String = skip("^") ? "[^" : "["
    if skip("]") { result += "\\]" }
    while !skip("]") {
      if let named = GoTranslator.namedClasses.first(where: { skip($0.key) }) {
        let isFolded: Bool = ignoresCase.last == true && ["a-z", "A-Z"].contains(named.value)
        result += isFolded ? "A-Za-z" : named.value
        continue
      }
      guard !skip("[:"), let first = rest.popFirst() else { return nil }
      if first == "\\" {
        guard let escaped = escape() else { return nil }
        result += escaped
      } else if let other = otherCase(of: first) {
        result += letters(from: first, folded: other)
      } else {
        // A dash at the end of a class, or after a class such as `\w`, is a character.
        let isDash: Bool = first == "-" && (rest.first == "]" || result.dropLast().last == "\\")
        result += isDash ? "\\-" : String(first)
      }
    }
    return result + "]"
  }

  /// Returns a letter, or the range that begins with it, in both cases.
  private mutating func letters(from first: Unicode.Scalar, folded other: Unicode.Scalar) -> String
  {
    guard rest.first == "-", let last = rest.dropFirst().first, let otherLast = otherCase(of: last)
    else { return "\(first)\(other)" }
    rest = rest.dropFirst(2)
    return "\(first)-\(last)\(other)-\(otherLast)"
  }
}
