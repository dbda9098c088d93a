import ConfigModel

/// Evaluator of one value against a compiled schema.
///
/// `check` returns whether the value is valid. Findings are collected only if `wanted` is `all`.
struct SchemaEvaluator {
  enum Wanted { case first, all }

  let program: SchemaProgram
  /// See `SchemaProgram.check(_:textFiles:formats:)`.
  let textFiles: Set<String>
  private let formats: FormatSet
  private(set) var wanted: Wanted
  var findings: [SchemaFinding] = []
  var stepsLeft: Int
  /// The number of keywords so far that need the value of a secret, and the places of the first one.
  var undecided = 0
  var firstUndecided: (value: SourceSpan, keyword: SourceSpan)?
  private var depth = 0
  private(set) var isTooDeep = false
  private var hintsLeft = SchemaEvaluator.hints
  /// Maximum number of searches for a similar word in one check.
  private static let hints = 50
  /// Maximum number of candidates in a search for a similar word.
  static let hintWords = 500
  /// Resources of the schemas that are being evaluated, outermost first. `$dynamicRef` is resolved
  /// with them.
  private var scope: [Int] = []
  /// Steps from the root to the current value.
  private var path: [SchemaFinding.Step] = []
  /// Position of the key of each step in `path`; nil for items.
  private var keys: [SourceSpan?] = []

  init(
    _ program: SchemaProgram, _ wanted: Wanted, steps: Int, textFiles: Set<String>,
    formats: FormatSet
  ) {
    self.formats = formats
    self.textFiles = textFiles
    stepsLeft = steps
    self.program = program
    self.wanted = wanted
  }

  /// True if a limit of steps or depth ended the check.
  var isExhausted: Bool { stepsLeft <= 0 || isTooDeep }

  func result(for value: ConfigValue) -> [SchemaFinding] {
    guard isExhausted else { return findings }
    let message =
      isTooDeep
      ? "schema references are nested more than \(SchemaProgram.depth) levels deep"
      : "validation exceeds the step limit"
    return [
      SchemaFinding(
        kind: .limit, span: value.span, keyword: program.nodes[0].span, path: [],
        message: message,
        hint: "simplify the schema; a value that can't be validated is treated as invalid")
    ]
  }

  // MARK: - One schema

  /// Returns whether the value is valid by the schema at `index`. If it is valid, its evaluated
  /// members and items are added to `evaluated`.
  mutating func check(
    _ index: Int, _ value: ConfigValue, _ evaluated: inout Evaluated
  ) -> Bool {
    stepsLeft -= 1
    guard stepsLeft > 0, depth < SchemaProgram.depth else {
      if stepsLeft > 0 { isTooDeep = true }
      return false
    }
    if program.nodes[index].isNever { return reportNever(program.nodes[index], value) }
    let checks: [SchemaCheck] = program.nodes[index].checks
    if checks.isEmpty { return true }
    depth += 1
    let resource: Int = program.nodes[index].resource
    let entersResource = scope.last != resource
    if entersResource { scope.append(resource) }
    defer {
      depth -= 1
      if entersResource { scope.removeLast() }
    }
    var own = Evaluated()
    var isValid = true
    for check in checks {
      // If another keyword has failed, it is not known which members and items are unevaluated.
      if !isValid, check.isLast { continue }
      if !apply(check, value, &own) {
        isValid = false
        if wanted == .first { return false }
      }
    }
    if isValid, program.tracksEvaluated { evaluated.merge(own) }
    return isValid
  }

  private mutating func apply(
    _ check: SchemaCheck, _ value: ConfigValue, _ evaluated: inout Evaluated
  ) -> Bool {
    switch check.rule {
    case .reference(let node): return self.check(node, value, &evaluated)
    case .dynamicReference(let node, let anchor):
      let resource = scope.first { program.dynamicAnchors[$0]?[anchor] != nil }
      let outermost = resource.flatMap { program.dynamicAnchors[$0]?[anchor] }
      return self.check(outermost ?? node, value, &evaluated)
    case .one(let branches) where isText(value) && value.typedText != nil:
      // A text matches a branch for strings as well as one for numbers.
      return combine(SchemaCheck(keyword: check.keyword, rule: .any(branches)), value, &evaluated)
    case .all, .any, .one, .not, .condition: return combine(check, value, &evaluated)
    case .items, .contains, .uniqueItems, .unevaluatedItems:
      guard case .sequence(let items) = value.content else { return true }
      // Equal items in clear text are an error whatever the secrets are.
      _ = defers(check, value)
      return checkItems(check, value, items, &evaluated)
    case .properties, .propertyNames, .required, .dependentRequired, .dependentSchemas,
      .unevaluatedProperties:
      guard case .map(let members) = value.content else { return true }
      return checkMembers(check, value, members, &evaluated)
    case .format(_, let set) where set > formats: return true
    case .type, .values, .bound, .multiple, .size, .pattern, .format, .content:
      return isText(value)
        ? checkText(check, value) : defers(check, value) || checkScalar(check, value)
    }
  }

