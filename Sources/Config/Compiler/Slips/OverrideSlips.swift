import ConfigModel

/// Warnings about an override that probably doesn't do what its author meant. They quote no values.
enum OverrideSlips {
  /// The most pairs of names that are compared in one map. Beyond that, its names are data.
  static let comparisons: Int = 100_000

  typealias Name = (text: String, span: SourceSpan)

  /// - Parameter depth: the levels of maps that are merged.
  static func find(in high: ConfigValue, over low: ConfigValue, depth: Int = .max) -> [Diagnostic] {
    guard depth > 0, high.isMap, low.isMap else { return [] }
    var inherited = MemberTable(low.members)
    var unset = [Bool](repeating: true, count: inherited.members.count)
    var added: [Name] = []
    var found: [Diagnostic] = []
    for member in high.members {
      guard let position: Int = inherited.position(of: member.key) else {
        added.append((member.key, member.keySpan))
        continue
      }
      unset[position] = false
      let lower: ConfigValue.Member = inherited[position]
      if member.value.isMap { found += find(in: member.value, over: lower.value, depth: depth - 1) }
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
    if !added.isEmpty {
      found += misspellings(
        among: added,
        of: unset.indices.filter { unset[$0] }.map { (inherited[$0].key, inherited[$0].keySpan) })
    }
    return Array(found.prefix(CompilerLimits.lineWarnings))
  }

  /// Returns a warning for each new name that resembles an inherited one which its layer doesn't set.
  static func misspellings(among added: [Name], of unset: [Name]) -> [Diagnostic] {
    guard added.count * unset.count <= comparisons else { return [] }
    return added.compactMap { name in
      guard let meant: Name = unset.first(where: { Spelling.isSlip(name.text, for: $0.text) })
      else { return nil }
      // Letters are dropped more often than they are added.
      let doubt: String =
        name.text.count(where: \.isLetter) > meant.text.count(where: \.isLetter)
        ? ", or is that the misspelled name" : ""
      return Diagnostic(
        .keyMisspelled, .warning, at: name.span, "'\(name.text)' overrides nothing",
        hint: "did you mean '\(meant.text)'\(doubt)?",
        related: [.init(meant.span, "'\(meant.text)' is defined here")])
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

extension Spelling {
  /// Returns true if a name differs from another only in case and separators, or by one letter that is
  /// missing, added, wrong or swapped. Numbered names, such as `db1` and `zone-a`, are no slips.
  static func isSlip(_ name: String, for meant: String) -> Bool {
    guard abs(name.utf8.count - meant.utf8.count) <= 3, max(name.utf8.count, meant.utf8.count) >= 4,
      name != meant
    else { return false }
    var first: String = PropertyName.identity(of: name).description
    var second: String = PropertyName.identity(of: meant).description
    return first.withUTF8 { left in
      second.withUTF8 { right in isSlip(name, for: meant, folded: (left, right)) }
    }
  }

  private static func isSlip(
    _ name: String, for meant: String,
    folded: (UnsafeBufferPointer<UInt8>, UnsafeBufferPointer<UInt8>)
  ) -> Bool {
    var left: Slice<UnsafeBufferPointer<UInt8>> = folded.0[...]
    var right: Slice<UnsafeBufferPointer<UInt8>> = folded.1[...]
    while !left.isEmpty, left.first == right.first {
      left.removeFirst()
      right.removeFirst()
    }
    while !left.isEmpty, left.last == right.last {
      left.removeLast()
      right.removeLast()
    }
    guard left.allSatisfy(\.isLetter), right.allSatisfy(\.isLetter) else { return false }
    // A letter in front makes another word, as in `mtls` and `email`.
    if left.indices == 0..<1, right.isEmpty { return false }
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
