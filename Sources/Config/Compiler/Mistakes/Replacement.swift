import ConfigModel
import Jsonnet

/// A scalar that takes the place of a live or an inherited value, and may be read as something else than its author meant.
///
/// For example, `debug: flase` over `false` is a mistake, because a Boolean becomes a string without any sign that
/// this is intended. `debug: "verbose"` is none: the quotes are that sign.
struct Replacement {
  var new: ConfigValue
  /// The place of the name that has the new value, or of the list's item.
  let keySpan: SourceSpan
  let old: ConfigValue

  /// Returns the scalars in a value that change a type, or whose digits may mislead. References are left out.
  static func all(in new: ConfigValue, namedAt keySpan: SourceSpan, over old: ConfigValue)
    -> [Replacement]
  {
    switch (new.content, old.content) {
    case (.map(let members), .map):
      let earlier = old.membersByName
      return members.flatMap { member in
        earlier[ExactText(member.key)].map {
          all(in: member.value, namedAt: member.keySpan, over: $0.value)
        } ?? []
      }
    case (.sequence(let items), .sequence(let earlier)):
      return pairs(of: items, and: earlier).flatMap { all(in: $0, namedAt: $0.span, over: $1) }
    case (.map, _), (.sequence, _), (.secret, _), (_, .null), (.string, .string),
      (.boolean, .boolean):
      return []
    case (.number(let digits), .number) where !digits.hasTrailingZero:
      return []
    case (.null, _):
      return old.isNothing ? [] : [Replacement(new: new, keySpan: keySpan, old: old)]
    default:
      return new.hasReference || old.hasReference
        ? [] : [Replacement(new: new, keySpan: keySpan, old: old)]
    }
  }

  /// Pairs the new items of a list with those that they replace or stand beside.
  ///
  /// Items can shift, so a map is compared only with one that shares a member, and an added scalar only with a list
  /// whose items all have one type.
  private static func pairs(of items: [ConfigValue], and earlier: [ConfigValue]) -> [(
    ConfigValue, ConfigValue
  )] {
    func others(in list: [ConfigValue], than known: [ConfigValue]) -> [ConfigValue] {
      let texts = Set(known.map { $0.canonicalJSON(nulls: .kept) })
      return list.filter { !texts.contains($0.canonicalJSON(nulls: .kept)) }
    }
    let (added, removed) = (others(in: items, than: earlier), others(in: earlier, than: items))
    let byMember = Dictionary(removed.flatMap { item in item.members.map { (text(of: $0), item) } })
    { first, _ in first }
    let isUniform = earlier.allSatisfy { $0.typeName == earlier[0].typeName }
    return added.enumerated().compactMap { index, item in
      let inPlace = added.count == removed.count ? removed[index] : nil
      guard !item.members.isEmpty else {
        return (inPlace ?? (isUniform ? earlier.last : nil)).map { (item, $0) }
      }
      if let inPlace,
        item.members.count == 1
          || !Set(inPlace.members.map(text)).isDisjoint(with: item.members.map(text))
      {
        return (item, inPlace)
      }
      let isBlank = item.members.allSatisfy(\.value.isNull)
      // A common value, such as a port, may be that of any item. So beyond the first member, it only exposes blanks.
      let partners =
        item.members.contains(where: \.value.isNull) ? item.members : [item.members[0]]
      let partner = partners.lazy.compactMap { byMember[text(of: $0)] }.first
      return (partner ?? (isBlank ? removed.first : nil)).map { (item, $0) }
    }
  }

  private static func text(of member: ConfigValue.Member) -> [UInt8] {
    Array(member.key.utf8) + [0] + member.value.canonicalJSON(nulls: .kept)
  }

  /// True for `a,b` in place of a list, which Spring splits at its commas.
  var isSpringList: Bool {
    guard case .string(let text) = new.content, case .sequence = old.content else { return false }
    return !text.hasPrefix("-")
  }