  // MARK: - Inner schemas and values

  /// Checks a member or an item of the current value.
  mutating func descend(
    _ node: Int, _ value: ConfigValue, _ step: SchemaFinding.Step, key: SourceSpan? = nil
  ) -> Bool {
    // Only findings need a path.
    guard wanted == .all else {
      var evaluated = Evaluated()
      return check(node, value, &evaluated)
    }
    path.append(step)
    keys.append(key)
    defer {
      path.removeLast()
      keys.removeLast()
    }
    var evaluated = Evaluated()
    return check(node, value, &evaluated)
  }

  /// Returns whether the value is valid, without collecting findings.
  mutating func isValid(
    _ node: Int, _ value: ConfigValue, _ evaluated: inout Evaluated
  ) -> Bool {
    let before = wanted
    wanted = .first
    defer { wanted = before }
    return check(node, value, &evaluated)
  }

  /// Returns the findings of a schema without adding them to `findings`.
  mutating func findings(of node: Int, _ value: ConfigValue) -> [SchemaFinding] {
    let before = findings
    findings = []
    defer { findings = before }
    var evaluated = Evaluated()
    _ = check(node, value, &evaluated)
    return findings
  }

  // MARK: - Findings

  var level: Int { path.count }

  mutating func fail(
    _ kind: SchemaFinding.Kind, at span: SourceSpan, _ check: SchemaCheck,
    _ message: @autoclosure () -> String, hint: @autoclosure () -> String? = nil
  ) -> Bool {
    fail(kind, at: span, keyword: check.keyword, message(), hint: hint())
  }

  /// Adds a finding if findings are wanted, and always returns false.
  mutating func fail(
    _ kind: SchemaFinding.Kind, at span: SourceSpan, keyword: SourceSpan,
    _ message: @autoclosure () -> String, hint: @autoclosure () -> String? = nil,
    inside steps: [SchemaFinding.Step] = []
  ) -> Bool {
    // Building a message is expensive, so it is built only for a finding that is kept.
    guard wanted == .all, findings.count < SchemaProgram.findings else { return false }
    findings.append(
      SchemaFinding(
        kind: kind, span: span, keyword: keyword, path: path + steps, message: message(),
        hint: hint()))
    return false
  }

  /// Returns a similar word that may have been meant. The number of searches is limited by `hints`,
  /// since a search costs more than the check that failed.
  mutating func nearest(to word: String, among words: [String]) -> String? {
    guard wanted == .all, hintsLeft > 0, words.count <= SchemaEvaluator.hintWords else {
      return nil
    }
    hintsLeft -= 1
    return Spelling.nearest(to: word, among: words)
  }

  /// Returns the position at which a missing key is reported: the key that holds the map, or the
  /// start of the map.
  func holder(of value: ConfigValue) -> SourceSpan {
    if let key = keys.last ?? nil { return key }
    return SourceSpan(file: value.span.file, start: value.span.start, end: value.span.start)
  }

  private mutating func reportNever(_ node: SchemaNode, _ value: ConfigValue) -> Bool {
    if case .key(let key)? = path.last, let span = keys.last ?? nil {
      return fail(.unknownKey, at: span, keyword: node.span, "the key '\(key)' is not allowed")
    }
    if case .item? = path.last {
      return fail(.items, at: value.span, keyword: node.span, "no item is allowed here")
    }
    return fail(.mismatch, at: value.span, keyword: node.span, "the schema allows no value here")
  }
}

extension SchemaCheck {
  /// True for keywords that depend on what the other keywords have evaluated.
  fileprivate var isLast: Bool {
    switch rule {
    case .unevaluatedItems, .unevaluatedProperties: true
    default: false
    }
  }
}
