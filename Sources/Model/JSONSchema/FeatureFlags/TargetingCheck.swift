import ConfigModel

/// Finds the mistakes in a targeting rule that are certain without an evaluation context.
///
/// A rule is JsonLogic (https://jsonlogic.com/operations.html) with flagd's four custom operators.
/// Each message continues "the flag 'NAME' …".
struct TargetingCheck {
  /// The use of a value.
  private enum Role {
    /// The value is an operand, and may be any data.
    case operand
    /// The value names the variant.
    case result
    /// The value names the variant only if it is false, as in `and`, or true, as in `or`.
    case resultIf(Bool)
  }

  private static let predicates: Set<String> = [
    "==", "===", "!=", "!==", "<", "<=", ">", ">=", "!", "!!", "in", "all", "none", "some",
    "starts_with", "ends_with", "sem_ver",
  ]
  private static let operators: Set<String> = predicates.union([
    "if", "?:", "and", "or", "var", "missing", "missing_some", "+", "-", "*", "/", "%", "min",
    "max", "map", "filter", "reduce", "merge", "cat", "substr", "log", "fractional",
  ])
  private static let versionOperators: [String] = ["=", "!=", "<", "<=", ">", ">=", "~", "^"]
  private static let builtIns: [String] = ["$flagd.flagKey", "$flagd.timestamp"]
  private static let operandCounts: [String: ClosedRange<Int>] = [
    "==": 2...2, "===": 2...2, "!=": 2...2, "!==": 2...2, "<": 2...3, "<=": 2...3, ">": 2...3,
    ">=": 2...3, "in": 2...2, "starts_with": 2...2, "ends_with": 2...2, "sem_ver": 3...3,
    "all": 2...2, "none": 2...2, "some": 2...2,
  ]

  private let names: [String]
  private let variants: Set<ExactText>
  private var problems: [FlagProblem] = []

  /// - Parameter rule: the rule, with its evaluators expanded.
  static func problems(in rule: ConfigValue, variants: [String]) -> [FlagProblem] {
    guard !rule.presentMembers.isEmpty else { return [] }
    var check: TargetingCheck = TargetingCheck(variants: variants)
    check.check(rule, as: .result)
    return check.problems
  }

  private init(variants: [String]) {
    names = variants
    self.variants = Set(variants.map { ExactText($0) })
  }

  private mutating func check(_ value: ConfigValue, as role: Role) {
    guard problems.count < FlagLimits.problemsPerFlag else { return }
    let members: [ConfigValue.Member] = value.presentMembers
    if members.count == 1 { return check(operation: members[0], as: role) }
    if members.contains(where: { Self.operators.contains($0.key) || $0.key == "$ref" }) {
      return reportSeveral(members)
    }
    guard case .result = role else {
      for item in value.listItems ?? [] { check(item, as: .operand) }
      return
    }
    switch value.content {
    case .null, .secret: break
    case .string, .number, .boolean: require(variant: value.scalarText ?? "", at: value.span)
    case .sequence, .map:
      report(
        "has a rule that returns a list or a map", at: value.span,
        hint: "a rule must return the name of a variant, or null for the default")
    }
  }

  private mutating func check(operation: ConfigValue.Member, as role: Role) {
    let name: String = operation.key
    // `EvaluatorExpansion` has reported the names that it left.
    if name == "$ref", case .string = operation.value.content { return }
    guard Self.operators.contains(name) else {
      let near: String? = Spelling.nearest(to: name, among: Self.operators.sorted())
      return report(
        "has the unknown operator '\(name)'", at: operation.keySpan,
        hint: near.map { "did you mean '\($0)'?" }
          ?? "use a JsonLogic operator, or fractional, sem_ver, starts_with or ends_with")
    }
    let operands: [ConfigValue] = operation.value.listItems ?? [operation.value]
    if let counts: ClosedRange<Int> = Self.operandCounts[name], !counts.contains(operands.count) {
      report(
        "has the wrong number of operands for '\(name)'", at: operation.keySpan,
        hint: "it takes a list of \(counts.map { String($0) }.joined(separator: " or "))")
    }
    checkNames(in: operands, of: name)
    if name == "fractional" { return check(buckets: operands, as: role, at: operation.keySpan) }
    if Self.predicates.contains(name) { requireBooleans(for: role, at: operation.keySpan) }
    for (index, operand) in operands.enumerated() {
      let isLast: Bool = index == operands.count - 1
      let inner: Role =
        switch (name, role) {
        case ("if", _), ("?:", _):
          (index % 2 == 1 ? !Self.neverHolds(operands[index - 1]) : isLast) ? role : .operand
        case ("and", .result), ("or", .result): isLast ? .result : .resultIf(name == "or")
        default: .operand
        }
      check(operand, as: inner)
    }
  }

