import ConfigModel

extension SchemaEvaluator {
  mutating func combine(
    _ check: SchemaCheck, _ value: ConfigValue, _ evaluated: inout Evaluated
  ) -> Bool {
    switch check.rule {
    case .all(let nodes):
      var isValid = true
      for node in nodes where !self.check(node, value, &evaluated) {
        isValid = false
        if wanted == .first { return false }
      }
      return isValid
    case .any(let nodes): return checkAny(check, nodes, value, &evaluated)
    case .one(let nodes): return checkOne(check, nodes, value, &evaluated)
    case .not(let node):
      var inner = Evaluated()
      guard match(node, value, &inner) == .yes, !isExhausted else { return !isExhausted }
      return fail(
        .mismatch, at: value.span, check,
        "\(value.shown()) matches a schema that it must not match",
        hint: "see 'not' in the schema")
    case .condition(let test, let then, let otherwise):
      var inner = Evaluated()
      let match = match(test, value, &inner)
      let holds = match != .no
      if holds { evaluated.merge(inner) }
      if match == .perhaps {
        let branches = [then, otherwise].map { $0.map { isValid($0, value, &evaluated) } ?? true }
        if branches.contains(true) { return true }
      }
      guard !isExhausted, let next = holds ? then : otherwise else { return !isExhausted }
      return self.check(next, value, &evaluated)
    default: return true
    }
  }

  private mutating func checkAny(
    _ check: SchemaCheck, _ nodes: [Int], _ value: ConfigValue, _ evaluated: inout Evaluated
  ) -> Bool {
    var isAny = false
    for node in nodes {
      guard isValid(node, value, &evaluated) else { continue }
      isAny = true
      // Each valid alternative adds to `evaluated`. If that is tracked, all of them must run.
      if !program.tracksEvaluated { return true }
    }
    return isAny || explain(check, nodes, value)
  }

  private mutating func checkOne(
    _ check: SchemaCheck, _ nodes: [Int], _ value: ConfigValue, _ evaluated: inout Evaluated
  ) -> Bool {
    var matching: [Int] = []
    var isAny = false
    for (index, node) in nodes.enumerated() where matching.count < 2 {
      let match = match(node, value, &evaluated)
      if match == .yes { matching.append(index) }
      if match != .no { isAny = true }
    }
    if isAny, matching.count < 2 { return true }
    guard let first = matching.first, let second = matching.last else {
      return explain(check, nodes, value)
    }
    return fail(
      .mismatch, at: value.span, check,
      "\(value.shown()) matches two alternatives, but must match exactly one",
      hint: "it matches alternatives \(first + 1) and \(second + 1) of 'oneOf'")
  }

  /// Reports why no alternative holds. If only one alternative can have been meant, its findings
  /// are reported.
  private mutating func explain(
    _ check: SchemaCheck, _ nodes: [Int], _ value: ConfigValue
  ) -> Bool {
    guard wanted == .all, !isExhausted else { return false }
    let found = nodes.map { findings(of: $0, value) }
    let meant = found.filter { !isForAnother($0) }
    if meant.count == 1 || nodes.count == 1 {
      findings += (meant.first ?? found[0]).prefix(SchemaProgram.findings - findings.count)
      return false
    }
    let reasons = found.compactMap(\.first?.message)
    var seen: Set<String> = []
    let distinct = reasons.filter { seen.insert($0).inserted }
    return fail(
      .mismatch, at: value.span, check, "\(value.shown()) matches none of the alternatives",
      hint: SchemaEvaluator.join(distinct))
  }

  private static func join(_ reasons: [String]) -> String {
    let shown = reasons.prefix(3).joined(separator: "; or ")
    return reasons.count > 3 ? shown + "; …" : shown
  }

  /// Returns whether the findings show that another alternative was meant: the value has the wrong
  /// type, or a direct key such as `kind` has a value that `const` or `enum` excludes.
  private func isForAnother(_ findings: [SchemaFinding]) -> Bool {
    findings.contains { finding in
      switch finding.kind {
      case .type: finding.path.count == level
      case .value: finding.path.count <= level + 1
      case .mismatch: finding.path.count == level
      default: false
      }
    }
  }
}
