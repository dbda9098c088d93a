import ConfigModel
import Jsonnet

/// Compiles a tree once, compares it with the live one, and lists the objections. It knows no excuses.
struct ChangeCheck {
  let tree: SourceTree
  let history: CommitHistory
  /// It has no filter. Comparisons count only for the keys that match `compilation.settings.only`.
  let cache: CompileCache
  /// All keys, with the diagnostics that are no objections.
  private(set) var compilation: Compilation
  /// Nil if nothing is live, or if that is unknown.
  private(set) var live: CommitHistory.Published?
  /// The objections apart from those of owners, which depend on the authors.
  private(set) var objections: [Objection] = []
  /// The added mistakes that leave the source's keys as they are.
  private(set) var harmless: [Diagnostic] = []
  private(set) var deletions: PruneStage?
  /// Nil if owners are not checked.
  private(set) var owners: OwnerStage?

  private var settings: Settings { compilation.settings }

  /// - Parameter skipped: the rules that need no check.
  init(
    of tree: SourceTree, after history: CommitHistory, skipping skipped: Set<Rule>,
    cache shared: CompileCache
  ) {
    let cache = shared.unfiltered
    let deadline = JsonnetDeadline()
    let early = EarlyPolicies()
    defer { early.wait() }
    self.tree = tree
    self.history = history
    self.cache = cache
    compilation = compileValues(tree, cache, by: deadline) { keys, settings in
      guard !settings.policies.isEmpty else { return }
      early.start(
        PolicyStage(tree, settings, cache: cache, by: deadline), on: keys, of: tree,
        after: try? history.tree(1))
    }
    compilation.settings.only = shared.only
    if let keys = compilation.keySpace {
      let last = checkSettings(
        for: keys, skipping: skipped,
        policies: PolicyStage(tree, settings, cache: cache, by: deadline, after: early))
      findLive(given: last)
      if !skipped.contains(.declassification) { checkSecrets(in: keys) }
      checkMistakes(in: keys, skipping: skipped)
    } else if let keys = compilation.partialKeys, !skipped.contains(.declassification) {
      // An error about a value must not quote one that was a secret until now.
      findLive(given: .nothing)
      checkSecrets(in: keys)
    }
  }

  /// Applies the rules that the settings declare, and returns the commit that it has compared with.
  private mutating func checkSettings(
    for keys: KeySpace, skipping skipped: Set<Rule>, policies: PolicyStage
  )
    -> CommitHistory.Last
  {
    let only = settings.only
    let own = cache.keys(of: keys, matching: only)
    // The previous keys are needed even if no setting asks for them: an empty key space must not
    // delete them all, and a large one may change more than a transaction holds.
    let looksBack =
      settings.looksBack || own.count == 0 || !only.unmatchedEntries(in: own).isEmpty
      || CommitSize.isExceeded(by: own, atMost: compilation.byteCount)
    let last = history.last(before: tree, looksBack: looksBack, cache, by: JsonnetDeadline())
    compilation.add(
      [history.renaming(tree, to: settings), history.losingSettings(tree, after: last)].compactMap(
        \.self)
        + settings.freezes.flatMap { $0.errors(given: keys) })
    if case .unknown(let reason) = last {
      compilation.add([
        Diagnostic(
          .historyUnknown, at: SourceSpan(file: Settings.fileName),
          "can't check policies, owners and prune limits, because the previous state is unknown: \(reason)",
          hint: "if this is a shallow clone, fetch the earlier commits with 'git fetch --deepen 50'"
        )
      ])
      return last
    }
    if case .known(let published) = last { live = published }
    if let live, history.baseline != .empty {
      let stage = PruneStage(
        from: live.restricted(to: only, cache: cache), to: own, under: settings)
      objections += stage.objections
      deletions = stage
    }
    let found = policies.findings(keys, previous: live?.keySpace ?? .empty, for: only)
    objections += found.filter(\.isPolicyError).map { Objection(.policy, $0) }
    compilation.add(found.filter { !$0.isPolicyError })
    if looksBack {
      compilation.add(
        CommitSize.findings(
          own, of: tree, after: last.restricted(to: only, cache: cache), history, cache))
    }
    guard let author = history.author else { return last }
    owners = OwnerStage(settings, tree, keys: keys, by: author, after: live, cache: cache)
    if let live, live.settings.hasOwners, !skipped.isSuperset(of: [.restorableRule, .otherRule]) {
      let changes = RuleChanges(
        from: (live.tree, live.settings), to: (tree, compilation.settings), cache: cache)
      owners?.ruleChanges = changes
    }
    return last
  }

  /// Some checks need the live commit whatever the settings are. A shallow clone may lack it, but the reconciler never does.
  private mutating func findLive(given last: CommitHistory.Last) {
    guard case .nothing = last, history.baseline != .empty,
      case .known(let published) = history.last(
        before: tree, looksBack: true, cache, by: JsonnetDeadline())
    else { return }
    live = published
  }

  private mutating func checkSecrets(in keys: KeySpace) {
    guard let live else { return }
    let found = history.declassifications(in: keys, of: tree, after: live, cache)
    objections += found.filter { $0.severity == .error }.map { Objection(.declassification, $0) }
    compilation.add(found.filter { $0.severity != .error })
  }

  private mutating func checkMistakes(in keys: KeySpace, skipping skipped: Set<Rule>) {
    guard let live, history.baseline != .empty else { return }
    let added = AddedMistakes(
      from: live, to: CommitHistory.Published(compilation, keySpace: keys, tree: tree),
      for: settings.only, cache: cache)
    compilation.add(InconsistentSecrets(in: keys, under: settings).warnings(about: added.changes))
    guard !Rule.mistakes.isSubset(of: skipped) else { return }
    let found = added.find()
    objections += found.harmful.map { Objection(Rule(brokenBy: $0), $0) }
    harmless = found.harmless
  }
}
