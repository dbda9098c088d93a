import Compiler
import HostSystem
import RecordModel
import Records

/// A run of a reconciler: it applies the commits that the store lacks, then restores the keys that
/// other clients have changed.
final class SourceRun {
  typealias Observer = (CommitFacts, CommitResult) -> Void

  /// Attempts at a transaction that verifiably had no effect.
  static let attempts = 5

  let source: any ConfigSource
  let target: any ConfigTarget
  let cache: CompileCache
  let memory: ReconcilerMemory
  let clock: ReconcilerClock
  let options: ReconcileOptions
  let rolloutOptions: RolloutOptions
  let watermarks: WatermarkStorage?
  let reader: StateReader
  /// The newest commit, at which the run ends.
  let tip: CommitID
  /// The store's content, updated by each transaction.
  var actual: ActualState
  var secrets: SecretStage
  let gateMemory: GateMemory
  /// The reader of the timeline up to the latest revision that the run knows.
  private var history: (revision: Int64, reader: TimelineReader)?
  var report: ReconcileReport
  /// True if a commit is live, and writing the rest of its type marks has failed.
  var hasUnfinishedMarks: Bool = false
  /// True if this run only lays the base of a rebuilt store, which consumers must not take yet.
  var laysBase: Bool = false
  /// The task that compiles the next commit into the cache, while the current one is written.
  private var lookahead: Task<Void, Never>?

  init(
    _ reconciler: SourceReconciler, _ options: ReconcileOptions, _ reader: StateReader,
    to opening: SourceReconciler.Opening, from actual: ActualState
  ) {
    (source, target) = (reconciler.source, reconciler.target)
    (cache, clock) = (reconciler.cache, reconciler.clock)
    (self.options, self.reader, tip) = (options, reader, opening.tip)
    self.actual = actual
    memory = reconciler.memory
    secrets = reconciler.memory.secrets ?? SecretStage(reconciler.secrets)
    rolloutOptions = reconciler.rollout
    watermarks = reconciler.watermarks
    gateMemory = reconciler.memory.takeGate().valid(for: options)
    report = ReconcileReport(
      source: opening.name, head: actual.head, tip: opening.tip, staleness: options.staleness,
      prefix: opening.prefix)
    report.initialFiles = actual.liveFiles
  }

  var refusalCache: RefusalCache { memory.refusals }

  var now: String { timestamp(secondsSince1970: clock.now()) }

  /// - Parameters:
  ///   - began: gets the number of commits to judge.
  ///   - finished: gets each commit and its result, in order.
  func complete(
    began: (Int) -> Void, finished: (CommitFacts, CommitResult) -> Void
  ) async throws {
    if let expected = options.expectedHeadRevision, expected != actual.headRevision {
      throw ReconcileError.stale(
        "the live commit has changed to \(actual.head?.short ?? "none")")
    }
    // The prefix in a new commit counts only once the commit is valid.
    if let record = actual.headRecord {
      report.prefix = record.path
      actual.branch = record.branch
    }
    let gate = RolloutGate(host: self, memory: gateMemory)
    // An emergency rollback changes keys without writing the head.
    if actual.hold != nil { actual.forgetItems() }
    if actual.mode == .suspended, !options.plansAhead {
      try await gate.suspend()
      return describe(gate)
    }
    let isFirstRead: Bool = !actual.prefixes.contains(report.prefix)
    var looksForDrift =
      options.looksForDrift || secrets.nextLook.map { $0 <= clock.uptime() } == true
    if !looksForDrift { looksForDrift = try await hasAccessMoved() }
    if looksForDrift { actual.forgetItems() }
    let commits = try await gate.newCommits()
    try await endRestoreIfCurrent(waiting: commits)
    if !commits.isEmpty { try await revalidateRefusalCache() }
    let isGated: Bool = try await gate.settings(before: commits.first) != nil
    try await gate.checkForForeignGate()
    // Another reconciler may have deleted refusals after a retry.
    if isGated, looksForDrift { actual.refusals = [:] }

    began(commits.count)
    if actual.head != nil, !commits.isEmpty || looksForDrift {
      try await reader.readItems(report.prefix, into: &actual)
      // A prefix is checked before its first commit, but two sources may pass that check at the same time.
      // Then one of them finds the other's writes here.
      if isFirstRead, actual.hasForeignWrites {
        try await reader.checkOverlap(
          actual.headRecord?.path ?? report.prefix, except: actual.delegated)
      }
    }
    try options.checkItems(actual)
    gate.enqueue(commits)
    try await applyCommits(through: gate, reporting: finished)
    try await endHoldIfNothingFollows()
    describe(gate)
    if looksForDrift || hasUnfinishedMarks { try await restoreKeys() }
    await recordMarkPermission()
  }

