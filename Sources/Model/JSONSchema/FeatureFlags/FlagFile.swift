package import ConfigModel

/// A file of feature flags in flagd's format, with its structure validated. `FlagCatalog` validates
/// the rules, which may refer to other files.
package struct FlagFile: Sendable {
  struct Flag: Sendable {
    var name: String
    var span: SourceSpan
    var definition: ConfigValue
    /// The metadata of the file, overridden by that of the flag.
    var metadata: ConfigValue

    /// The `flagSetId`; empty if the flag belongs to no set.
    var set: ExactText { ExactText(metadata["flagSetId"]?.scalarText ?? "") }
  }

  /// The members of a flag that providers read.
  static let members: [String] = ["defaultVariant", "metadata", "state", "targeting", "variants"]

  /// The segments of the file's key, which determine where other files look for an evaluator.
  package let segments: [String]
  private(set) var problems: [FlagProblem] = []
  private(set) var flags: [Flag] = []
  private(set) var evaluators: [ConfigValue.Member] = []

  /// Returns true if a value has flagd's structure: `flags` holds a flag with `variants` and a
  /// `state` that flagd knows, or appears beside `$evaluators`.
  ///
  /// - Parameter isUnresolved: returns true for a `state` whose final value is not known yet.
  package static func recognizes(
    _ value: ConfigValue, isUnresolved: (String) -> Bool = { _ in false }
  ) -> Bool {
    guard let flags: ConfigValue = value["flags"] else { return false }
    if value["$evaluators"] != nil { return true }
    return (flags.listItems ?? flags.presentMembers.map(\.value)).contains { flag in
      guard case .map = flag["variants"]?.content, case .string(let state) = flag["state"]?.content
      else { return false }
      return state == "ENABLED" || state == "DISABLED" || isUnresolved(state)
    }
  }

  package init(_ written: ConfigValue, segments: [String]) {
    self.segments = segments
    let file: ConfigValue = FlagFile.withoutNulls(written)
    evaluators = file["$evaluators"]?.presentMembers ?? []
    problems = FlagSchema.program.check(file).findings.map { finding in
      let path: [String] = finding.path.map { step in
        switch step {
        case .key(let name): name
        case .item(let index): String(index)
        }
      }
      return FlagProblem(
        kind: .malformed, message: finding.message, span: finding.span, hint: finding.hint,
        path: path)
    }
    guard problems.isEmpty, let all: ConfigValue = file["flags"] else { return }
    let listed: [ConfigValue.Member]? = all.listItems?.map { flag in
      ConfigValue.Member(key: flag["key"]?.scalarText ?? "", keySpan: flag.span, value: flag)
    }
    let shared: [ConfigValue.Member] = file["metadata"]?.presentMembers ?? []
    var seen: Set<[ExactText]> = []
    for member in listed ?? all.presentMembers {
      let own: [ConfigValue.Member] = member.value["metadata"]?.presentMembers ?? []
      let names: Set<ExactText> = Set(own.map { ExactText($0.key) })
      let metadata: [ConfigValue.Member] =
        shared.filter { !names.contains(ExactText($0.key)) } + own
      let flag: Flag = Flag(
        name: member.key, span: member.keySpan, definition: member.value,
        metadata: ConfigValue(.map(metadata), at: member.keySpan))
      if !seen.insert([flag.set, ExactText(flag.name)]).inserted {
        problems.append(
          FlagProblem(
            kind: .malformed, message: "the flag '\(flag.name)' appears twice in one flag set",
            span: flag.span, hint: "rename one, or give it another metadata.flagSetId"))
      }
      flags.append(flag)
    }
  }

  /// Returns a file without the null members of its root, its flags and their metadata. Such a null
  /// means the same as a missing member, whether or not it was published.
  private static func withoutNulls(_ file: ConfigValue) -> ConfigValue {
    func clean(_ value: ConfigValue) -> ConfigValue {
      value.withoutNullMembers.mappingChildren { name, child in
        name == "metadata" ? child.withoutNullMembers : child
      }
    }
    return clean(file).mappingChildren { name, child in
      name == "flags" ? child.withoutNullMembers.mappingChildren { clean($1) } : child
    }
  }
}

extension ConfigValue {
  /// The items of a list; nil for any other value.
  var listItems: [ConfigValue]? { if case .sequence(let items) = content { items } else { nil } }

  /// The members of a map that are not null; empty for any other value.
  var presentMembers: [Member] {
    guard case .map(let members) = content else { return [] }
    return members.filter { if case .null = $0.value.content { false } else { true } }
  }

  /// The text of a string, a number or a boolean; nil for any other value.
  var scalarText: String? {
    switch content {
    case .string(let text), .number(let text): text
    case .boolean(let flag): String(flag)
    case .null, .secret, .sequence, .map: nil
    }
  }

  fileprivate var withoutNullMembers: ConfigValue {
    guard case .map = content else { return self }
    return ConfigValue(.map(presentMembers), at: span)
  }
}
