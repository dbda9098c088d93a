import ConfigModel

/// Warnings about an override that probably doesn't do what its author meant.
enum OverrideSlips {
  /// - Parameter depth: the levels of maps that are merged.
  static func find(in high: ConfigValue, over low: ConfigValue, depth: Int = .max) -> [Diagnostic] {
    guard high.isMap, low.isMap else { return [] }
    var inherited = MemberTable(low.members)
    var found: [Diagnostic] = []
    for member in high.members
    where member.value.isMap || member.value.isNull || TypeSlips.isSuspect(member.value) {
      guard
        let lower: ConfigValue.Member = inherited.position(of: member.key).map({ inherited[$0] })
      else { continue }
      if member.value.isMap {
        found += find(in: member.value, over: lower.value, depth: depth - 1)
      } else if !member.value.isNull {
        found += TypeSlips.find(in: member.value, namedAt: member.keySpan, over: lower.value)
      } else if depth > 0 {
        found += implicitNull(member, over: lower).map { [$0] } ?? []
      }
    }
    return Array(found.prefix(CompilerLimits.mistakesPerFile))
  }

  /// Returns a warning if a name without a value takes an inherited value away.
  static func implicitNull(_ member: ConfigValue.Member, over lower: ConfigValue.Member)
    -> Diagnostic?
  {
    guard member.value.isImplicitNull, !lower.value.isNothing,
      ![.map([]), .sequence([]), .string("")].contains(lower.value.content)
    else { return nil }
    return Diagnostic(
      .nullImplicit, .warning, at: member.keySpan,
      "'\(member.key)' has no value, which deletes the inherited one",
      hint: "remove the line to inherit, or write 'null' if this is intended",
      related: [.init(lower.keySpan, "inherited from here")]
    ).asMistake()
  }

  /// Returns a warning for each name such as `server.port` beside `server: {port: 80}`.
  static func twins(in value: ConfigValue) -> [Diagnostic] {
    guard case .map(let members) = value.content else { return [] }
    var found: [Diagnostic] = []
    var siblings: [ExactText: ConfigValue.Member]?
    for member in members where found.count < CompilerLimits.lineWarnings {
      if member.value.isMap { found += twins(in: member.value) }
      guard member.key.contains(byte: UInt8(ascii: ".")),
        case let parts = PropertyNames.parts(of: member.key), parts.count > 1
      else { continue }
      siblings = siblings ?? value.membersByName
      let twin: ConfigValue.Member? = parts.dropFirst().reduce(siblings?[ExactText(parts[0])]) {
        outer, name in outer?.value.members.first { $0.key == name }
      }
      guard let twin else { continue }
      found.append(
        Diagnostic(
          .keyTwin, .warning, at: member.keySpan,
          "'\(member.key)' is a key of its own, and doesn't override the nested one",
          hint: "write it as nested maps", related: [.init(twin.keySpan, "the nested key is here")])
      )
    }
    return found
  }
}
