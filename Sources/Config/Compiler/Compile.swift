public import ConfigModel
import Jsonnet

/// The result of compiling a tree.
public struct Compilation: Sendable {
  public var settings: Settings
  /// The published keys; nil if there is an error.
  public var keySpace: KeySpace?
  /// The findings, sorted by place.
  public var diagnostics: [Diagnostic]
  /// The number of files to publish, including those with errors.
  public var fileCount: Int
  /// The checks that the reconciler has to complete, once it has opened the secrets.
  public var deferredChecks: [DeferredCheck] = []
  public var extent = Extent.whole
  /// The search that decides whether the commit is an exempt rollback; nil if that would change nothing.
  public var rollbackSearch: RollbackSearch?
  /// The changes of services' bindings that the commit's author may make if they are a rollback.
  package var bindingRollback: [AccessDifference] = []
  /// The reviews without which the reconciler refuses the commit. `diagnostics` has a note about them.
  package var reviewNeeds: [ReviewNeed] = []
  /// True if the mistakes in the secrets that the commit adds refuse it. Only the reconciler can find those.
  var refusesMistakes: Bool = false
  /// An upper bound of the size of all keys and values; nil if they must be counted.
  var byteCount: Int?
  /// The keys that could be determined despite errors. They must never be published.
  package var partialKeys: KeySpace?
  /// The keys and folders that files with syntax errors define.
  package var unknownPrefixes: [ConfigPath] = []
  /// The keys of `partialKeys` whose values may be placeholders, because of a conflict or a reference.
  var undeterminedKeys: Set<ConfigPath> = []
  /// True if an error concerns the whole tree, so that `partialKeys` may lack any key.
  var mayLackKeys: Bool = false

  /// Keeps the diagnostics sorted. A large repository has many notes, and most commits add none.
  package mutating func add(_ found: [Diagnostic]) {
    if !found.isEmpty { diagnostics = (diagnostics + found).sortedByPlace() }
  }

  package func isUnknown(_ key: ConfigPath) -> Bool { unknownPrefixes.contains { $0.covers(key) } }

  /// Returns true if errors leave open whether a key exists, or which value it has.
  package func hides(_ key: ConfigPath) -> Bool {
    guard keySpace == nil else { return false }
    guard let partialKeys else { return true }
    return isUnknown(key) || undeterminedKeys.contains(key)
      || mayLackKeys && partialKeys[key] == nil
  }

  /// The files whose errors may hide their keys.
  package var unreadFiles: [String] {
    guard keySpace == nil, partialKeys == nil || !unknownPrefixes.isEmpty else { return [] }
    return diagnostics.filter { $0.severity == .error }.map(\.span.file)
  }

  /// The keys whose values are certain. An unparsed layer may override what its keys would inherit.
  package var knownKeys: KeySpace? {
    guard let partialKeys, !unknownPrefixes.isEmpty else { return keySpace ?? partialKeys }
    let unknown: [ConfigPath] = partialKeys.items.map(\.key).filter(isUnknown)
    return KeySpace(items: partialKeys.items.applying(unknown.map { (key: $0, value: nil) }))
  }

  /// The part of the tree that was compiled.
  public enum Extent: Hashable, Sendable {
    /// The compiler looked at every file. It did not parse again what the cache knows.
    case whole
    /// The compiler started from the result for an earlier tree and compiled only this many units:
    /// the changed ones and those that depend on them. A unit is a file, or a document with its
    /// layers.
    case units(Int)
  }

  /// The finding that left the tree's validity undecided, such as a file that can't be read; nil if
  /// the result is certain. It is no fault of the tree.
  public var unknown: Diagnostic? {
    diagnostics.first {
      [.fileUnreadable, .jsonnetUnavailable, .historyUnknown].contains($0.code)
    }
  }
}

/// Compiles the files of a commit into its key space. The same files and history give the same
/// result.
///
/// The function reads no clock, environment, network or file outside of the tree. One run reports
/// every finding of every file.
///
/// - Parameter history: the author of the commit and the commits before it, for the checks of
///   owners, deletions and policies.
/// - Complexity: O(*n*) in the bytes of files that `cache` does not know, and O(*n* log *n*) in
///   keys.
public func compile(
  _ tree: SourceTree, after history: CommitHistory = .none, cache: CompileCache = CompileCache()
) -> Compilation {
  var compilation: Compilation = compile(tree, after: history, for: cache.only, cache.unfiltered)
  compilation.limitMistakes()
  return compilation.restricted(to: cache.only, cache: cache.unfiltered)
}

