import ConfigModel

/// Warnings about an override that probably doesn't do what its author meant. They quote no values.
enum OverrideSlips {
  /// The most pairs of names that are compared in one map. Beyond that, its names are data.
  static let comparisons: Int = 100_000

  /// - Parameters:
  ///   - depth: the levels of maps that are merged.
  ///   - isEquivalent: returns true for two spellings of one name.
  static func find(
    in high: ConfigValue, over low: ConfigValue, depth: Int = .max,
    isEquivalent: (String, String) -> Bool = { _, _ in false }
  ) -> [Diagnostic] {
    guard depth > 0, high.isMap, low.isMap else { return [] }
    var unset: [ExactText: ConfigValue.Member] = low.membersByName
    var added: [ConfigValue.Member] = []
    var found: [Diagnostic] = []
    for member in high.members {
      guard let lower = unset.removeValue(forKey: ExactText(member.key)) else {
        added.append(member)
        continue
      }
      found += find(
        in: member.value, over: lower.value, depth: depth - 1, isEquivalent: isEquivalent)
      guard member.value.isImplicitNull, !lower.value.isNothing,
        ![.map([]), .sequence([]), .string("")].contains(lower.value.content)
      else { continue }
      found.append(
        Diagnostic(
          .nullImplicit, .warning, at: member.keySpan,
          "'\(member.key)' has no value, which deletes the inherited one",
          hint: "remove the line to inherit, or write 'null' if this is intended",
          related: [.init(lower.keySpan, "inherited from here")]))
    }
    for member in added where added.count * low.members.count <= comparisons {
      guard
        let meant = low.members.first(where: {
          Spelling.isSlip(member.key, for: $0.key) && unset[ExactText($0.key)] != nil
        }), !isEquivalent(member.key, meant.key)
      else { continue }
      found.append(
        Diagnostic(
          .keyMisspelled, .warning, at: member.keySpan, "'\(member.key)' overrides nothing",
          hint: "did you mean '\(meant.key)'?",
          related: [.init(meant.keySpan, "'\(meant.key)' is defined here")]))
    }
    return Array(found.prefix(CompilerLimits.lineWarnings))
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

extension Spelling {
  /// Returns true if a name differs from another only in case and separators, or by one letter that is
  /// missing, added, wrong or swapped. Numbered names, such as `db1` and `zone-a`, are no slips.
  static func isSlip(_ name: String, for meant: String) -> Bool {
    guard abs(name.utf8.count - meant.utf8.count) <= 3, max(name.utf8.count, meant.utf8.count) >= 4,
      name != meant
    else { return false }
    func letters(_ text: String) -> ArraySlice<UInt8> {
      text.utf8.filter { !"-_".utf8.contains($0) }.map { $0.isLetter ? $0 | 0x20 : $0 }[...]
    }
    var left: ArraySlice<UInt8> = letters(name)
    var right: ArraySlice<UInt8> = letters(meant)
    while !left.isEmpty, left.first == right.first {
      left.removeFirst()
      right.removeFirst()
    }
    while !left.isEmpty, left.last == right.last {
      left.removeLast()
      right.removeLast()
    }
    guard left.allSatisfy(\.isLetter), right.allSatisfy(\.isLetter) else { return false }
    guard left.count == 1, right.count == 1 else {
      return left.count + right.count <= 1
        || left.count == 2 && left.elementsEqual(right.reversed())
    }
    let words: [[Substring]] = [name, meant].map { $0.split { !$0.isLetter } }
    return zip(words[0], words[1]).allSatisfy {
      $0 == $1 || $0.count > 4 && $0.last?.isLowercase == true
    }
  }
}