  private func describe(_ gate: RolloutGate) {
    gate.describe(in: &report)
    report.head = actual.head
    report.files = actual.liveFiles
    if actual.suspension?.isSuspended == true { report.suspension = actual.suspension }
  }

  var timeline: TimelineReader {
    let latest: Int64 = max(actual.headRevision, actual.hold == nil ? 0 : actual.correctionRevision)
    if let history, history.revision == latest { return history.reader }
    keepTimeline()
    var known: SourceTimeline? = memory.timeline
    // A restored store may have another history.
    if let top = known?.states.first,
      top.revision > latest || top.revision == latest && top.files != actual.liveFiles
    {
      known = nil
    }
    let reader = TimelineReader(
      of: actual.source, in: reader.records, through: latest, knowing: known,
      latestCorrection: actual.correctionRevision)
    history = (latest, reader)
    return reader
  }

  /// Leaves the states that this run has read to the next one.
  func keepTimeline() {
    if let read: SourceTimeline = history?.reader.timeline, !read.states.isEmpty {
      memory.timeline = read
    }
  }

  func makeJudge() -> CommitJudge {
    CommitJudge(
      source: source, cache: cache, requiresSignatures: options.requiresSignatures,
      takesUnchecked: options.takesUnchecked, acceptsLostHead: options.acceptsLostHead,
      live: options.lacksHistory
        ? LiveHistory(assumingAncestorsOf: actual.head) : LiveHistory(timeline),
      isFirstSync: actual.head == nil)
  }

  /// Applies the valid commits in order, until changes are frozen or a rollout must pass.
  private func applyCommits(through gate: RolloutGate, reporting finished: Observer) async throws {
    defer { lookahead?.cancel() }
    while true {
      do {
        guard let turn: CommitTurn = try await gate.nextTurn(reporting: finished) else { return }
        var judge: CommitJudge = makeJudge()
        judge.isFirstSync = gate.isFirstSync
        // After a restore, the included commits were announced long ago.
        let announced: [CommitFacts] =
          if case .catchingUp = actual.mode { [] } else { turn.included }
        let result: CommitResult = try await settle(turn, by: judge)
        if case .applied(let revision, let plan) = result {
          report.applied += announced.count
          for facts in announced {
            finished(
              facts,
              .applied(
                revision: revision,
                Plan(commit: facts.commit, puts: [], deletes: [], keyCount: plan.keyCount)))
          }
        }
        report.count(result, of: turn.facts.commit)
        finished(turn.facts, result)
        try await gate.end(turn, with: result)
      } catch {
        try await gate.recover(from: error)
      }
    }
  }

  /// Applies one commit if it is valid, and records its findings if it is not.
  func settle(_ turn: CommitTurn, by judge: CommitJudge) async throws -> CommitResult {
    let facts: CommitFacts = turn.facts
    if let rejection = actual.rejections[facts.commit] {
      return try await refuse(facts, [rejection.finding(of: facts.commit)])
    }
    if turn.verdict == nil, let known: [Diagnostic] = refusalCache.diagnostics(of: facts.commit) {
      return try await refuse(facts, known)
    }
    let start = clock.uptime()
    await lookahead.take()?.value
    let verdict: CommitJudge.Verdict =
      if let ready = turn.verdict { ready } else {
        try await judge.verdict(on: facts, after: actual.head)
      }
    let judged = clock.uptime()
    report.timings.compile += judged - start
    defer { report.timings.commit += clock.uptime() - judged }
    if let next: CommitID = turn.successor, verdict.compilation.keySpace != nil {
      compileAhead(next)
    }
    switch try await validate(verdict) {
    case .invalid(let diagnostics, let premises):
      return try await refuse(facts, diagnostics, after: verdict, given: premises)
    case .valid(let keySpace, let writes, let marks, let access):
      let applied = try await apply(keySpace, in: turn, verdict, writes, marks, access)
      report.prefix = verdict.compilation.settings.prefix
      gateMemory.declared = (
        turn.files?.commit ?? facts.commit, verdict.compilation.settings.rollout
      )
      return .applied(revision: applied.revision, applied.plan)
    }
  }

  private func compileAhead(_ commit: CommitID) {
    // An operator may have rejected a commit because compiling it does harm.
    guard options.compilesAhead, actual.rejections[commit] == nil,
      refusalCache.diagnostics(of: commit) == nil
    else { return }
    lookahead = Task { [source, cache] in
      // Only the cache keeps the result. Any error comes up again when the commit is validated.
      guard let tree: SourceTree = try? await source.tree(of: commit), !Task.isCancelled else {
        return
      }
      _ = compileValues(tree, cache: cache)
    }
  }

  /// The result of checking a compiled commit against the store.
  enum Validation {
    case valid(KeySpace, SecretWrites, MarkPlan, AccessPlan?)
    case invalid([Diagnostic], given: [RefusalPremise])
  }

