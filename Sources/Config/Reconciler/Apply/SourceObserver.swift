import Compiler
import RecordModel

/// Follows the commits that wait during a run, and gathers all facts for the next decision about them.
final class SourceObserver {
  let reader: BacklogReader
  /// The commits after the live one.
  private(set) var waiting: ArraySlice<CommitID> = []
  /// The error that keeps the next commit from going live.
  var outage: (any Error)?
  /// The freeze that the waiting commits have met, unless an operator has overridden it.
  private(set) var freeze: Freeze?
  /// The override under which the next commit would pass a freeze.
  private(set) var freezeOverride: CommitRecord.Override?
  private var replayEnd: CommitID?
  private let inputs: RunInputs
  private let store: SourceStore
  private let rollouts: RolloutReader
  private let restore: RestoreTracker
  private let search: CatchUpSearch
  /// The first revision of an empty store, unless that replays the history.
  private var start: CatchUp?
  /// The suspension that a rebuilt store gets back after its first revision.
  var lostSuspension: SuspensionRecord?
  private let wasEmpty: Bool
  private var isCatchUpRefused: Bool = false

  init(_ search: CatchUpSearch, rollouts: RolloutReader, restore: RestoreTracker) {
    inputs = search.inputs
    store = search.validator.store
    self.search = search
    self.rollouts = rollouts
    self.restore = restore
    reader = rollouts.reader
    wasEmpty = store.actual.head == nil
  }

  /// True for the first revision of a source, and for the replay of its history. Those are never staged.
  private var isFirstSync: Bool { wasEmpty && (start == nil || store.actual.head == nil) }

  private var records: GateRecords { rollouts.records }

  /// Lists the commits after the live one, and withdraws a rollout that a rewrite has removed from the branch.
  func listCommits() async throws {
    if !isCatchUpRefused, let rebuilt = try await restore.rebuild(with: search) {
      start = rebuilt.catchUp
      lostSuspension = rebuilt.suspension
    } else if wasEmpty, inputs.options.history == .head {
      start = try await search.forEmptyStore()
    }
    if let first: CommitID = start?.files.commit {
      waiting = try await [first] + (inputs.source.commits(after: first, to: inputs.tip) ?? [])[...]
      return
    }
    do {
      waiting = try await BranchReader(inputs: inputs, store: store).commits()[...]
    } catch let error as ReconcileError where error.unknownHead != nil {
      // Until the loop has fetched again, the source may only be behind.
      guard error.unknownHead == inputs.options.confirmedHead else { throw error }
      try await records.read()
      // An operator may have accepted the rewrite, and be rolling out the new branch.
      if records.rollout != nil || records.request != nil,
        try await !isOnBranch(records.rollout?.commits.last?.commit)
      {
        try await records.write(records.closing(because: "the branch was rewritten"))
      }
      throw error
    }
    if wasEmpty { try await search.confirmReviews(ofLast: waiting.count) }
    if inputs.options.acceptsRewrite { try await addCommitsOfAcceptedRewrite() }
    let startsReplay: Bool =
      isFirstSync || store.actual.mode == .replaying
      || inputs.options.history == .full && !inputs.options.isRepeated
    replayEnd = startsReplay ? waiting.last : store.actual.headRecord?.replayEnd
  }

  /// Lets a later valid commit take the place of files that the store refuses.
  ///
  /// - Returns: false if that would lose an operator's decision.
  func abandon(_ catchUp: CatchUp) async throws -> Bool {
    guard !isCatchUpRefused, catchUp.files == catchUp.files.committed, lostSuspension == nil else {
      return false
    }
    isCatchUpRefused = true
    if store.actual.head == nil { try await listCommits() }
    return true
  }

  /// Moves past a commit that has become the head.
  func pass(_ commit: CommitID) {
    if let index: Int = waiting.firstIndex(of: commit) { waiting = waiting[(index + 1)...] }
  }

  /// Returns the value of `CommitRecord.replayEnd` for a commit.
  func replayEnd(after commit: CommitID) -> CommitID? {
    replayCount > waiting.prefix { $0 != commit }.count + 1 ? replayEnd : nil
  }

  func observe() async throws -> Backlog {
    let actual: ActualState = store.actual
    var baseline = Baseline(
      files: actual.liveFiles, mode: actual.mode, isFirstSync: isFirstSync, replayCount: replayCount
    )
    if baseline.mode == .suspended, inputs.options.plansAhead { baseline.mode = .following }
    baseline.staging = try await staging()
    // The reconciler's own settings may have staged a commit before they were removed. Only a loop checks for that,
    // and only when it compares all keys, so that a commit costs no further request.
    let mayHaveLeftovers: Bool =
      inputs.options.isRepeated && inputs.options.looksForDrift && !isFirstSync
    if !records.isRead, baseline.staging != nil || mayHaveLeftovers { try await records.read() }
    baseline.rejections = store.actual.rejections
    baseline.isHeld = actual.suspension?.isSuspended == true
    baseline.hasOutage = outage != nil
    baseline.isRestored = actual.restore != nil
    reader.takeAnswers()
    try await addCatchUp(to: &baseline)
    baseline.presumedLiveCount = presumedLiveCount(under: baseline)
    if baseline.restoring == nil || baseline.mode == .overridden {
      try await addRules(to: &baseline)
    }
    var backlog: Backlog = try await reader.read(
      waiting, after: baseline, history: store.history, during: records.rollout)
    backlog.rollout = try await rollouts.situation(of: backlog)
    return backlog
  }

