import ConfigModel

/// Warnings about an override that probably doesn't do what its author meant.
enum OverrideSlips {
  /// - Parameter depth: the levels of maps that are merged.
  static func find(in high: ConfigValue, over low: ConfigValue, depth: Int = .max) -> [Diagnostic] {
    guard high.isMap, low.isMap else { return [] }
    var inherited = MemberTable(low.members)
    var found: [Diagnostic] = []
    for member in high.members {
      guard let lower = inherited.position(of: member.key).map({ inherited[$0] }) else { continue }
      if member.value.isMap {
        found += find(in: member.value, over: lower.value, depth: depth - 1)
      } else if depth > 0 {
        found += find(
          in: member.value, namedAt: member.keySpan, over: lower.value, namedAt: lower.keySpan)
      }
    }
    return Array(found.prefix(CompilerLimits.mistakesPerFile))
  }

  /// Returns the mistakes in a value that replaces an inherited one as a whole.
  static func find(
    in high: ConfigValue, namedAt keySpan: SourceSpan, over low: ConfigValue,
    namedAt lowSpan: SourceSpan, by convention: Composition.Convention? = nil
  )
    -> [Diagnostic]
  {
    Replacement.all(in: high, namedAt: keySpan, over: low).compactMap { replacement in
      if convention == .spring, replacement.isSpringList { return nil }
      var mistake = replacement.mistake()
      mistake?.related = [.init(lowSpan, "inherited from here")]
      return mistake
    }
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
