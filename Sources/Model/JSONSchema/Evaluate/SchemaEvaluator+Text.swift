package import ConfigModel

extension SchemaEvaluator {
  /// Returns true for a value from a format that has only strings.
  func isText(_ value: ConfigValue) -> Bool {
    !textFiles.isEmpty && textFiles.contains(value.span.file)
  }

  /// Checks a text as a string, and as the number or boolean that it spells.
  mutating func checkText(_ check: SchemaCheck, _ value: ConfigValue) -> Bool {
    switch (check.rule, value.content) {
    case (.type(let types), .secret) where types.isDisjoint(with: value.types):
      postpone(check, value)
      return true
    case (.bound, .secret), (.multiple, .secret):
      postpone(check, value)
      return true
    case (.type(let types), .string) where !types.contains(.string):
      return checkScalar(check, value.typedText ?? value)
    case (.values(let allowed), .string) where !allowed.canonical.contains(value.canonicalBytes):
      return checkScalar(check, value.typedText ?? value)
    case (.bound, .string), (.multiple, .string):
      return checkScalar(check, value.typedText ?? value)
    default: return defers(check, value) || checkScalar(check, value)
    }
  }
}

extension ConfigValue {
  /// The longest string that is read as a number.
  private static let numberBytes: Int = 100

  /// The decimal number or the boolean that a string spells, apart from spaces around it; nil if it spells neither.
  package var typedText: ConfigValue? {
    guard case .string(let string) = content, string.utf8.count <= Self.numberBytes,
      case let words = string.split(whereSeparator: \.isWhitespace), words.count == 1
    else { return nil }
    let text: String = words[0].lowercased()
    if let flag = Bool(text) { return ConfigValue(.boolean(flag), at: span) }
    guard text.utf8.allSatisfy("0123456789+-.e".utf8.contains), Double(text)?.isFinite == true
    else { return nil }
    return ConfigValue(.number(String(text.trimmingPrefix("+"))), at: span)
  }
}
