import ConfigModel

/// Finds the files for which a rule with only a schema keeps a later rule from saying how they are published.
struct HiddenRules {
  private let rules: PublishingRules
  private let enforcing: PublishingRules

  /// Returns nil if no rule can be hidden.
  init?(of settings: Settings) {
    guard !settings.enforcesSchemas, settings.files.contains(where: \.hasOnlySchema),
      !settings.files.allSatisfy(\.hasOnlySchema)
    else { return nil }
    var strict: Settings = settings
    strict.enforcesSchemas = true
    rules = PublishingRules(settings: settings)
    enforcing = PublishingRules(settings: strict)
  }

  func warnings(about files: some Sequence<SourceTree.File>) -> [Diagnostic] {
    files.compactMap(rules.name).compactMap { rule(for: $0)?.warning }
  }

  /// Returns the rule that is hidden from a file, as an index of `Settings.files`.
  func rule(for name: String) -> (index: Int, warning: Diagnostic)? {
    let settings: Settings = rules.settings
    guard let first: Int = rules.ruleIndex(for: name), settings.files[first].hasOnlySchema,
      let later: Int = enforcing.ruleIndex(for: name),
      let meant: Settings.FileRule = enforcing.rule(for: name),
      let actual: Settings.FileRule = rules.rule(for: name),
      rules.encoding(of: name) != enforcing.encoding(of: name) || actual.reading != meant.reading
        || actual.nulls != meant.nulls
    else { return nil }
    let warning = Diagnostic(
      .schemaPublishes, at: SourceSpan(file: settings.path(ofName: name)),
      meant.isIgnored
        ? "a rule with only a schema publishes this file, which a later rule ignores"
        : "a rule with only a schema keeps a later rule from applying to this file",
      hint:
        "set 'schemas: enforce' to let the later rule decide, or add 'encode' to the first to keep today's keys",
      related: [
        .init(actual.place, "this rule applies"),
        .init(settings.files[later].place, "this one doesn't"),
      ])
    return (later, warning.asMistake())
  }
}
