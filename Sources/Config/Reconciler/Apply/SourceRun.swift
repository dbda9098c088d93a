import Compiler
import HostSystem
import RecordModel
import Records

/// A run of a reconciler: it applies the commits that the store lacks, then restores the keys that
/// other clients have changed.
final class SourceRun {
  let store: SourceStore
  let secrets: SecretSync
  let restore: RestoreTracker
  private(set) var report: ReconcileReport
  private let inputs: RunInputs
  private let memory: ReconcilerMemory
  private let marks: MarkSync

  init(
    _ reconciler: SourceReconciler, _ options: ReconcileOptions, _ reader: StateReader,
    to opening: SourceReconciler.Opening, from actual: ActualState
  ) {
    var options = options
    options.name = opening.name
    options.reviewDecision = actual.suspension?.withoutReview
    inputs = RunInputs(
      source: reconciler.source, cache: reconciler.cache(for: options), clock: reconciler.clock,
      options: options,
      rollout: reconciler.rollout, reviews: reconciler.reviews(for: options), tip: opening.tip)
    memory = reconciler.memory
    store = SourceStore(inputs, reader: reader, actual: actual, memory: memory)
    secrets = SecretSync(
      inputs, store: store, stage: memory.secrets ?? SecretStage(reconciler.secrets))
    secrets.stage.recordedRepository = actual.headRecord?.secretRepository
    marks = MarkSync(inputs, store: store)
    restore = RestoreTracker(
      inputs: inputs, store: store, memory: memory, watermarks: reconciler.watermarks)
    report = ReconcileReport(
      source: opening.name, head: actual.head, tip: opening.tip, staleness: options.staleness,
      prefix: opening.prefix)
    report.initialFiles = actual.liveFiles
  }

  /// - Parameters:
  ///   - began: gets the number of commits to validate.
  ///   - finished: gets each commit and its result, in order.
  func complete(began: (Int) -> Void, finished: @escaping (CommitFacts, CommitResult) -> Void)
    async throws
  {
    let options: ReconcileOptions = inputs.options
    if let expected = options.expectedHeadRevision, expected != store.actual.headRevision {
      throw ReconcileError.stale(
        "the live commit has changed to \(store.actual.head?.short ?? "none")")
    }
    // The prefix in a new commit counts only once the commit is valid.
    report.prefix = store.actual.headRecord?.path ?? report.prefix
    let cache: BacklogCache = (memory.take(\.backlog) ?? BacklogCache()).valid(for: options)
    defer { memory.backlog = cache }
    defer { store.keepTimeline() }
    let runner = StepRunner(
      writer: RevisionWriter(inputs: inputs, store: store, secrets: secrets, marks: marks),
      restore: restore, cache: cache, memory: memory, report: report, finished: finished)
    // An emergency rollback changes keys without writing the head.
    if store.actual.hold != nil || store.actual.isScopePending { store.actual.forgetItems() }
    guard store.actual.mode != .suspended || options.plansAhead else {
      report = try await runner.run()
      describeStore()
      return await describeWaitingCommits(by: runner)
    }
    let isFirstRead: Bool = !store.actual.prefixes.contains(report.prefix)
    let looksForDrift: Bool = try await isDriftCheckDue()
    if looksForDrift { store.actual.forgetItems() }
    try await prepare(runner.observer, looksForDrift: looksForDrift)
    began(runner.observer.waiting.count)
    if store.actual.head != nil, !runner.observer.waiting.isEmpty || looksForDrift {
      try await store.reader.readItems(report.prefix, into: &store.actual)
      // A prefix is checked before its first commit, but two sources may pass that check at the same time.
      // Then one of them finds the other's writes here.
      if isFirstRead, store.actual.hasForeignWrites {
        try await store.reader.checkOverlap(report.prefix, except: store.actual.delegated)
      }
    }
    try options.checkItems(store.actual)
    // If the live commit is refused with a new scope, a later one may still fix that.
    _ = try await runner.applyPendingScope()
    report = try await runner.run()
    if let error: Diagnostic = try await runner.applyPendingScope()?.first {
      throw ReconcileError.scopeKept(
        source: report.source,
        reason: "the live commit is refused with them: \(error.span.file): \(error.message)")
    }
    describeStore()
    if looksForDrift || marks.hasUnfinishedMarks, !store.actual.isScopePending {
      try await restoreKeys(runner.observer)
    }
    await marks.recordMarkPermission()
    report.revisions = store.revisions + report.drift.revisions + report.drift.refreshes
    report.secretProblem = secrets.problem
    if store.actual.head != nil, case .missing(let prefix) = store.actual.marks.permission {
      report.deniedMarks = prefix
    }
    await describeWaitingCommits(by: runner)
    await noteLiveOwners(by: runner.observer)
  }

