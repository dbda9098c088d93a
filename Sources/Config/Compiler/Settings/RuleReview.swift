import ConfigModel

/// Warnings about rules under `files` that have no effect, or more than their author may expect.
struct RuleReview {
  private(set) var warnings: [Diagnostic] = []
  private let settings: Settings
  private let rules: PublishingRules
  /// The indices of the rules that have had no effect so far, and of those among them that have matched a file.
  private var unused: Set<Int>
  private var overruled: Set<Int> = []

  /// - Complexity: O(*n* × *m*) in files and rules.
  init(of tree: SourceTree, settings: Settings, plan: CompositionPlan) {
    self.settings = settings
    rules = PublishingRules(settings: settings)
    unused = Set(settings.files.indices)
    let hidden = HiddenRules(of: settings)
    let directories = LayerDirectories(settings.layers)
    for file in tree.files {
      guard let name: String = rules.name(of: file) else {
        let name = String(file.path.trimmingPrefix(settings.path(ofName: "")))
        unused = unused.filter {
          !(settings.files[$0].isIgnored && settings.files[$0].match.matches(name))
        }
        continue
      }
      noteRules(of: name)
      noteRules(inheriting: name, among: directories)
      if let (rule, warning) = hidden?.rule(for: name) {
        unused.remove(rule)
        warnings.append(warning)
      }
      checkChartSchema(beside: name, in: tree, plan: plan)
    }
    // Above a rule that publishes everything, a rule for an extension provides for later files.
    let publishesAll: Bool = settings.files.contains { $0.match.pattern == "**/*" && !$0.isIgnored }
    for index in unused.sorted() {
      let rule: Settings.FileRule = settings.files[index]
      let isUsed: Bool =
        rule.schema == nil
        ? publishesAll && rule.match.pattern.hasPrefix("**/*.")
        : plan.documents.contains { rule.match.matches($0.rulePath) }
      if !isUsed {
        warnings.append(
          overruled.contains(index)
            ? warning(ofOverruled: rule) : warning(ofUnmatched: rule.match, at: rule.place))
      }
    }
    checkSealingRules(in: tree)
  }

  /// Warns of each `sealTo` that applies to no file: after a typo, secrets would be sealed to other keys.
  private mutating func checkSealingRules(in tree: SourceTree) {
    guard !settings.sealingRules.isEmpty else { return }
    let matches: [[Int]] = tree.files.map { settings.sealingRuleIndices(matching: $0.path) }
    let applied = Set(matches.compactMap(\.first))
    let matched = Set(matches.joined())
    for (index, rule) in settings.sealingRules.enumerated() where !applied.contains(index) {
      if matched.contains(index) {
        warnings.append(
          Diagnostic(
            .configUnused, .warning, at: rule.place,
            "'sealTo' has no effect for '\(rule.match.pattern)'",
            hint: "an earlier rule with 'sealTo' matches each of its files; move this one up"))
      } else if !settings.files.contains(where: { $0.place == rule.place }) {
        warnings.append(warning(ofUnmatched: rule.match, at: rule.place))
      }
    }
  }

  private mutating func noteRules(of name: String) {
    for index in unused where settings.files[index].match.matches(name) {
      let rule: Settings.FileRule = settings.files[index]
      let isChecked: Bool = rule.schema != nil && (rules.encoding(of: name) ?? .raw) != .raw
      if isChecked || rule.isIgnored && rules.encoding(of: name) == nil || rule.ignoresTheRest
        || rules.ruleIndex(for: name) == index
      {
        unused.remove(index)
      } else {
        overruled.insert(index)
      }
    }
  }

  /// A rule's schema also applies to a layer's file under the name of each namespace that inherits it.
  private mutating func noteRules(inheriting name: String, among directories: LayerDirectories) {
    guard !unused.isEmpty, let layer: String = directories.directory(of: name),
      (rules.encoding(of: name) ?? .raw) != .raw
    else { return }
    let inner = String(decoding: name.utf8.dropFirst(layer.utf8.count), as: UTF8.self)
    for namespace in settings.layers where namespace.directories.contains(layer) {
      unused = unused.filter {
        settings.files[$0].schema == nil
          || !settings.files[$0].match.matches(namespace.namespace + inner)
      }
    }
  }

  /// Warns if Helm would validate a chart's values with a schema that no rule names.
  private mutating func checkChartSchema(
    beside name: String, in tree: SourceTree, plan: CompositionPlan
  ) {
    guard plan.users[ExactText(name)] != nil,
      ConfigPath(escaped: name).lastSegment == "values.yaml",
      settings.composition(of: name)?.convention == .helm,
      case let schema = ConfigPath.stem(of: name) + ".schema.json",
      case let path = settings.path(ofName: schema),
      tree.file(at: path) != nil, !rules.isNamed(path),
      rules.rule(for: schema).map({ $0.isIgnored && !$0.ignoresTheRest }) != true
    else { return }
    warnings.append(
      Diagnostic(
        .schemaUnchecked, .warning, at: SourceSpan(file: path), "the chart's schema is not applied",
        hint:
          "add {match: \(Quoting.double(name)), schema: \(Quoting.double(path))} under 'files', or ignore the schema by name"
      ))
  }

  private func warning(ofOverruled rule: Settings.FileRule) -> Diagnostic {
    Diagnostic(
      .configUnused, .warning, at: rule.place, "the rule for '\(rule.match.pattern)' has no effect",
      hint: rule.schema == nil
        ? "an earlier rule matches each of its files; move this one up"
        : "its files are raw or not published, so they can't be validated")
  }

  private func warning(ofUnmatched match: Glob, at place: SourceSpan) -> Diagnostic {
    let pattern: String = match.pattern
    let root: String = settings.root
    let hint: String =
      if ConfigPath.segments(of: pattern).contains(where: { $0.hasPrefix(".") }) {
        "files and directories whose names start with a dot are published only as layers of 'compose'"
      } else if root.isEmpty {
        "'*' does not match a slash: use '**/*.yaml' to match files in every directory"
      } else if pattern.hasPrefix(root + "/") {
        "paths are relative to the root, '\(root)': write '\(pattern.dropFirst(root.count + 1))'"
      } else {
        "paths are relative to the root, '\(root)'"
      }
    return Diagnostic(
      .configUnused, .warning, at: place, "no file matches '\(pattern)'", hint: hint)
  }
}