/// Returns all keys. Comparisons with earlier commits count only for those that match `only`.
private func compile(
  _ tree: SourceTree, after history: CommitHistory, for only: KeyFilter, _ cache: CompileCache
) -> Compilation {
  let deadline = JsonnetDeadline()
  let early = EarlyPolicies()
  defer { early.wait() }
  var compilation: Compilation = compileValues(tree, cache, by: deadline) { keys, settings in
    guard !settings.policies.isEmpty else { return }
    early.start(
      PolicyStage(tree, settings, cache: cache, by: deadline), on: keys, of: tree,
      after: try? history.tree(1))
  }
  compilation.settings.only = only
  guard let keySpace = compilation.keySpace else {
    // An error about a value must not quote one that was a secret until now.
    if let keys: KeySpace = compilation.partialKeys {
      let exposed: [Diagnostic] = history.declassifications(
        in: keys, of: tree, after: .nothing, cache)
      compilation.diagnostics =
        (compilation.diagnostics + exposed).sortedByPlace().withoutQuotedSecrets
    }
    compilation.hideUnparsedSecrets(in: tree, after: try? history.tree(1))
    return compilation
  }
  let settings = compilation.settings
  let own: KeySpace = cache.keys(of: keySpace, matching: only)
  // The previous keys are needed even if no setting asks for them: an empty key space must not
  // delete them all, and a large one may change more than a transaction holds.
  let looksBack =
    settings.looksBack || own.count == 0 || !only.unmatchedEntries(in: own).isEmpty
    || CommitSize.isExceeded(by: own, atMost: compilation.byteCount)
  let last = history.last(before: tree, looksBack: looksBack, cache, by: JsonnetDeadline())
  let policies = PolicyStage(tree, settings, cache: cache, by: deadline, after: early)
  switch last {
  case .unknown(let reason):
    compilation.diagnostics.append(
      Diagnostic(
        .historyUnknown, at: SourceSpan(file: Settings.fileName),
        "can't check policies, owners and prune limits, because the previous state is "
          + "unknown: \(reason)",
        hint: "if this is a shallow clone, fetch the earlier commits with 'git fetch --deepen 50'"))
  case .nothing: compilation.check(keySpace, in: tree, after: nil, history, cache, policies)
  case .known(let last):
    compilation.check(keySpace, in: tree, after: last, history, cache, policies)
  }
  if looksBack {
    compilation.add(
      CommitSize.findings(
        own, of: tree, after: last.restricted(to: only, cache: cache), history, cache))
  }
  compilation.compare(tree, with: last, history, cache: cache)
  // Another source's declassification refuses nothing here, but has hidden its value in other diagnostics.
  compilation.diagnostics = compilation.diagnostics.withoutQuotedSecrets.filter {
    $0.code != .secretDeclassified || $0.key.map(only.contains) != false
  }
  if compilation.diagnostics.hasErrors { compilation.keySpace = nil }
  return compilation
}

/// Compiles a tree without the checks that depend on earlier commits: owners, deletions and
/// policies. An error in a feature flag, ciphertext in a value and plaintext in a SOPS file are
/// reported, but leave the key space in the result.
public func compileValues(
  _ tree: SourceTree, cache: CompileCache = CompileCache()
) -> Compilation {
  compileValues(tree, cache.unfiltered, by: JsonnetDeadline())
    .restricted(to: cache.only, cache: cache.unfiltered)
}

/// - Parameter willCheckSchemas: see `TreeCompiler`. It is called only for the first tree of a cache.
func compileValues(
  _ tree: SourceTree, _ cache: CompileCache, by deadline: JsonnetDeadline,
  willCheckSchemas: ((KeySpace, Settings) -> Void)? = nil
) -> Compilation {
  let cache: CompileCache = cache.unfiltered
  defer { cache.flush() }
  let earlier: CompiledState? = cache.state(before: tree)
  if let state: CompiledState = earlier {
    var compiler = IncrementalCompiler(state, tree, cache, by: deadline)
    if let (compilation, next) = compiler.compile() {
      if let next { cache.remember(next) }
      return compilation
    }
  }
  var compiler = TreeCompiler(tree: tree, cache: cache, deadline: deadline)
  if earlier == nil { compiler.willCheckSchemas = willCheckSchemas }
  let compilation = compiler.compile()
  if let state = compiler.state { cache.remember(state) }
  return compilation
}

