import ConfigModel
import Jsonnet

/// Runs the repository's policies on the keys that a commit would publish.
///
/// A policy is a Jsonnet function of the new and the previous key space. It returns a list of
/// findings.
struct PolicyStage: Sendable {
  private let tree: SourceTree
  private let settings: Settings
  private(set) var diagnostics: [Diagnostic] = []
  /// The policies that declare their keys, each with the files that it has imported.
  private(set) var declarations: [(policy: String, keys: DeclaredKeys, imports: [ConfigPath])] = []

  private let cache: CompileCache
  private let deadline: JsonnetDeadline
  private let early: EarlyPolicies?

  init(
    _ tree: SourceTree, _ settings: Settings, cache: CompileCache, by deadline: JsonnetDeadline,
    after early: EarlyPolicies? = nil
  ) {
    self.early = early
    self.cache = cache
    self.deadline = deadline
    self.tree = tree
    self.settings = settings
  }

  /// True if every policy declares its keys.
  var readsOnlyDeclaredKeys: Bool {
    var stage: PolicyStage = self
    let sources = JsonnetSources(tree)
    return stage.policies().allSatisfy { !Self.declaration(in: $0, sources).isAll }
  }

  private static func declaration(in file: SourceTree.File, _ sources: JsonnetSources)
    -> DeclaredKeys
  {
    // The evaluation reports a file that can't be read.
    var unread: [Diagnostic] = []
    return DeclaredKeys(in: SourceText(file: file.path, bytes: sources.read(file, &unread) ?? []))
  }

  /// Returns the diagnostics of all policies; see `check`.
  func findings(_ config: KeySpace, previous: KeySpace) -> [Diagnostic] {
    if let known: [Diagnostic] = early?.diagnostics(of: config, after: previous) { return known }
    var stage: PolicyStage = self
    stage.check(config, previous: previous)
    return stage.diagnostics
  }

  /// Adds the findings of all policies.
  ///
  /// - Parameter previous: the keys of the last published commit; empty if there is none.
  /// - Complexity: for each policy whose inputs have changed, O(*n*) in the bytes of the keys that it gets, and
  ///   its own cost.
  mutating func check(_ config: KeySpace, previous: KeySpace) {
    let sources = JsonnetSources(tree, library: PolicyLibrary())
    for file in policies() {
      let declared: DeclaredKeys = Self.declaration(in: file, sources)
      guard declared.errors.isEmpty else {
        diagnostics += declared.errors
        continue
      }
      let path = ConfigPath(escaped: file.path)
      let key: JsonnetStage.Key? = file.objectID.map {
        JsonnetStage.Key(path: path, objectID: $0, namespace: .bareRoot, source: settings.name)
      }
      var earlier: [PolicyEvaluation] = key.flatMap { cache.policies.find(path, of: $0) } ?? []
      let arguments = PolicyArguments(
        config: config, previous: previous, declared: declared, after: earlier.last?.arguments)
      diagnostics += declared.warnings(given: arguments.config)
      var memory: JsonnetStage.Memory? = earlier.lastIndex {
        arguments.hasValues(of: $0.arguments) && sources.isCurrent($0.memory)
      }.map { earlier.remove(at: $0).memory }
      var imports: [ConfigPath] = memory?.imports.values.compactMap(\.self) ?? []
      if let memory {
        read(memory.value, of: file.path, config)
      } else {
        (memory, imports) = evaluate(file.path, with: arguments, sources: sources, config: config)
      }
      if !declared.isAll {
        declarations.append((file.path, declared, Set(imports).subtracting([path]).sorted()))
      }
      guard let key, let memory else { continue }
      cache.policies.insert(
        earlier.suffix(PolicyEvaluation.keptPerPolicy - 1)
          + [PolicyEvaluation(arguments: arguments, memory: memory)], for: path, of: key)
    }
  }

