import Compiler
import HostSystem
import RecordModel

/// Reads and validates the commits that wait on a branch. It writes nothing.
final class BacklogReader {
  /// The state after the valid commits so far, which the next one is validated against.
  struct Chain {
    var base: CommitID?
    var state: PublishedState
    var judge: CommitJudge
    /// True until a valid commit is added.
    var isAtStart: Bool = true
    /// The doubt about a commit since `base`, as long as that is neither refused nor valid.
    var undecided: ReviewDoubt?
    var rollbacks: [LiveRollback] = []
    /// The live rollbacks that `base` lacks.
    var missing: [LiveRollback] = []
    /// The staged keys that differ from the live ones, by prefix.
    var differences: [ConfigPath: Set<MarkSubject>] = [:]
  }

  var inputs: RunInputs
  var reviews: ReviewProgress
  let cache: BacklogCache
  /// Nil without a store. Its checks are then skipped.
  let validator: StoreValidator?
  /// In a prediction: the refusals that the real reconciler has recorded.
  let recorded: RecordedRefusals
  /// Without a store: the prefixes that are assumed to have consumers; nil for all.
  var presumedFollowers: Set<String>?
  /// The time spent on validation.
  var compileTime: Duration = .zero
  /// The task that compiles the next commit of a replay, while the current one is written.
  var lookahead: Task<Void, Never>?

  init(_ inputs: RunInputs, cache: BacklogCache, validator: StoreValidator?) {
    self.inputs = inputs
    reviews = ReviewProgress(start: inputs.clock.uptime())
    self.cache = cache
    self.validator = validator
    recorded = RecordedRefusals(inputs.options.storedFacts?.refusals ?? [:])
  }

  deinit { lookahead?.cancel() }

  /// Returns the settings that govern the next commit: those of the live one.
  ///
  /// - Parameter next: nil if no commit waits. Unreadable settings then do no harm, and yield nil.
  func rules(after files: LiveFiles?, for next: CommitID?) async throws -> Settings? {
    cache.enter(files)
    if let known = cache.rules, known.next == next { return known.settings }
    var settings: Settings?
    if let next {
      settings = try await CommitJudge(inputs: inputs, live: LiveHistory(assumingAncestorsOf: nil))
        .ruling(
          on: inputs.source.facts(of: next), after: files?.commit)
    } else {
      guard let head: CommitID = files?.commit, (try? await inputs.source.hasFetched(head)) == true,
        let tree: SourceTree = try? await inputs.source.tree(of: head)
      else { return nil }
      settings = inputs.files.settings(in: tree)
    }
    cache.rules = (next, settings)
    return settings
  }

  /// - Parameters:
  ///   - waiting: the commits after the live one, oldest first.
  ///   - rollout: the rollout that runs or has passed.
  func read(
    _ waiting: ArraySlice<CommitID>, after baseline: Baseline, history: LiveHistory,
    during rollout: RolloutRecord? = nil
  ) async throws -> Backlog {
    var backlog = Backlog(baseline: baseline)
    backlog.rollout.record = rollout
    guard baseline.mode != .suspended, baseline.restoring == nil else { return backlog }
    cache.enter(baseline.files)
    if baseline.staging == nil {
      cache.states = cache.states.filter { $0.key.commit == baseline.files?.commit }
    }
    // In a replay, no later commit can affect the next one.
    let isReplay: Bool =
      baseline.files == nil
      || baseline.replayCount == waiting.count && baseline.staging == nil
        && baseline.files?.isAhead == false
    if !isReplay, let files: LiveFiles = baseline.files {
      backlog.commits = try await findRollbacks(among: waiting, on: files, baseline, history)
    }
    let next = isReplay ? waiting.prefix(1) : waiting
    var awaited: CommitID?
    if baseline.freeze == nil, !baseline.hasOutage {
      backlog.staging = baseline.staging.map {
        Staging(settings: $0, foreign: validator?.store.actual.ownership.foreign ?? [])
      }
      awaited = firstAwaited(among: next, in: backlog)
      backlog.isComplete = awaited == nil
      let answered = awaited == nil ? waiting : waiting.prefix { $0 != awaited }
      if !answered.isEmpty {
        try await examine(
          answered, into: &backlog, history: history,
          limit: isReplay ? nil : BacklogLimits.lookahead)
        backlog.stored = storedValues(in: backlog)
      }
    }
    addReviews(to: &backlog, before: next, among: waiting, awaiting: awaited)
    return backlog
  }