extension Compilation {
  /// Adds the diagnostics that compare a valid tree with the live one, whatever the settings are.
  fileprivate mutating func compare(
    _ tree: SourceTree, with last: CommitHistory.Last, _ history: CommitHistory, cache: CompileCache
  ) {
    guard let keySpace else { return }
    var live: CommitHistory.Last = last
    if case .nothing = last, !history.isFirst {
      live = history.last(before: tree, looksBack: true, cache, by: JsonnetDeadline())
    }
    let count: Int = diagnostics.count
    diagnostics +=
      [history.renaming(tree, to: settings), history.losingSettings(tree, after: last)]
      .compactMap(\.self) + settings.freezes.flatMap { $0.errors(given: keySpace) }
    // A shallow clone may lack the previous commit. The reconciler always has it.
    if case .known(let published) = live {
      let lost: [Diagnostic] = lostLayers(in: tree, after: published, history, cache: cache)
      diagnostics += history.declassifications(in: keySpace, of: tree, after: live, cache) + lost
      refuseAddedMistakes(in: tree, after: published, history, cache: cache)
    }
    if diagnostics.count != count { diagnostics = diagnostics.sortedByPlace() }
  }

  /// Returns the diagnostics about lost layers, and asks for the search that may exempt a rollback from them.
  private mutating func lostLayers(
    in tree: SourceTree, after live: CommitHistory.Published, _ history: CommitHistory,
    cache: CompileCache
  ) -> [Diagnostic] {
    guard !history.allowsPrune, !history.mayLoseLayers, let whole: KeySpace = keySpace,
      settings.hasLayers
    else { return [] }
    let last: CommitHistory.Published = live.restricted(to: settings.only, cache: cache)
    let keySpace: KeySpace = cache.keys(of: whole, matching: settings.only)
    // A working tree has no message that could give consent.
    let found: [Diagnostic] = LostLayers(
      in: tree, since: last.tree, settings: settings, cache: cache
    )
    .diagnostics(
      from: last.keySpace, to: keySpace, severity: history.authors == nil ? .warning : .error)
    if !found.isEmpty { rollbackSearch = RollbackSearch(from: last, to: keySpace) }
    return found
  }

  /// Adds the findings of owners, limits of deletions, and policies.
  fileprivate mutating func check(
    _ keySpace: KeySpace, in tree: SourceTree, after last: CommitHistory.Published?,
    _ history: CommitHistory, _ cache: CompileCache, _ policies: PolicyStage
  ) {
    let own: KeySpace = cache.keys(of: keySpace, matching: settings.only)
    let live: CommitHistory.Published? = last?.restricted(to: settings.only, cache: cache)
    var search: RollbackSearch? { live.flatMap { RollbackSearch(from: $0, to: own) } }
    var rules: [Diagnostic] =
      PruneStage.findings(own, after: live, history, settings, cache: cache)
      + policies.findings(keySpace, previous: last?.keySpace ?? .empty, for: settings.only)
    if last != nil, rules.contains(where: { $0.code == .pruneProtected }) {
      // A revert deletes only keys that the undone revisions added.
      if history.isConfirmedRevert { rules.removeAll { $0.code == .pruneProtected } }
      rollbackSearch = search
    }
    if last != nil, rules.contains(where: \.mayBeWaivedForRollback) {
      if history.isExemptRollback || history.restoresLiveValues {
        rules = RollbackExemption(of: keySpace, policies: policies).applied(to: rules)
      } else {
        rollbackSearch = search
      }
    }
    // Owners come last, because compiling refused commits must not use up the policies' deadline. A working
    // tree has no author.
    if let authors = history.authors {
      var author = Contributor(authors, of: history.commit)
      author.isMerger = history.isMerge
      var owners = OwnerStage(
        settings, tree, by: author, merging: history.authorship, after: last, cache: cache)
      let onCall: Set<MailAddress> = last?.settings.onCall ?? []
      let isOnCall: Bool =
        history.isProposedOnCall || author.merging(history.authorship.all).isAmong(onCall)
      owners.checkRules(restoresServices: isOnCall && history.restoresBindings)
      if isOnCall, owners.hasObjections {
        bindingRollback = BindingChange.all(from: last?.settings.access, to: settings.access)
          .filter(\.isOfService).map(\.difference)
      }
      if !(isOnCall && history.restoresLiveValues) { owners.check(keySpace) }
      if isOnCall, owners.hasObjections { rollbackSearch = search }
      reviewNeeds = owners.needs
      rules = owners.diagnostics + ReviewNeed.notes(about: owners.needs) + rules
    }
    add(rules)
  }
}