  /// Returns nil if the replacement is read as it looks.
  ///
  /// - Parameter spelling: the new value as its file has it; nil if that is unknown.
  func mistake(spelled spelling: String? = nil) -> Diagnostic? {
    // A program computes its values, so they have no spelling.
    guard !JsonnetStage.isJsonnet(new.span.file) else { return nil }
    switch (new.content, old.content) {
    case (.null, _):
      return new.isImplicitNull
        ? typeChange(
          "this blank value", at: keySpan,
          hint:
            "write a value, in quotes if it starts with '#', or remove the line; for a null, write 'null'"
        )
        : nil
    case (_, .secret): return nil
    case (.string(let text), _): return new.isUnquotedYAML ? mistake(inText: text) : nil
    case (.number(let digits), .number(let earlier)):
      return digits.extendsDecimals(of: earlier) ? lossyNumber(digits, "follows \(earlier)") : nil
    case (.number(let digits), .string(let earlier)):
      if spelling ?? digits != digits { return respelled() }
      let isWhole = digits.hasSuffix(".0") && !earlier.isVersion
      return digits.hasTrailingZero && !isWhole
        || digits.utf8.contains { $0 | 0x20 == UInt8(ascii: "e") }
        ? lossyNumber(digits, "replaces a string") : nil
    case (.boolean(let flag), .string):
      return spelling ?? String(flag) == String(flag) ? nil : respelled()
    case (_, .map): return nil
    default: return typeChange("this value is \(new.typeName), and", hint: "write \(old.typeName)")
    }
  }

  private func mistake(inText text: String) -> Diagnostic? {
    // The service's framework resolves this placeholder, as Spring does.
    guard !text.hasPrefix("${") else { return nil }
    // `text.space` names the cause.
    guard text.first?.isWhitespace != true, text.last?.isWhitespace != true else { return nil }
    let fix: String
    switch old.content {
    case .boolean: fix = "write true or false"
    case .number:
      // Such text was not meant as a number: `auto`, `500m` or `1.2.3`.
      guard !text.contains(where: \.isLetter), text.count(where: { $0 == "." }) < 2 else {
        return nil
      }
      fix = "write the number without separators"
    case .sequence: fix = "write '- …', with a space, for a list"
    case .map:
      // In the line of its name, `image: nginx:1.25` is a string on purpose.
      guard new.span.start.line > keySpan.start.line, SyntaxCause.isJoined(text[...].utf8) else {
        return nil
      }
      fix = "add a space after the colon for a map"
    case .null, .string, .secret: return nil
    }
    return typeChange("this unquoted value is a string, and", hint: fix + ", or quote the string")
  }

  private func typeChange(_ subject: String, at place: SourceSpan? = nil, hint: String)
    -> Diagnostic
  {
    Diagnostic(.valueType, at: place ?? new.span, "\(subject) replaces \(old.typeName)", hint: hint)
      .asMistake()
  }

  /// Like every `value.type`, it quotes no value, so that a refusal's record may keep it.
  private func respelled() -> Diagnostic {
    typeChange(
      "this value is read as \(new.typeName) with another spelling, and",
      hint: "quote it for a string, or spell it as JSON does for \(new.typeName)")
  }

  private func lossyNumber(_ digits: String, _ circumstance: String) -> Diagnostic {
    Diagnostic(
      .numberLossy, at: new.span,
      "\(digits) \(circumstance), but is a number, whose spelling services don't keep",
      hint: "write \"\(digits)\" for a string"
        + (Double(digits)?.isFinite == true
          ? ", or \(JsonnetOutput.number(digits)) for a number" : "")
    ).asMistake()
  }
}

extension String {
  /// True for the digits of a number such as `1.10`.
  fileprivate var hasTrailingZero: Bool {
    utf8.last == UInt8(ascii: "0") && contains(byte: UInt8(ascii: "."))
  }

  /// True for a text such as `1.9`, `v1.9` or `1.9.2-beta`.
  fileprivate var isVersion: Bool {
    let parts = trimmingPrefix("v").split(separator: ".")
    return parts.count > 1 && parts[0].utf8.allSatisfy(\.isDigit)
      && parts[1].utf8.first?.isDigit == true
  }

  /// Returns true if a number has the whole part of an earlier one and more decimals, as `1.10` after `1.9`.
  fileprivate func extendsDecimals(of earlier: String) -> Bool {
    let (own, other) = (split(separator: "."), earlier.split(separator: "."))
    return own[0] == other[0] && own[1].count > max(1, other.dropFirst().first?.count ?? 0)
  }
}

extension ConfigValue {
  /// True for a string that a YAML file has on one line, without quotes or a tag.
  var isUnquotedYAML: Bool {
    guard case .string(let text) = content else { return false }
    return span.start != span.end && !span.isWider(than: text)
      && FileParser.format(of: span.file) == .yaml
  }

  fileprivate var typeName: String {
    switch content {
    case .null: "a null"
    case .boolean: "a Boolean"
    case .number: "a number"
    case .string: "a string"
    case .secret: "a secret"
    case .sequence: "a list"
    case .map: "a map"
    }
  }
}

extension SourceSpan {
  /// Returns true if the span has more than some text, such as quotes around it.
  func isWider(than text: String) -> Bool {
    end.line > start.line || end.column - start.column > text.unicodeScalars.count
  }
}