  /// Adds the findings of one policy. Returns its result if that can be reused, and the files that it has imported.
  private mutating func evaluate(
    _ file: String, with arguments: PolicyArguments, sources: JsonnetSources, config: KeySpace
  ) -> (memory: JsonnetStage.Memory?, imports: [ConfigPath]) {
    let call: (program: [UInt8], sources: [String: [UInt8]]) = arguments.call(of: file)
    sources.extra = call.sources
    var program = JsonnetProgram(
      name: PolicyInput.program, source: call.program,
      variables: [("namespace", ""), ("file", file), ("source", settings.name)])
    program.host = sources.library?.host
    guard let result = JsonnetEvaluator.evaluate([program], by: deadline, load: sources.load).first
    else { return (nil, []) }
    switch result.value {
    case .failure(let failure):
      let report = JsonnetReport(sources: sources, imports: result.imports)
      var diagnostic = report.diagnostic(of: failure, in: file)
      if failure.kind != .limit, failure.kind != .unavailable { diagnostic.code = .policyInvalid }
      if let known = PolicyInput.meaning(of: failure) { diagnostic.message = known }
      if let value: String = sources.library?.takeUnreadableValue() {
        diagnostic.related += arguments.places(ofValue: value)
      }
      diagnostics.append(sources.unread ?? diagnostic)
      return (nil, [])
    case .success(let json):
      let output: JsonnetValue = JsonnetOutput.read(json, file: file)
      read(output, of: file, config)
      return (
        sources.memory(of: output, importing: result.imports),
        result.imports.compactMap(sources.path)
      )
    }
  }

  /// Returns the files that match a pattern of the settings, without duplicates.
  private mutating func policies() -> [SourceTree.File] {
    guard !settings.policies.isEmpty else { return [] }
    var found: [ConfigPath: SourceTree.File] = [:]
    for policy in settings.policies {
      let files = tree.policies(matching: policy.pattern)
      for file in files { found[ConfigPath(escaped: file.path)] = file }
      guard files.isEmpty else { continue }
      diagnostics.append(
        Diagnostic(
          .configInvalid, at: policy.span,
          "no policy file matches '\(policy.pattern.pattern)'",
          hint: "patterns are relative to configsync.yaml; a policy is a '.jsonnet' file"))
    }
    return found.sorted { $0.key < $1.key }.map(\.value)
  }

  // MARK: - Answers

  private mutating func read(_ output: JsonnetValue, of file: String, _ config: KeySpace) {
    guard case .sequence(let findings)? = output.value?.content else {
      return invalid(
        file,
        "a policy must return a list of violations, but this one returned \(found(output.value))")
    }
    for finding in findings.prefix(CompilerLimits.policyFindings) {
      read(finding, of: file, config)
    }
    let rest = findings.dropFirst(CompilerLimits.policyFindings)
    if !rest.isEmpty {
      let isHarmless = rest.allSatisfy { $0["severity"]?.content == .string("warning") }
      invalid(
        file,
        "the policy reported \(findings.count) violations; only the first "
          + "\(CompilerLimits.policyFindings) are shown",
        isHarmless ? .warning : .error)
    }
  }

  private func found(_ value: ConfigValue?) -> String {
    switch value?.content {
    case .map: "a map"
    case .string, .secret: "a string"
    case .number: "a number"
    case .boolean: "a boolean"
    case .null: "null"
    case .sequence, nil: "an unreadable value"
    }
  }

  private mutating func invalid(
    _ file: String, _ message: String, _ severity: Diagnostic.Severity = .error
  ) {
    diagnostics.append(
      Diagnostic(
        .policyInvalid, severity, at: SourceSpan(file: file), message,
        hint: "for example [{key: '/a/b', message: 'too large', severity: 'error'}]"))
  }

  private mutating func read(_ finding: ConfigValue, of file: String, _ config: KeySpace) {
    guard case .map(let members) = finding.content else {
      return invalid(file, "a violation must be a map with 'key' and 'message'")
    }
    if let other = members.first(where: { !["key", "message", "severity"].contains($0.key) }) {
      return invalid(
        file,
        "unknown field '\(other.key)' in a violation; the valid fields are key, message and "
          + "severity")
    }
    guard case .string(let key)? = finding["key"]?.content,
      case .string(let message)? = finding["message"]?.content, !message.isEmpty
    else { return invalid(file, "a violation requires the string fields 'key' and 'message'") }
    var severity = Diagnostic.Severity.error
    switch finding["severity"]?.content {
    case nil, .string("error"): break
    case .string("warning"): severity = .warning
    default: return invalid(file, "severity must be 'error' or 'warning'")
    }
    let path = ConfigPath(key: key)
    let place = config[path]?.origin ?? PolicyStage.firstPlace(below: path, in: config)
    diagnostics.append(
      Diagnostic(
        .policyViolation, severity, at: place ?? SourceSpan(file: file), key: path, message,
        related: place == nil ? [] : [.init(SourceSpan(file: file), "the policy is defined here")]))
  }

  /// Returns the place that defines the first key of a folder; nil if the folder is empty.
  private static func firstPlace(below path: ConfigPath, in config: KeySpace) -> SourceSpan? {
    // In byte order the keys of a folder are adjacent.
    guard let first = config.items.first(from: path.appending("")), first.key.isInside(path) else {
      return nil
    }
    return first.value.origin
  }
}