  /// Checks a commit's prefix, roles and secrets, and plans their changes. It writes nothing.
  func validate(_ verdict: CommitJudge.Verdict) async throws -> Validation {
    guard let keySpace = verdict.compilation.keySpace else {
      return .invalid(verdict.compilation.diagnostics, given: [])
    }
    let settings = verdict.compilation.settings
    if let finding = try await overlap(of: settings) {
      return .invalid([finding], given: [.overlap(settings, finding)])
    }
    if case let errors = try await takeOver(with: verdict), !errors.isEmpty {
      return .invalid(errors, given: [])
    }
    if let finding = await undefinedCheck(in: settings) { return .invalid([finding], given: []) }
    let access = try await planAccess(settings.access)
    if let access, let finding = try await refusal(of: access, in: settings) {
      return .invalid([finding], given: [.access(settings, finding)])
    }
    if report.applied == 0 { try options.checkItems(actual) }
    let marks: MarkPlan = try await planMarks(of: keySpace, settings)
    let writes = try await secretWrites(of: verdict.compilation, marks)
    guard writes.findings.isEmpty else { return .invalid(writes.findings, given: secrets.premises) }
    let replaced: [Diagnostic] = try await errors(
      replacingInheritedSecretsWith: writes, in: verdict)
    return replaced.isEmpty
      ? .valid(keySpace, writes, marks, access) : .invalid(replaced, given: [])
  }

  /// Compiles a commit without validating it; nil if it has errors.
  func compileState(of commit: CommitID) async throws -> PublishedState? {
    try Task.checkCancellation()
    Watchdog.noteProgress()
    let compilation: Compilation = compileValues(try await source.tree(of: commit), cache: cache)
    if let failure = compilation.unknown { throw ReconcileError.uncompiled(failure.message) }
    return compilation.keySpace.map { PublishedState($0, compilation.settings) }
  }

  /// Returns an error if a commit names a check that this reconciler lacks, which would stall every later rollout.
  func undefinedCheck(in settings: Settings) async -> Diagnostic? {
    // A single run without a config file can't know the checks of the source's daemon.
    guard rolloutOptions.settings == nil, options.isRepeated || !rolloutOptions.checks.isEmpty
    else {
      return nil
    }
    var missing: [String] = (settings.rollout?.allChecks ?? []).filter {
      rolloutOptions.checks[$0] == nil
    }
    // A check that has gone missing since must not refuse other commits, such as a rollback.
    if !missing.isEmpty, let live = await compileLive()?.settings.rollout {
      missing.removeAll(where: live.allChecks.contains)
    }
    return missing.first.map { name in
      Diagnostic(
        .configInvalid, at: SourceSpan(file: Settings.fileName),
        "the rollout check '\(name)' is not defined in the reconciler's config file",
        hint: Spelling.nearest(to: name, among: rolloutOptions.checks.keys.sorted()).map {
          "did you mean '\($0)'?"
        }
          ?? "define it under the source's 'checks' first")
    }
  }

  /// Adds the keys under a commit's prefix to the state.
  ///
  /// - Returns: the finding that refuses the commit if another source publishes there; else nil.
  /// - Throws: `ReconcileError.overlaps` for the first commit of a source, since the whole source is
  ///   misplaced then.
  func overlap(of settings: Settings) async throws -> Diagnostic? {
    do {
      try await reader.include(settings.prefix, except: settings.delegated, in: &actual)
      return nil
    } catch let error as ReconcileError {
      guard case .overlaps = error, actual.head != nil else { throw error }
      return Diagnostic(.configInvalid, at: SourceSpan(file: Settings.fileName), "\(error)")
    }
  }

  /// Compares all keys with the store's commit and restores the changed ones, unless the source is
  /// suspended or frozen.
  private func restoreKeys() async throws {
    if report.freeze == nil { report.freeze = try await freezeOfHead() }
    guard report.freeze == nil, actual.mode != .suspended else { return }
    report.lookedForDrift = true
    report.drift = try await correctDrift()
    report.revisions += report.drift.revisions + report.drift.refreshes
  }

  /// Returns the freeze by the settings of the store's commit. Changed keys are not restored during a
  /// freeze, either.
  private func freezeOfHead() async throws -> Freeze? {
    guard options.freezeOverride == nil, let head = actual.head,
      try await source.isAncestor(head, of: tip),
      let settings = readSettings(try await source.tree(of: head))
    else { return nil }
    return try clock.freeze(by: settings.freezes)
  }
}

extension ReconcileReport {
  mutating func count(_ result: CommitResult, of commit: CommitID) {
    switch result {
    case .applied(let revision, _):
      applied += 1
      revisions.append(revision)
    case .refused(let findings):
      refused += 1
      if commit == tip { tipFindings = findings }
    }
  }
}
