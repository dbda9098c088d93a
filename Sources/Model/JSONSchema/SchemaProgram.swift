public import ConfigModel

/// A compiled schema, which can check any number of values.
public struct SchemaProgram: Sendable {
  /// Maximum number of steps of a check, including those of patterns: `steps`, and `stepsPerByte`
  /// more for each byte of the value.
  public static let steps = 1_000_000
  public static let stepsPerByte = 200
  /// Maximum number of findings of one check. Further ones are dropped.
  public static let findings = 200
  /// Maximum depth of nested schemas in one check, counted from the root value to an inner one. A
  /// deeper check ends with a finding of kind `limit`.
  static let depth = 400

  private(set) var nodes: [SchemaNode]
  let dynamicAnchors: [Int: [[UInt8]: Int]]
  /// True if a schema has `unevaluatedItems` or `unevaluatedProperties`, so that evaluated members
  /// and items must be recorded.
  let tracksEvaluated: Bool
  /// True if the result of a check may depend on its `FormatSet`.
  public let hasExtendedFormats: Bool

  /// Compiles a schema and all schemas that it refers to, and checks them against their
  /// metaschemas.
  ///
  /// - Parameter load: returns the requested document, or nil if there is none. Called once for
  ///   each distinct request.
  /// - Returns: the program and its warnings, or nil and all errors.
  /// - Complexity: O(*n*) in the schemas that are reached.
  public static func compile(
    _ document: SchemaDocument, formats: FormatAssertion = .always,
    undeclared: UndeclaredDraft = .draft2020,
    load: @escaping (SchemaRequest) -> SchemaDocument?
  ) -> (program: SchemaProgram?, problems: [SchemaProblem]) {
    let compiler = SchemaCompiler(load: load, formats: formats, undeclared: undeclared)
    compiler.compile(document)
    var problems = compiler.problems
    for document in compiler.registry.documents where !Metaschemas.contains(document.uri) {
      let dialect = compiler.registry.dialect(ofDocumentAt: document.uri)
      problems += Metaschemas.check(document.root, dialect)
    }
    for (value, dialect) in compiler.strays { problems += Metaschemas.check(value, dialect) }
    var seen: Set<SourceSpan> = []
    // Each position keeps only its first problem. The compiler's problems come first, since they
    // are more precise than those of the metaschema.
    problems = problems.filter { seen.insert($0.span).inserted }
    guard problems.allSatisfy({ $0.kind == .suspicious }) else { return (nil, problems) }
    return (SchemaProgram(compiler), problems)
  }

  init(_ compiler: SchemaCompiler) {
    nodes = compiler.nodes
    dynamicAnchors = compiler.dynamicAnchors
    hasExtendedFormats = nodes.contains { node in
      node.checks.contains { if case .format(_, .extended) = $0.rule { true } else { false } }
    }
    tracksEvaluated = nodes.contains { node in
      node.checks.contains { check in
        switch check.rule {
        case .unevaluatedItems, .unevaluatedProperties: true
        default: false
        }
      }
    }
  }

  /// Returns the program without its rules against unknown names, also within alternatives. More of those may then
  /// match, so `oneOf` becomes `anyOf`.
  package func allowingUnknownNames() -> SchemaProgram {
    var open: SchemaProgram = self
    for index in nodes.indices {
      open.nodes[index].checks = nodes[index].checks.compactMap { check in
        switch check.rule {
        case .propertyNames: return nil
        case .unevaluatedProperties(let node) where nodes[node].isNever: return nil
        case .one(let branches): return SchemaCheck(keyword: check.keyword, rule: .any(branches))
        case .properties(var rules) where rules.additional.map({ nodes[$0].isNever }) == true:
          rules.additional = nil
          return SchemaCheck(keyword: check.keyword, rule: .properties(rules))
        default: return check
        }
      }
    }
    return open
  }

  /// Result of a check.
  public struct Verdict: Sendable {
    /// Violations in the order of the schema. If a limit ended the check, there is one finding of
    /// kind `limit`.
    public var findings: [SchemaFinding]
    /// Number of steps that the check took.
    public var steps: Int
    /// The places of the first keyword that needs the value of a secret; nil if the verdict is certain.
    public var undecided: (value: SourceSpan, keyword: SourceSpan)?
  }

  /// - Parameter textFiles: files whose format has only strings. Those also count as the numbers or booleans
  ///   that they spell.
  public func check(
    _ value: ConfigValue, textFiles: Set<String> = [], formats: FormatSet = .standard
  ) -> Verdict {
    check(
      value, steps: SchemaProgram.steps + SchemaProgram.stepsPerByte * value.weight,
      textFiles: textFiles, formats: formats)
  }

  func check(
    _ value: ConfigValue, steps: Int, textFiles: Set<String> = [], formats: FormatSet = .standard
  ) -> Verdict {
    var evaluator = SchemaEvaluator(
      self, .first, steps: steps, textFiles: textFiles, formats: formats)
    var evaluated = Evaluated()
    if evaluator.check(0, value, &evaluated), !evaluator.isExhausted {
      return Verdict(
        findings: [], steps: steps - evaluator.stepsLeft, undecided: evaluator.firstUndecided)
    }
    guard !evaluator.isExhausted else {
      return Verdict(findings: evaluator.result(for: value), steps: steps)
    }
    // Most values are valid, so findings are collected only in a second pass.
    let used = steps - evaluator.stepsLeft
    evaluator = SchemaEvaluator(self, .all, steps: steps, textFiles: textFiles, formats: formats)
    _ = evaluator.check(0, value, &evaluated)
    return Verdict(
      findings: evaluator.result(for: value), steps: used + steps - evaluator.stepsLeft)
  }
}