  /// Returns the settings that stage the next commit: the reconciler's own, or else those of the live commit.
  func staging() async throws -> RolloutSettings? {
    guard !isFirstSync, let files: LiveFiles = store.actual.liveFiles else { return nil }
    if let own: RolloutSettings = inputs.rollout.settings { return own }
    guard let rules: Settings = try await reader.rules(after: files, for: waiting.first) else {
      return records.current.content?.settings
    }
    // If the live commit's settings are gone, the new ones are better than none.
    guard rules.rollout == nil, let next: CommitID = waiting.first, inputs.options.acceptsLostHead,
      try await !inputs.source.holds(files.commit) || store.directoryMismatch != nil
    else { return rules.rollout }
    return readSettings(try await inputs.source.tree(of: next))?.rollout
  }

  private var replayCount: Int {
    replayEnd.flatMap(waiting.lastIndex).map { $0 + 1 - waiting.startIndex } ?? 0
  }

  /// Returns the number of waiting commits that a catch-up or a replay brings back after a restore.
  private func presumedLiveCount(under baseline: Baseline) -> Int {
    // The record of the resumption outlasts the first revision of a replay.
    guard let decision: SuspensionRecord = store.actual.suspension, decision.isAfterRestore == true,
      baseline.mode != .overridden
    else { return 0 }
    let count: Int = max(baseline.catchUpCount, baseline.replayCount)
    guard let known: CommitID = decision.lastLive?.commit else { return count }
    return min(count, waiting.firstIndex(of: known).map { $0 + 1 - waiting.startIndex } ?? 0)
  }

  private func addRules(to baseline: inout Baseline) async throws {
    freezeOverride = nil
    guard let next: CommitID = waiting.first,
      let rules: Settings = try await reader.rules(after: baseline.files, for: next)
    else { return }
    baseline.skipsOverwritten = rules.skipsOverwritten
    guard baseline.files != nil || start == nil,
      let current: Freeze = try inputs.freeze(under: rules)
    else { return }
    freezeOverride = inputs.options.freezeOverride ?? records.rollout?.freezeOverride
    guard freezeOverride == nil else { return }
    freeze = current
    // A plan shows the changes that wait.
    if !inputs.options.plansAhead { baseline.freeze = current }
  }

  private func addCatchUp(to baseline: inout Baseline) async throws {
    guard let live: LiveFiles = baseline.files else {
      // Any other first commit is validated like a new one.
      if start?.isRemembered == true || start?.files.isAhead == true { baseline.restoring = start }
      return
    }
    if baseline.mode == .overridden {
      baseline.catchUpCount = waiting.count
      if waiting.isEmpty { baseline.restoring = CatchUp(files: LiveFiles(live.commit)) }
    }
    let actual: ActualState = store.actual
    guard actual.restore != nil, ![.suspended, .overridden].contains(baseline.mode) else { return }
    let isCurrent: Bool = inputs.options.staleness == nil
    guard actual.isCatchingUp else {
      baseline.mayEndRestore = isCurrent && actual.hold == nil
      return
    }
    let found: CatchUp = try await catchUp(from: live, isStaged: baseline.staging != nil)
    let isStaged: Bool =
      try await !found.isRemembered
      ? changesStagedKeys(from: live, to: found.files, under: baseline.staging) : false
    if let last: CommitID = found.undecided
      ?? (isStaged || isCatchUpRefused ? found.files.commit : nil)
    {
      baseline.catchUpCount = waiting.firstIndex(of: last).map { $0 + 1 - waiting.startIndex } ?? 0
    } else if found.files != live || (found.isRemembered || isCurrent) && actual.hold == nil {
      baseline.restoring = found
    }
  }

  private func catchUp(from live: LiveFiles, isStaged: Bool) async throws -> CatchUp {
    let actual: ActualState = store.actual
    let decisions = Set([actual.suspensionRevision] + actual.rejectionRevisions.values)
    if let known = reader.cache.catchUp, known.tip == inputs.tip, known.decisions == decisions {
      return known.result
    }
    var lost: [CommitID] = []
    for commit in waiting {
      if actual.mode != .suspended,
        try await inputs.source.facts(of: commit).isNewer(than: actual.suspension?.time ?? "")
      {
        break
      }
      lost.append(commit)
    }
    // If the rollout of the catch-up fails, an earlier commit must not take its place.
    let rejections: [CommitID: RejectionRecord] = actual.rejections.filter {
      !isStaged || actual.rejectionRevisions[$0.key] ?? 0 <= actual.suspensionRevision
        || actual.mode == .suspended
    }
    let found: CatchUp = try await search.afterRestore(
      of: live, losing: lost, rejections: rejections)
    reader.cache.catchUp = (inputs.tip, decisions, found)
    return found
  }

  private func changesStagedKeys(
    from live: LiveFiles, to files: LiveFiles, under settings: RolloutSettings?
  ) async throws -> Bool {
    guard let settings else { return false }
    guard let old: PublishedState = try await reader.state(of: live),
      let new: PublishedState = try await reader.state(of: files)
    else { return true }
    return new.changes(since: old).contains { settings.stagedFolder(of: $0) != nil }
  }

  /// An accepted rewrite yields only the tip. New commits must not restart its rollout, or escape its hold.
  private func addCommitsOfAcceptedRewrite() async throws {
    guard waiting == [inputs.tip], let head: CommitID = store.actual.head,
      try await staging() != nil,
      try await !inputs.source.isAncestor(head, of: inputs.tip)
    else { return }
    try await records.read()
    guard let record: RolloutRecord = records.current.content, record.base == head,
      let first: CommitID = record.commits.first?.commit, try await isOnBranch(first),
      let later: [CommitID] = try await inputs.source.commits(after: first, to: inputs.tip)
    else { return }
    waiting = [first] + later[...]
  }

  private func isOnBranch(_ commit: CommitID?) async throws -> Bool {
    guard let commit, try await inputs.source.hasFetched(commit) else { return false }
    return try await inputs.source.isAncestor(commit, of: inputs.tip)
  }
}
