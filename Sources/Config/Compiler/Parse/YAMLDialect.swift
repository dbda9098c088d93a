import ConfigModel

/// The rules that give YAML's scalars their types, and that resolve `<<` and duplicate keys.
enum YAMLDialect: Hashable {
  /// YAML 1.2.
  case core
  /// YAML 1.2, in which `<<` stays a key: SOPS authenticates it as one, so it is applied later.
  case sops
  /// YAML 1.1, as another tool reads it.
  case tool(Composition.Convention)

  /// The maximum length of a number in one of YAML 1.1's own notations.
  private static let numberBytes: Int = 64

  var isYAML11: Bool { if case .tool = self { true } else { false } }

  /// True if keys and `<<` apply in the order of the file, so that the last one wins.
  var keepsLastKey: Bool { self == .tool(.helm) || self == .tool(.hiera) }

  func accepts(version: (major: Int, minor: Int)) -> Bool {
    version == (1, 2) || isYAML11 && version == (1, 1)
  }

  /// Returns the name for a scalar that is used as a key.
  func name(of key: ConfigValue, written text: String) -> String {
    if self == .tool(.helm), case .boolean(let flag) = key.content { String(flag) } else { text }
  }

  func resolve(_ text: String) -> CoreSchema.Scalar {
    guard isYAML11 else { return CoreSchema.resolve(text) }
    let scalar: CoreSchema.Scalar =
      boolean(text).map { .boolean($0) } ?? number(text) ?? CoreSchema.resolve(text)
    guard case .number(let digits) = scalar, digits.contains(where: "eE".contains) else {
      return scalar
    }
    return acceptsExponent(in: text, value: digits) ? scalar : .string
  }

  /// Returns false for a number with an exponent that the tool keeps as a string, such as the commit ID `82e4610`.
  private func acceptsExponent(in text: String, value: String) -> Bool {
    switch self {
    case .tool(.helm): Double(value)?.isFinite == true
    case .tool(.hiera): text.contains(".") && text.dropFirst().contains(where: "+-".contains)
    case .tool(.spring), .core, .sops: true
    }
  }

  /// Returns the meaning of `yes`, `no`, `on` or `off` in YAML 1.1; nil for any other text.
  static func boolean(for text: String) -> Bool? {
    guard text.utf8.count <= 3, text.utf8.first?.isLetter == true else { return nil }
    switch text {
    case "yes", "Yes", "YES", "on", "On", "ON": return true
    case "no", "No", "NO", "off", "Off", "OFF": return false
    default: return nil
    }
  }

  private func boolean(_ text: String) -> Bool? {
    guard self == .tool(.helm), text.utf8.count == 1 else { return Self.boolean(for: text) }
    return "yYnN".contains(text) ? text.lowercased() == "y" : nil
  }

  /// Resolves numbers with a leading zero or with underscores; returns nil for any other text.
  private func number(_ text: String) -> CoreSchema.Scalar? {
    guard text.utf8.count <= Self.numberBytes,
      let first: UInt8 = text.utf8.first(where: {
        $0 != UInt8(ascii: "+") && $0 != UInt8(ascii: "-")
      }),
      first == UInt8(ascii: "0") || first.isDigit && text.contains(byte: UInt8(ascii: "_"))
    else { return nil }
    let isGo: Bool = self == .tool(.helm)
    let plain: String = text.filter { $0 != "_" }
    let digits: Substring = (isGo ? plain.lowercased() : plain).dropFirst(
      text.utf8.first == first ? 0 : 1)
    if !isGo, digits.hasPrefix("0o") { return .string }
    for (start, radix) in [("0b", 2), ("0o", 8), ("0x", 16), ("0", 8)]
    where digits.hasPrefix(start) && !digits.contains(where: "+-".contains) {
      if let value = UInt64(digits.dropFirst(start.count), radix: radix) {
        return .number((plain.hasPrefix("-") && value != 0 ? "-" : "") + String(value))
      }
    }
    if !isGo, plain.losesZero, digits.utf8.allSatisfy(\.isDigit) { return .string }
    return CoreSchema.resolve(plain)
  }
}
