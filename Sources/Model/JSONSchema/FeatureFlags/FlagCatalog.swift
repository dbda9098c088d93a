package import ConfigModel

/// The flags of several files as providers receive them, and their problems. Both the compiler and
/// the flag server use it.
package struct FlagCatalog: Sendable {
  package struct Flag: Sendable {
    package var name: ExactText
    /// The `flagSetId`; empty if the flag belongs to no set.
    package var set: ExactText
    /// The index of the flag's file.
    package var file: Int
    package var span: SourceSpan
    /// The flag as a member of a JSON object, with its name. It has its evaluators expanded, the
    /// metadata of its file, and no member that providers don't know.
    package var json: String
  }

  /// The flags in the order of their files. It is incomplete if a limit was exceeded.
  package private(set) var flags: [Flag] = []
  /// The problems, each with the index of its file.
  package private(set) var problems: [(file: Int, problem: FlagProblem)] = []

  /// - Parameter byteLimit: the maximum size of all flags as JSON.
  package init(_ files: [FlagFile], byteLimit: Int) {
    var expansion: EvaluatorExpansion = EvaluatorExpansion(files)
    var bytesLeft: Int = byteLimit
    for (index, file) in files.enumerated() {
      problems += file.problems.map { (index, $0) }
      var fileBytesLeft: Int = FlagLimits.bytes
      for flag in file.flags {
        do {
          expansion.bytesLeft = min(bytesLeft, fileBytesLeft)
          let bytes: Int = try add(flag, of: index, &expansion)
          bytesLeft -= bytes
          fileBytesLeft -= bytes
          guard min(bytesLeft, fileBytesLeft) >= 0 else { throw EvaluatorExpansion.Overflow.bytes }
        } catch {
          let limit: Int = bytesLeft < fileBytesLeft ? byteLimit : FlagLimits.bytes
          let message: String =
            error as? EvaluatorExpansion.Overflow == .depth
            ? "the flag '\(flag.name)' is nested more than \(FlagLimits.depth) levels deep"
            : "the flags have more than \(limit) bytes"
          let problem: FlagProblem = FlagProblem(
            kind: .limit, message: message + " after evaluators are expanded", span: flag.span,
            hint: "each '$ref' is replaced with a copy of its rule: simplify the rules")
          problems.append((index, problem))
          return
        }
      }
    }
  }

  /// Returns each flag that has the name and the set of a flag in an earlier file, with that flag.
  ///
  /// - Parameter scope: returns a value that is equal for files that are served together.
  package func duplicates(scope: (_ file: Int) -> String = { _ in "" }) -> [(Flag, first: Flag)] {
    var seen: [[ExactText]: Flag] = [:]
    return flags.compactMap { flag in
      let identity: [ExactText] = [ExactText(scope(flag.file)), flag.set, flag.name]
      guard let first: Flag = seen[identity] else {
        seen[identity] = flag
        return nil
      }
      return first.file == flag.file ? nil : (flag, first)
    }
  }

  /// - Returns: the size of the flag as JSON.
  private mutating func add(
    _ flag: FlagFile.Flag, of file: Int, _ expansion: inout EvaluatorExpansion
  ) throws -> Int {
    var members: [(name: String, value: ConfigValue)] = []
    var found: [FlagProblem] = FlagCatalog.misspellings(in: flag)
    let variants: [String] = flag.definition["variants"]?.presentMembers.map(\.key) ?? []
    if let variant: ConfigValue = flag.definition["defaultVariant"] {
      members.append(("defaultVariant", variant))
      if let name: String = variant.scalarText, !name.isEmpty,
        !variants.contains(where: { ExactText($0) == ExactText(name) })
      {
        found.append(
          FlagProblem(
            kind: .malformed, message: "has no variant '\(name)'", span: variant.span,
            hint: "'defaultVariant' must be one of 'variants'"))
      }
    }
    if let state: ConfigValue = flag.definition["state"] { members.append(("state", state)) }
    if let written: ConfigValue = flag.definition["targeting"] {
      expansion.problems = []
      let rule: ConfigValue = try expansion.expand(written, in: file)
      found += expansion.problems
      if case .map = rule.content {
        found += TargetingCheck.problems(in: rule, variants: variants)
        members.append(("targeting", FlagCatalog.withoutRemovedOperators(rule)))
      } else {
        found.append(
          FlagProblem(
            kind: .malformed, message: "has a 'targeting' that is not a rule", span: written.span,
            hint: "refer to an evaluator that is a map with one operator"))
      }
    }
    if let values: ConfigValue = flag.definition["variants"] {
      // flagd expands a known name here, too. Any other `$ref` is data, such as a JSON Schema.
      members.append(
        ("variants", try values.mappingChildren { try expansion.expand($1, in: file) }))
    }
    if !flag.metadata.presentMembers.isEmpty { members.append(("metadata", flag.metadata)) }
    for var problem in found {
      problem.message = "the flag '\(flag.name)' \(problem.message)"
      problems.append((file, problem))
    }
    let body: [String] = members.map { name, value in
      "\"\(name)\":" + String(decoding: value.canonicalJSON(nulls: .kept), as: UTF8.self)
    }
    let json: String = Quoting.double(flag.name) + ":{" + body.joined(separator: ",") + "}"
    flags.append(
      Flag(name: ExactText(flag.name), set: flag.set, file: file, span: flag.span, json: json))
    return json.utf8.count + 1
  }

  /// Returns a rule without the null that a layer left beside its operator.
  private static func withoutRemovedOperators(_ rule: ConfigValue) -> ConfigValue {
    guard case .map(let members) = rule.content else { return rule }
    let kept: [ConfigValue.Member] = members.count > 1 ? rule.presentMembers : members
    return ConfigValue(.map(kept), at: rule.span).mappingChildren { withoutRemovedOperators($1) }
  }

  /// Reports unknown members that resemble a missing one, since providers would silently get a
  /// flag without it.
  private static func misspellings(in flag: FlagFile.Flag) -> [FlagProblem] {
    let missing: [String] = FlagFile.members.filter { flag.definition[$0] == nil }
    return flag.definition.presentMembers.compactMap { member in
      guard !FlagFile.members.contains(member.key),
        let near: String = Spelling.nearest(to: member.key, among: missing)
      else { return nil }
      return FlagProblem(
        kind: .unevaluable, message: "has the unknown member '\(member.key)'",
        span: member.keySpan, hint: "did you mean '\(near)'?")
    }
  }
}