  /// Tells the check of names which ones are live.
  private func noteLiveOwners(by observer: SourceObserver) async {
    guard let provider: ReviewProvider = inputs.reviews.provider,
      let rules: Settings = try? await observer.reader.rules(
        after: store.actual.liveFiles, for: observer.waiting.first), store.actual.head != nil
    else { return }
    provider.cache.update { $0.liveNames = rules.accounts }
  }

  private func describeWaitingCommits(by runner: StepRunner) async {
    // The commits of this run are live, so it must not fail now. The next one writes the record.
    try? await ProgressWriter(
      inputs: inputs, store: store, reader: runner.observer.reader, unrelated: runner.unrelated
    ).write()
    guard report.state.kind != .running else { return }
    report.latestConcerning = await runner.unrelated.latestConcerning()
    report.hasOnlyUnrelatedCommits = report.latestConcerning == nil
  }

  private func isDriftCheckDue() async throws -> Bool {
    if inputs.options.looksForDrift
      || secrets.stage.nextLook.map({ $0 <= inputs.clock.uptime() }) == true
    {
      return true
    }
    return try await AccessSync(inputs: inputs, store: store).hasAccessMoved()
  }

  private func prepare(_ observer: SourceObserver, looksForDrift: Bool) async throws {
    try await observer.listCommits()
    let isStaged: Bool = try await observer.staging() != nil
    if !observer.waiting.isEmpty { try await observer.reader.checkPremises() }
    try await checkForForeignGate()
    // Another reconciler may have written or deleted refusals in between.
    if inputs.options.looksForDrift { memory.unrefused = [] }
    if isStaged, looksForDrift { store.actual.refusals = [] }
  }

  /// Keeps a run from bypassing the rollout settings of a daemon's config file, even while that daemon is down.
  ///
  /// - Throws: `ReconcileError.stagedElsewhere`.
  private func checkForForeignGate() async throws {
    guard inputs.rollout.defersToDaemon, inputs.rollout.settings == nil, !inputs.options.plansAhead,
      let item: StoredItem = try await store.target.item(
        ReservedKeys.registration(of: report.source)),
      // A corrupt registration says nothing, and the daemon replaces it.
      let registration: RegistrationRecord = try? ReservedKeys.decode(from: item.value),
      registration.hasOwnRollout == true, registration.retirement == nil
    else { return }
    throw ReconcileError.stagedElsewhere(source: report.source)
  }

  private func describeStore() {
    report.head = store.actual.head
    report.files = store.actual.liveFiles
    report.prefix = store.actual.headRecord?.path ?? report.prefix
    if store.actual.suspension?.isSuspended == true { report.suspension = store.actual.suspension }
  }

  /// Compares all keys with the store's commit and restores the changed ones, unless the source is suspended.
  private func restoreKeys(_ observer: SourceObserver) async throws {
    if report.freeze == nil, inputs.options.freezeOverride == nil {
      report.freeze = try await inputs.freeze(
        under: observer.reader.rules(after: store.actual.liveFiles, for: observer.waiting.first))
    }
    guard store.actual.mode != .suspended else { return }
    report.lookedForDrift = report.freeze == nil
    report.drift = try await DriftCorrector(
      inputs: inputs, store: store, secrets: secrets, marks: marks,
      access: AccessSync(inputs: inputs, store: store)
    ).correctDrift(during: report.freeze)
  }
}
