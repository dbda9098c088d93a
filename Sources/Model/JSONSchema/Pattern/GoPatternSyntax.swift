/// A check of the syntax that Go's `regexp` accepts. Unlike `GoPattern`, it knows all of it, and matches nothing.
package struct GoPatternSyntax {
  private struct Malformed: Error {}

  /// The most repetitions of anything, with the counts of the groups around it multiplied.
  private static let repetitionLimit: Int = 1_000
  private static let posixClasses: Set<String> = [
    "alnum", "alpha", "ascii", "blank", "cntrl", "digit", "graph", "lower", "print", "punct",
    "space", "upper", "word", "xdigit",
  ]

  private var rest: Substring.UnicodeScalarView
  /// The most repetitions in the latest operand; nil if there is none to repeat.
  private var operand: Int?
  /// The most repetitions in each open group, and outside of all.
  private var groups: [Int] = [1]

  package static func isValid(_ text: String) -> Bool {
    var syntax = GoPatternSyntax(rest: text[...].unicodeScalars)
    return (try? syntax.read()) != nil
  }

  private init(rest: Substring.UnicodeScalarView) { self.rest = rest }

  private mutating func read() throws(Malformed) {
    var followsRepetition: Bool = false
    while let scalar: Unicode.Scalar = rest.popFirst() {
      let count: Int? =
        scalar == "{" ? try counts() : "*+?".unicodeScalars.contains(scalar) ? 1 : nil
      if let count {
        guard let inner: Int = operand, !followsRepetition, inner * count <= Self.repetitionLimit
        else { throw Malformed() }
        _ = skip("?")
        push(max(1, inner * count))
      } else {
        try readOperand(startingWith: scalar)
      }
      followsRepetition = count != nil
    }
    guard groups.count == 1 else { throw Malformed() }
  }

  private mutating func readOperand(startingWith scalar: Unicode.Scalar) throws(Malformed) {
    switch scalar {
    case "|": operand = nil
    case "(": try readGroupStart()
    case ")":
      guard groups.count > 1 else { throw Malformed() }
      push(groups.removeLast())
    case "\\" where skip("Q"):
      while !rest.isEmpty, !skip("\\E") {
        rest.removeFirst()
        push(1)
      }
    case "\\":
      if !["A", "b", "B", "z"].contains(where: { skip($0) }), try !skipClassEscape() {
        _ = try escaped()
      }
      push(1)
    case "[":
      try readClass()
      push(1)
    default: push(1)
    }
  }

  private mutating func push(_ repetitions: Int) {
    operand = repetitions
    groups[groups.count - 1] = max(groups[groups.count - 1], repetitions)
  }

  /// Reads the rest of `{n}`, `{n,}` or `{n,m}`, and returns the higher count; nil if the brace is a character.
  private mutating func counts() throws(Malformed) -> Int? {
    let start: Substring.UnicodeScalarView = rest
    let least: String = take(while: "0123456789")
    let hasComma: Bool = skip(",")
    let most: String = hasComma ? take(while: "0123456789") : ""
    guard !least.isEmpty, ![least, most].contains(where: { $0.count > 1 && $0.first == "0" }),
      skip("}")
    else {
      rest = start
      return nil
    }
    guard let lower = Int(least), let upper = Int(most.isEmpty ? least : most), lower <= upper,
      upper <= Self.repetitionLimit
    else { throw Malformed() }
    return upper
  }

  private mutating func readGroupStart() throws(Malformed) {
    if skip("?P<") || skip("?<") {
      let name: String = take {
        $0.isASCII && ($0 == "_" || $0.properties.isAlphabetic || ("0"..."9").contains($0))
      }
      guard !name.isEmpty, skip(">") else { throw Malformed() }
    } else if skip("?") {
      _ = take(while: "imsU")
      if skip("-"), take(while: "imsU").isEmpty { throw Malformed() }
      if skip(")") { return }
      guard skip(":") else { throw Malformed() }
    }
    groups.append(1)
    operand = nil
  }

  private mutating func readClass() throws(Malformed) {
    _ = skip("^")
    repeat {
      if rest.starts(with: "[:".unicodeScalars),
        let end = rest.dropFirst(2).firstRange(of: ":]".unicodeScalars)
      {
        let name = String(rest.dropFirst(2)[..<end.lowerBound])
        guard Self.posixClasses.contains(String(name.trimmingPrefix("^"))) else {
          throw Malformed()
        }
        rest = rest[end.upperBound...]
        continue
      }
      let start: Substring.UnicodeScalarView = rest
      if skip("\\"), try skipClassEscape() { continue }
      rest = start
      let lower: UInt32 = try classCharacter()
      if !rest.starts(with: "-]".unicodeScalars), skip("-"), try classCharacter() < lower {
        throw Malformed()
      }
    } while !skip("]")
  }

  private mutating func classCharacter() throws(Malformed) -> UInt32 {
    guard let scalar: Unicode.Scalar = rest.popFirst() else { throw Malformed() }
    return scalar == "\\" ? try escaped() : scalar.value
  }

  /// Skips what follows the backslash of a class such as `\d` or `\p{Greek}`, and returns whether there is one.
  private mutating func skipClassEscape() throws(Malformed) -> Bool {
    if ["d", "D", "s", "S", "w", "W"].contains(where: { skip($0) }) { return true }
    guard skip("p") || skip("P") else { return false }
    var name: String = rest.popFirst().map(String.init) ?? ""
    if name == "{" {
      _ = skip("^")
      name = take { $0 == "_" || $0.properties.isAlphabetic }
      guard skip("}") else { throw Malformed() }
    }
    let isCategory: Bool = name.count <= 2 || name == "Any"
    guard
      [isCategory ? name : nil, "Script=" + name].compactMap(\.self).contains(where: {
        (try? Pattern("\\p{\($0)}")) != nil
      })
    else { throw Malformed() }
    return true
  }

  /// Returns the character that follows a backslash.
  private mutating func escaped() throws(Malformed) -> UInt32 {
    let octal = String(rest.prefix(3).prefix(while: "01234567".unicodeScalars.contains))
    // A single digit other than 0 would be a backreference.
    if octal == "0" || octal.count > 1, skip(octal), let value = UInt32(octal, radix: 8) {
      return value
    }
    guard let scalar: Unicode.Scalar = rest.popFirst(), scalar.isASCII else { throw Malformed() }
    if scalar == "x" {
      let isBraced: Bool = skip("{")
      let digits = String(
        rest.prefix(isBraced ? .max : 2).prefix(while: \.properties.isASCIIHexDigit))
      guard skip(digits), isBraced ? skip("}") : digits.count == 2,
        let value = UInt32(digits, radix: 16),
        value <= 0x10ffff
      else { throw Malformed() }
      return value
    }
    let controls: [Unicode.Scalar: UInt32] = ["a": 7, "t": 9, "n": 10, "v": 11, "f": 12, "r": 13]
    if let control: UInt32 = controls[scalar] { return control }
    guard !scalar.properties.isAlphabetic, !("0"..."9").contains(scalar) else { throw Malformed() }
    return scalar.value
  }

  private mutating func skip(_ text: String) -> Bool {
    guard rest.starts(with: text.unicodeScalars) else { return false }
    rest = rest.dropFirst(text.unicodeScalars.count)
    return true
  }

  private mutating func take(while characters: String) -> String {
    take(characters.unicodeScalars.contains)
  }

  private mutating func take(_ isIncluded: (Unicode.Scalar) -> Bool) -> String {
    let taken: Substring.UnicodeScalarView = rest.prefix(while: isIncluded)
    rest = rest[taken.endIndex...]
    return String(taken)
  }
}
