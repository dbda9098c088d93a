import ConfigModel

/// Gives a parsed file the meaning that it has for Helm, Spring or Hiera, which all read YAML 1.1.
struct ConventionReader {
  let convention: Composition.Convention
  let text: SourceText
  private var warnings: [Diagnostic] = []

  static func read(
    _ values: [ConfigValue], of text: SourceText, _ format: FileParser.Format,
    by convention: Composition.Convention, _ diagnostics: inout [Diagnostic]
  ) -> [ConfigValue] {
    var reader = ConventionReader(convention: convention, text: text)
    let converted: [ConfigValue] = format == .yaml ? values.map { reader.convert($0) } : values
    diagnostics.removeAll { $0.code == .numberZero }
    diagnostics += reader.warnings.uniqueByPlace()
    if convention == .hiera { diagnostics += converted.flatMap(HieraData.unsupportedFeatures) }
    if convention == .spring, format == .properties,
      text.bytes.split(whereSeparator: "\r\n".utf8.contains).contains(where: {
        [Array("#---".utf8), Array("!---".utf8)].contains(Array($0))
      })
    {
      diagnostics.append(
        Diagnostic(
          .composeUnsupported, at: SourceSpan(file: text.file),
          "a .properties file can't have several documents ('#---')",
          hint: "move each profile to a file of its own"))
    }
    return converted
  }

  private mutating func convert(_ value: ConfigValue) -> ConfigValue {
    var result: ConfigValue = value
    switch value.content {
    case .sequence(let items): result.content = .sequence(items.map { convert($0) })
    case .map(let members): result.content = .map(convert(members))
    case .string(let string), .number(let string):
      result.content = scalar(string, at: value.span) ?? value.content
    case .null, .boolean, .secret: break
    }
    return result
  }

  /// Applies keys and `<<` in the order of the file, so that the last one wins.
  private mutating func convert(_ written: [ConfigValue.Member]) -> [ConfigValue.Member] {
    var members: [ConfigValue.Member] = []
    var indices: [ExactText: Int] = [:]
    var places: [ExactText: SourceSpan] = [:]
    for var member in written {
      member.value = convert(member.value)
      if convention == .helm, case .boolean(let flag)? = scalar(member.key, at: member.keySpan) {
        member.key = String(flag)
      }
      let isMerge: Bool =
        member.key == "<<" && text.slice(member.keySpan) == "<<"
        && member.value.asList.allSatisfy(\.isMap)
      if !isMerge, let first = places.updateValue(member.keySpan, forKey: ExactText(member.key)),
        warnings.count < CompilerLimits.lineWarnings
      {
        var warning: Diagnostic = .duplicateKey(member.key, at: member.keySpan, first: first)
        warning.severity = .warning
        warnings.append(warning)
      }
      for added in isMerge ? member.value.asList.reversed().flatMap(\.members) : [member] {
        if let index: Int = indices[ExactText(added.key)] {
          members[index] = added
        } else {
          indices[ExactText(added.key)] = members.count
          members.append(added)
        }
      }
    }
    return members
  }

  /// Returns the value of an unquoted scalar that YAML 1.1 reads in another way; otherwise nil.
  private func scalar(_ value: String, at span: SourceSpan) -> ConfigValue.Content? {
    let isNumeric: Bool = value.utf8.drop(while: "+-".utf8.contains).first?.isDigit == true
    guard value.utf8.count <= (isNumeric ? 64 : 3), span.start.line == span.end.line else {
      return nil
    }
    let words: [Substring] = text.slice(span).split(separator: " ")
    guard let word: Substring = words.last,
      words.count == 1 || words.count == 2 && words[0].hasPrefix("&")
    else { return nil }
    switch word {
    case "yes", "Yes", "YES", "on", "On", "ON": return .boolean(true)
    case "no", "No", "NO", "off", "Off", "OFF": return .boolean(false)
    case "y", "Y", "n", "N": return convention == .helm ? .boolean(word.lowercased() == "y") : nil
    default: return isNumeric ? number(String(word)) : nil
    }
  }

  private func number(_ word: String) -> ConfigValue.Content? {
    let plain: String = word.filter { $0 != "_" }
    let digits: Substring = plain.drop { "+-".contains($0) }
    for (start, radix) in [("0b", 2), ("0x", 16), ("0", 8)]
    where digits.hasPrefix(start) && !digits.contains(where: "+-".contains) {
      if let value = UInt64(digits.dropFirst(start.count), radix: radix) {
        return .number((plain.hasPrefix("-") ? "-" : "") + String(value))
      }
    }
    if convention != .helm, plain.losesZero, digits.utf8.allSatisfy(\.isDigit) {
      return .string(word)
    }
    guard case .number(let text) = CoreSchema.resolve(plain) else { return nil }
    return .number(text)
  }
}
