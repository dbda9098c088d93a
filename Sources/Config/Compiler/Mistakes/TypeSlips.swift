import ConfigModel

/// Warnings about a value that looks like the one which it replaces or overrides, but is read as another type.
enum TypeSlips {
  /// Returns false if a value is no slip, whatever it replaces.
  static func isSuspect(_ value: ConfigValue) -> Bool {
    switch value.content {
    case .number(let digits): losesCharacters(digits)
    case .string(let text):
      YAMLDialect.boolean(for: text) != nil || text.utf8.first == UInt8(ascii: "-")
        || text.contains(byte: UInt8(ascii: ":")) && SyntaxCause.isJoined(text[...].utf8)
    case .sequence(let items): items.contains(where: isSuspect)
    case .map(let members): members.contains { isSuspect($0.value) }
    case .null, .boolean, .secret: false
    }
  }

  /// - Parameter keySpan: the place of the name that has the value `new`.
  static func find(in new: ConfigValue, namedAt keySpan: SourceSpan, over old: ConfigValue)
    -> [Diagnostic]
  {
    switch (new.content, old.content) {
    case (.number(let digits), .string) where losesCharacters(digits):
      return [
        Diagnostic(
          .numberLossy, at: new.span,
          "\(digits) takes the place of a string, but is a number, whose spelling services don't keep",
          hint: "write \"\(digits)\" for a string"
            + (Double(digits)?.isFinite == true
              ? ", or \(JsonnetOutput.number(digits)) for a number" : "")
        ).asMistake()
      ]
    case (.string(let text), _) where new.isUnquotedYAML:
      return [slip(of: text, at: new.span, namedAt: keySpan, over: old)].compactMap(\.self)
    case (.map(let members), .map):
      let earlier: [ExactText: ConfigValue.Member] = old.membersByName
      return members.flatMap { member in
        earlier[ExactText(member.key)].map {
          find(in: member.value, namedAt: member.keySpan, over: $0.value)
        } ?? []
      }
    case (.sequence(let items), .sequence(let earlier)):
      return find(among: items, over: earlier)
    default: return []
    }
  }

  private static func slip(
    of text: String, at span: SourceSpan, namedAt keySpan: SourceSpan, over old: ConfigValue
  ) -> Diagnostic? {
    // In the line of its name, `image: nginx:1.25` is a string on purpose.
    let isOnOwnLine: Bool = span.start.line > keySpan.start.line
    switch old.content {
    case .boolean where YAMLDialect.boolean(for: text) != nil:
      return BooleanWords.warning(
        about: text, at: span, "'\(text)' takes the place of a Boolean, but is a string"
      ).asMistake()
    case .map where isOnOwnLine && SyntaxCause.isJoined(text[...].utf8):
      return SyntaxCause.missingSpace(
        in: text, at: span,
        "there is no space after the colon, so this string takes the place of a map")
    case .sequence where isOnOwnLine && text.utf8.first == UInt8(ascii: "-"):
      return Diagnostic(
        .textFolded, at: span,
        "there is no space after the dash, so this string takes the place of a list",
        hint: "write '- …' for a list, or quote the string"
      ).asMistake(text)
    default: return nil
    }
  }

  /// Items can shift, so each is compared by its position only in a list of the same length. In any other, a
  /// scalar is compared with the type that all earlier items have.
  private static func find(among items: [ConfigValue], over earlier: [ConfigValue]) -> [Diagnostic]
  {
    let known = Set(earlier.map { $0.canonicalJSON(nulls: .kept) })
    let isUniform: Bool =
      earlier.allSatisfy { if case .string = $0.content { true } else { false } }
      || earlier.allSatisfy { if case .boolean = $0.content { true } else { false } }
    guard items.count == earlier.count || isUniform && !earlier.isEmpty else { return [] }
    return items.enumerated().flatMap { index, item in
      known.contains(item.canonicalJSON(nulls: .kept))
        ? [] : find(in: item, namedAt: item.span, over: earlier[min(index, earlier.count - 1)])
    }
  }

  /// Returns true for a number such as the version `1.10` or the commit ID `82e4610`.
  private static func losesCharacters(_ digits: String) -> Bool {
    digits.utf8.last == UInt8(ascii: "0") && digits.contains(byte: UInt8(ascii: "."))
      || digits.utf8.contains { $0 | 0x20 == UInt8(ascii: "e") }
  }
}

extension KeySpaceDiff.Change {
  /// True if the new value may have a slip. Most changes keep the type of a scalar, and need no parsing.
  var mayHaveTypeSlip: Bool {
    guard let new else { return false }
    guard let old else { return new.form == .text }
    return new.mayHaveParts || old.form != new.form
  }
}

extension ConfigValue {
  /// True for a string that a YAML file has on one line, without quotes or a tag.
  var isUnquotedYAML: Bool {
    guard case .string(let text) = content else { return false }
    return span.start != span.end && !span.isWider(than: text)
      && FileParser.format(of: span.file) == .yaml
  }
}

extension SourceSpan {
  /// Returns true if the span has more than some text, such as quotes around it.
  func isWider(than text: String) -> Bool {
    end.line > start.line || end.column - start.column > text.unicodeScalars.count
  }
}
