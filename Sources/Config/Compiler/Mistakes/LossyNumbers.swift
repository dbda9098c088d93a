import ConfigModel

/// The warnings about numbers that are published with other characters than they are written.
enum LossyNumbers {
  /// The number of digits from which a double can't hold every integer.
  private static let inexactDigits: Int = 16

  /// Returns a warning if an unquoted YAML number loses a leading zero or its plus sign.
  static func warning(
    about text: String, readAs digits: String, at span: SourceSpan, in dialect: YAMLDialect
  ) -> Diagnostic? {
    // In YAML 1.1, a leading zero means octal.
    let losesZero: Bool = text.losesZero && !dialect.isYAML11
    guard losesZero || text.utf8.first == UInt8(ascii: "+") else { return nil }
    let mayBeOctal: Bool =
      losesZero && text.utf8.allSatisfy { $0.isDigit && $0 < UInt8(ascii: "8") }
    return Diagnostic(
      losesZero ? .numberZero : .numberLossy, at: span,
      "'\(text)' is a number, and published as \(digits): the \(losesZero ? "leading zero" : "plus sign") is dropped",
      hint: "write \"\(text)\" for a string, or \(digits) for a number"
        + (mayBeOctal ? " (0o\(digits) for an octal one)" : "")
    ).asMistake()
  }

  /// Returns a warning for each integer in a Jsonnet program or its imports that the output has only rounded.
  static func warnings(in output: ConfigValue, madeFrom sources: [SourceText]) -> [Diagnostic] {
    let large = Set(largeNumbers(in: output))
    guard !large.isEmpty else { return [] }
    return sources.flatMap { source in
      source.bytes.split { !$0.isDigit }.compactMap { digits -> Diagnostic? in
        guard digits.count >= inexactDigits,
          case let text = String(decoding: digits, as: UTF8.self),
          case let rounded = JsonnetOutput.number(text), rounded != text, large.contains(rounded)
        else { return nil }
        return Diagnostic(
          .numberLossy, at: source.span(digits.startIndex, digits.endIndex),
          "Jsonnet rounds \(text), which is published as \(rounded)",
          hint: "write \"\(text)\" for a string, or define the number in a YAML or JSON file",
          related: source.file == output.span.file
            ? [] : [.init(output.span, "imported by this file")]
        ).asMistake()
      }
    }
  }

  /// Returns the numbers that may be rounded integers, without their signs.
  private static func largeNumbers(in value: ConfigValue) -> [String] {
    switch value.content {
    case .number(let digits):
      digits.utf8.count >= inexactDigits || digits.contains(byte: UInt8(ascii: "e"))
        ? [String(digits.trimmingPrefix("-"))] : []
    case .sequence(let items): items.flatMap(largeNumbers)
    case .map(let members): members.flatMap { largeNumbers(in: $0.value) }
    case .null, .boolean, .string, .secret: []
    }
  }
}
