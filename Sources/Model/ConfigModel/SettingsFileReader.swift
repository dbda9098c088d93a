import TextCoding

/// A reader of an operator's file that reports all errors, not only the first.
package protocol SettingsFileReader {
  var diagnostics: [Diagnostic] { get set }
}

extension ConfigValue.Member {
  /// The longest key that a message quotes, and the most digits in it.
  private static let quotedKeyLimits: (characters: Int, digits: Int) = (64, 2)

  /// The quoted key of a setting, or a placeholder if it is no name. YAML reads `token:SECRET` without
  /// a space, and a line of a pasted key, as a key.
  package var keyForMessages: String {
    let name: Substring = key.prefix {
      $0.isASCII && ($0.isLetter || $0.isNumber || "-_".contains($0))
    }
    let limits: (characters: Int, digits: Int) = ConfigValue.Member.quotedKeyLimits
    let capitals: Int = name.count(where: \.isUppercase)
    let isRandom: Bool = name.contains(where: \.isLowercase) && capitals * 3 > name.count
    guard name.count <= limits.characters, name.count(where: \.isNumber) <= limits.digits,
      !isRandom,
      name.endIndex == key.endIndex || ":= ".contains(key[name.endIndex])
    else { return "(not shown: it may be a secret)" }
    return name.endIndex == key.endIndex ? "'\(name)'" : "'\(key[...name.endIndex])…'"
  }
}

extension SettingsFileReader {
  package mutating func invalid(_ span: SourceSpan, _ message: String, hint: String? = nil) {
    diagnostics.append(Diagnostic(.configInvalid, at: span, message, hint: hint))
  }

  package mutating func unknown(_ member: ConfigValue.Member, among known: [String]) {
    let near = Spelling.nearest(to: member.key, among: known)
    diagnostics.append(
      Diagnostic(
        .configUnknownKey, at: member.keySpan, "unknown key \(member.keyForMessages)",
        hint: near.map { "did you mean '\($0)'?" } ?? "valid keys: \(known.joined(separator: ", "))"
      ))
  }

  /// Returns the members of a map, and reports an error for any other value.
  package mutating func members(_ value: ConfigValue, _ what: String) -> [ConfigValue.Member] {
    if case .map(let members) = value.content { return members }
    invalid(value.span, "\(what) must be a map")
    return []
  }

  package mutating func items(_ value: ConfigValue, _ what: String) -> [ConfigValue] {
    if case .sequence(let items) = value.content { return items }
    invalid(value.span, "\(what) must be a list")
    return []
  }

  package mutating func text(_ value: ConfigValue, _ what: String) -> String? {
    if case .string(let text) = value.content, !text.isEmpty { return text }
    invalid(value.span, "\(what) must be a non-empty string")
    return nil
  }

  /// Returns the fields of a map of texts, and reports missing and unknown ones.
  package mutating func texts(_ map: ConfigValue.Member, required: [String], optional: [String])
    -> [String: String]
  {
    var fields: [String: String] = [:]
    for member in members(map.value, map.key) {
      guard (required + optional).contains(member.key) else {
        unknown(member, among: required + optional)
        continue
      }
      fields[member.key] = text(member.value, member.key)
    }
    for key in required where map.value[key] == nil {
      invalid(map.value.span, "\(map.key) is missing the required key '\(key)'")
    }
    return fields
  }

  /// Returns a duration from `least` to 24 hours.
  package mutating func duration(_ member: ConfigValue.Member, from least: Duration) -> Duration? {
    switch member.value.content {
    case .string(let text), .number(let text):
      if let duration = Duration(text: text), (least ... .seconds(86_400)).contains(duration) {
        return duration
      }
    default: break
    }
    invalid(
      member.value.span,
      "\(member.key) must be a duration between \(Int(least / .milliseconds(1)))ms and 24h, "
        + "such as 30s")
    return nil
  }
}