  /// Validates the operands that name something that flagd defines.
  private mutating func checkNames(in operands: [ConfigValue], of name: String) {
    if name == "var", let variable: String = operands.first?.scalarText,
      variable.hasPrefix("$flagd."), !Self.builtIns.contains(variable)
    {
      report(
        "reads '\(variable)', which flagd does not define", at: operands[0].span,
        hint: "use \(Self.builtIns.joined(separator: " or "))")
    }
    if name == "sem_ver", operands.count == 3, let comparison: String = operands[1].scalarText,
      !Self.versionOperators.contains(comparison)
    {
      report(
        "has the unknown version operator '\(comparison)'", at: operands[1].span,
        hint: "use one of \(Self.versionOperators.joined(separator: " "))")
    }
  }

  private mutating func check(buckets operands: [ConfigValue], as role: Role, at span: SourceSpan) {
    let hint: String = "write each bucket as [VARIANT, WEIGHT], with an integer weight"
    var buckets: ArraySlice<ConfigValue> = operands[...]
    if let seed: ConfigValue = buckets.first, seed.listItems == nil {
      check(seed, as: .operand)
      buckets = buckets.dropFirst()
    }
    if buckets.isEmpty { report("has no buckets in 'fractional'", at: span, hint: hint) }
    for bucket in buckets {
      guard let parts: [ConfigValue] = bucket.listItems, (1...2).contains(parts.count),
        parts.dropFirst().allSatisfy(Self.isWeight)
      else {
        if bucket["$ref"] == nil {
          report("has a malformed bucket in 'fractional'", at: bucket.span, hint: hint)
        }
        continue
      }
      check(parts[0], as: role)
      for weight in parts.dropFirst() { check(weight, as: .operand) }
    }
  }

  /// Returns true if a condition is false in every context, so that its branch is never returned.
  /// flagd's custom operators give null for an operand that is not a string, or not a version.
  private static func neverHolds(_ condition: ConfigValue) -> Bool {
    if let operands: [ConfigValue] = (condition["starts_with"] ?? condition["ends_with"])?.listItems
    {
      return operands.contains { if case .number = $0.content { true } else { false } }
    }
    guard let operands: [ConfigValue] = condition["sem_ver"]?.listItems, operands.count == 3 else {
      return condition.content == .boolean(false)
    }
    return [operands[0], operands[2]].compactMap(\.scalarText).contains { version in
      version.prefix { $0 != "-" && $0 != "+" }.count { $0 == "." } > 2
    }
  }

  private static func isWeight(_ value: ConfigValue) -> Bool {
    switch value.content {
    case .number(let digits): ExactNumber(json: digits)?.isInteger ?? false
    case .map, .secret: true
    case .null, .boolean, .string, .sequence: false
    }
  }

  private mutating func requireBooleans(for role: Role, at span: SourceSpan) {
    let results: [Bool] =
      switch role {
      case .operand: []
      case .result: [true, false]
      case .resultIf(let value): [value]
      }
    guard let missing: Bool = results.first(where: { !variants.contains(ExactText(String($0))) })
    else { return }
    report(
      "has no variant '\(missing)', which this condition can return", at: span,
      hint: "choose a variant with 'if', or name the variants \"true\" and \"false\"")
  }

  private mutating func require(variant: String, at span: SourceSpan) {
    guard !variants.contains(ExactText(variant)) else { return }
    report(
      "has no variant '\(variant)', which its rule returns", at: span,
      hint: Spelling.nearest(to: variant, among: names).map { "did you mean '\($0)'?" }
        ?? "add it to 'variants', or return null for the default")
  }

  private mutating func reportSeveral(_ members: [ConfigValue.Member]) {
    let (first, last) = (members[0], members[members.count - 1])
    let isLayered: Bool = first.keySpan.file != last.keySpan.file
    report(
      "has both '\(first.key)' and '\(last.key)' in one rule", at: last.keySpan,
      hint: isLayered
        ? "layers merge maps: add '\(first.key): null' here to remove the lower layer's operator"
        : "a rule has one operator: combine several with 'and', 'or' or 'if'",
      related: [Diagnostic.Related(first.keySpan, "'\(first.key)' is here")])
  }

  private mutating func report(
    _ message: String, at span: SourceSpan, hint: String, related: [Diagnostic.Related] = []
  ) {
    guard problems.count < FlagLimits.problemsPerFlag else { return }
    problems.append(
      FlagProblem(kind: .unevaluable, message: message, span: span, hint: hint, related: related))
  }
}