  /// Returns the state of some files; nil if the source lacks them, or if they don't compile.
  ///
  /// - Throws: `ReconcileError.uncompiled` if a failure of this machine leaves that undecided.
  func state(of files: LiveFiles) async throws -> PublishedState? {
    if let known: PublishedState? = cache.states[files] { return known }
    guard try await inputs.source.holds(files.commit) else { return nil }
    let compilation: Compilation = try await inputs.files.compile(
      inputs.source.tree(of: files.commit))
    let keys: KeySpace? =
      files.isAhead ? try await inputs.files.keys(of: files) : compilation.keySpace
    let state: PublishedState? = keys.map { PublishedState($0, compilation.settings) }
    cache.states.updateValue(state, forKey: files)
    return state
  }

  /// Returns a commit with its `mergedAuthor`.
  func facts(of commit: CommitID, after head: CommitID?) async throws -> CommitFacts {
    if let known: CommitFacts = cache.facts[commit] { return known }
    let facts: CommitFacts = try await MergeAuthors(source: inputs.source, cache: inputs.cache)
      .naming(inputs.source.facts(of: commit), after: head)
    if cache.facts.count < BacklogLimits.examinations { cache.facts[commit] = facts }
    return facts
  }

  /// Validates the commits in order.
  ///
  /// - Parameter limit: the number of valid commits with changes after which it stops; nil to stop after any valid one.
  private func examine(
    _ waiting: ArraySlice<CommitID>, into backlog: inout Backlog, history: LiveHistory, limit: Int?
  ) async throws {
    let baseline: Baseline = backlog.baseline
    var chain: Chain = try await start(from: baseline, history: history)
    backlog.live = chain.state
    var used: Set<BacklogCache.Key> = []
    var left: Int = limit ?? 1
    var validCount: Int = 0
    for (index, id) in waiting.enumerated() {
      try Task.checkCancellation()
      Watchdog.noteProgress()
      used.insert(BacklogCache.Key(commit: id, base: chain.base))
      // The commits that have to share the next revision are not limited.
      let mayStop: Bool = chain.missing.isEmpty && index >= baseline.catchUpCount
      do {
        try await examine(id, at: index, after: &chain, in: &backlog, history: history)
      } catch  where mayStop && validCount >= max(1, backlog.rollout.record?.commits.count ?? 0) {
        // A commit that can't be validated must not hold up earlier ones. It fails the run when it is first.
        try Task.checkCancellation()
        if case .stale? = error as? ReconcileError { throw error }
        backlog.isComplete = false
        return
      }
      guard let revision: PendingRevision = backlog.commits[index].revision else { continue }
      validCount += 1
      if limit == nil || mayStop && !revision.changes.isEmpty { left -= 1 }
      if left == 0, let next: CommitID = waiting.dropFirst(index + 1).first {
        if baseline.rejections[next] == nil { compileAhead(next) }
        backlog.isComplete = false
        return
      }
    }
    if backlog.isComplete { cache.keepResults { key, _ in used.contains(key) } }
  }

  private func start(from baseline: Baseline, history: LiveHistory) async throws -> Chain {
    var chain = Chain(
      base: baseline.files?.commit, state: PublishedState(.empty, Settings()),
      judge: CommitJudge(inputs: inputs, live: history))
    guard let files: LiveFiles = baseline.files else { return chain }
    let store: SourceStore? = validator?.store
    let live: PublishedState? = store?.directoryMismatch == nil ? try await state(of: files) : nil
    chain.state = live ?? store.map { PublishedState(guessedFrom: $0.actual) } ?? chain.state
    chain.rollbacks = try await liveRollbacks(of: files, giving: chain.state)
    chain.missing = chain.rollbacks
    return chain
  }

  /// An operator may have overridden a bad value, which a commit before its revert would bring back.
  private func storedValues(in backlog: Backlog) -> KeySpace {
    guard let actual: ActualState = validator?.store.actual else { return backlog.live.keys }
    var overrides: [ConfigPath: KeySpace.Item?] = [:]
    for case .key(let path) in backlog.commits.compactMap(\.revision).dropFirst().flatMap(\.changes)
    {
      guard var item: KeySpace.Item = backlog.live.keys[path], item.secret == nil,
        !actual.locked.contains(path),
        case let stored = actual.items[path], stored?.holds(item.value) != true
      else { continue }
      item.value = stored?.plaintext?.exposed ?? []
      overrides.updateValue(stored == nil ? nil : item, forKey: path)
    }
    return KeySpace(items: backlog.live.keys.items.applying(overrides.sorted { $0.key < $1.key }))
  }

  private func compileAhead(_ commit: CommitID) {
    guard inputs.options.compilesAhead else { return }
    lookahead = Task { [inputs] in
      // Only the cache keeps the result. Any error comes up again when the commit is validated.
      guard let tree: SourceTree = try? await inputs.source.tree(of: commit), !Task.isCancelled
      else { return }
      _ = compileValues(tree, cache: inputs.cache)
    }
  }
}
