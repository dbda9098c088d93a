import Compiler
import HostSystem
import RecordModel

/// Observes a source, asks `Backlog` for the next step and carries it out, until the answer is to wait.
final class StepRunner {
  let observer: SourceObserver
  let unrelated: UnrelatedCommits
  private let inputs: RunInputs
  private let store: SourceStore
  private let writer: RevisionWriter
  private let validator: StoreValidator
  private let records: GateRecords
  private let candidates: CandidateWriter
  /// Gets each commit and its result, in order.
  private let finished: (CommitFacts, CommitResult) -> Void
  private var report: ReconcileReport
  /// The refused commits that the run has reported.
  private var reported: Set<CommitID> = []
  /// The writes that were fenced since a commit last went live.
  private var conflicts: Int = 0

  init(
    writer: RevisionWriter, restore: RestoreTracker, cache: BacklogCache, memory: ReconcilerMemory,
    report: ReconcileReport, finished: @escaping (CommitFacts, CommitResult) -> Void
  ) {
    self.finished = finished
    self.writer = writer
    self.report = report
    inputs = writer.inputs
    store = writer.store
    validator = StoreValidator(inputs, store: store, secrets: writer.secrets, marks: writer.marks)
    records = GateRecords(inputs, store: store, memory: memory)
    candidates = CandidateWriter(
      inputs: inputs, store: store, secrets: writer.secrets, records: records, memory: memory)
    unrelated = UnrelatedCommits(inputs: inputs, store: store, cache: cache)
    let reader = BacklogReader(inputs, cache: cache, validator: validator)
    observer = SourceObserver(
      CatchUpSearch(inputs: inputs, validator: validator),
      rollouts: RolloutReader(
        inputs: inputs, store: store, reader: reader, records: records, candidates: candidates),
      restore: restore)
  }

  func run() async throws -> ReconcileReport {
    while true {
      try Task.checkCancellation()
      Watchdog.noteProgress()
      do {
        let backlog: Backlog = try await observer.observe()
        if try await !perform(backlog.next(), in: backlog) { break }
      } catch {
        try await recover(from: error)
      }
    }
    if let outage: any Error = observer.outage { throw outage }
    report.freeze = observer.freeze
    report.timings.compile += observer.reader.compileTime
    return report
  }

  /// Applies the live files with the scope that an operator has set. During a suspension, a hold or a restore, that
  /// waits, unless the next revision brings it along.
  ///
  /// - Returns: the errors if they are refused; otherwise nil.
  func applyPendingScope() async throws -> [Diagnostic]? {
    guard store.actual.isScopePending, store.actual.restore == nil,
      [.following, .replaying].contains(store.actual.mode),
      let files: LiveFiles = store.actual.liveFiles
    else { return nil }
    var publication: Publication = try await publication(restoring: CatchUp(files: files))
    publication.changesScope = true
    publication.replayEnd = store.actual.headRecord?.replayEnd
    return try await publish(publication).map { store.withholding($0.errors, in: files.commit) }
  }

  /// - Returns: false if there is nothing more to do.
  private func perform(_ step: Step, in backlog: Backlog) async throws -> Bool {
    switch step {
    case .apply(let revisions):
      let fences: [StoreTransaction.Fence] =
        records.isRead && backlog.staging != nil ? [records.current.fence] : []
      try await apply(revisions, in: backlog) {
        ($0.outcome(.reverted), StoreTransaction(fences: fences))
      }
    case .promote(let revisions):
      try await apply(revisions, in: backlog) {
        try records.promoting($0, inAttempt: backlog.rollout.record?.attempt)
      }
    case .rollBackFirst(let revert): try await rollBack(with: revert, in: backlog)
    case .restore(let catchUp): return try await restore(catchUp)
    case .endRestore:
      try await store.write(
        SuspensionRecord(
          isSuspended: false, by: "configsync",
          reason: "the restored store lacks no commit that was live", time: inputs.now))
    case .cancelOverride:
      try await reportRefusals(among: backlog.commits[...])
      try await store.cancelOverride(by: inputs)
    case .refuse(let revision, let error):
      observer.reader.refuse(revision, for: [error], given: [.retry(at: .zero)])
    case .setHeld(let isHeld): try await store.setHeld(isHeld, by: inputs)
    case .rollout(let action): try await perform(action, in: backlog)
    case .ask(let question): try await observer.reader.ask(question)
    // A first sync has nothing to roll back, and a later run would not know that it is one.
    case .wait(.review(.answers)) where backlog.baseline.isFirstSync:
      await observer.reader.waitForAnswers(about: backlog)
    case .wait(let reason):
      try await wait(for: reason, in: backlog)
      return false
    }
    return true
  }

  private func perform(_ action: RolloutAction, in backlog: Backlog) async throws {
    switch action {
    case .start(let revisions): try await start(revisions, in: backlog)
    case .withdraw: try await records.write(records.removal(of: records.current))
    case .close(let reason): try await records.write(records.closing(because: reason))
    case .forget(let record): try await records.write(records.forgetting { $0 == record })
    case .skip(let count, let revisions):
      try await records.write(records.skipping(count, of: revisions, in: backlog))
    case .refuseDecision(let reason):
      try await records.write(records.answering(.refused, because: reason))
    case .supersede(let commits, let revert):
      try await records.write(records.superseding(commits, by: revert))
      try await store.rereadRejections()
    case .retry(let commits):
      try await records.write(records.liftingHolds(of: commits, in: backlog))
      try await store.rereadRejections()
    case .transferRejection(let commit, let heir):
      try await records.write(records.transferringRejection(of: commit, to: heir))
      try await store.rereadRejections()
    }
  }

  /// Continues after an error, or rethrows it.
  private func recover(from error: any Error) async throws {
    switch error as? ReconcileError {
    case .fenced where records.isRead && conflicts < SourceStore.attempts:
      // The monitor and operators write the rollout records too.
      conflicts += 1
      try await records.read()
      try await store.rereadRejections()
    case .uncompiled where observer.outage == nil: observer.outage = error
    case .target(let failure) where observer.outage == nil && failure.kind == .refused:
      observer.outage = error
    default: throw error
    }
  }

  // MARK: - Revisions

  /// Writes revisions in order, until one has become invalid.
  ///
  /// - Parameter passage: returns a revision's rollout outcome and the edits that go with it; nil to stop.
  private func apply(
    _ revisions: [PendingRevision], in backlog: Backlog,
    passage: (PendingRevision) throws -> (outcome: RolloutOutcome?, edits: StoreTransaction)?
  ) async throws {
    var rest: ArraySlice<WaitingCommit> = backlog.commits[...]
    for revision in revisions {
      try Task.checkCancellation()
      guard let (outcome, edits) = try passage(revision) else { return }
      let commit: CommitID = revision.target.commit
      var publication = Publication(
        facts: revision.target, verdict: revision.verdict, included: revision.members.dropLast(),
        claim: revision.claim,
        holdsConsumers: store.actual.restore != nil
          && store.actual.headRecord?.holdsConsumers == true && commit != inputs.tip,
        freezeOverride: observer.freezeOverride, outcome: outcome, edits: edits,
        replayEnd: observer.replayEnd(after: commit))
      publication.reviewOverride = backlog.rollout.reviewOverride(of: revision)
      publication.edits.fences += publication.included.suffix(BacklogLimits.batch).map {
        store.actual.rejectionFence(of: $0.commit)
      }
      let earlier: ArraySlice<WaitingCommit> = rest.prefix { $0.id != commit }
      publication.carriedSecrets = earlier.flatMap(\.changedSecrets)
      try await reportRefusals(among: earlier)
      rest = rest.dropFirst(earlier.count)
      if let refusal = try await publish(publication) {
        return observer.reader.refuse(revision, for: refusal.errors, given: refusal.premises)
      }
      let isRollback: Bool = revision.members.count == 1 && rest.first?.rollback != nil
      if !isRollback { report.hasOrdinaryCommits = true }
      if inputs.options.plansAhead, backlog.staging != nil {
        report.unstagedKeys.formUnion(revision.unstagedKeys)
      }
    }
  }

  private func rollBack(with revert: IsolatedRevert, in backlog: Backlog) async throws {
    let facts: CommitFacts = try await observer.reader.facts(
      of: revert.claim.facts.commit, after: store.actual.head)
    var publication = Publication(
      facts: facts, verdict: revert.verdict, files: revert.files, revert: revert.claim,
      claim: revert.claim,
      edits: records.withdrawal(for: revert))
    if backlog.baseline.freeze != nil {
      publication.freezeOverride = CommitRecord.Override(
        by: facts.changeAuthor.name, reason: "rollbacks: always")
    }
    // If only a freeze is in the way, the result is the commit itself.
    if observer.waiting.first == facts.commit, backlog.baseline.files?.isAhead == false,
      try await revert.tree.changes(since: inputs.source.tree(of: facts.commit)).isEmpty
    {
      publication.files = nil
    }
    if let folders: [String] = backlog.baseline.staging.map(revert.stagedFolders), !folders.isEmpty
    {
      publication.outcome = RolloutOutcome(
        folders: folders, before: revert.files.commit, result: .reverted)
    }
    do {
      guard let refusal = try await publish(publication) else { return }
      observer.reader.discard(revert, given: refusal.premises)
      try await refuse(facts, for: refusal.errors)
    } catch ReconcileError.target(let failure) where failure.kind == .refused {
      // A smaller rollback after it may still fit into a transaction.
      observer.reader.discard(revert, given: [.retry(at: .zero)])
      observer.outage = observer.outage ?? ReconcileError.target(failure)
    }
  }

  private func publication(restoring catchUp: CatchUp) async throws -> Publication {
    let files: LiveFiles = catchUp.files
    let keepsHead: Bool = files.commit == store.actual.head
    let named: CommitID = keepsHead ? files.rollbacks.last?.commit ?? files.commit : files.commit
    return Publication(
      facts: try await observer.reader.facts(of: named, after: store.actual.head),
      verdict: try await CommitJudge(inputs: inputs, live: store.history).verdict(
        onRestoring: files, after: store.actual.head),
      included: catchUp.commits.filter { $0.revision != nil && $0.id != named }.map(\.facts),
      carriedSecrets: catchUp.commits.flatMap(\.changedSecrets),
      files: files.isAhead || keepsHead ? files : nil, holdsConsumers: catchUp.mayLag,
      freezeOverride: observer.freezeOverride)
  }

  /// - Returns: false if the files can't be written.
  private func restore(_ catchUp: CatchUp) async throws -> Bool {
    let publication: Publication = try await publication(restoring: catchUp)
    let named: CommitID = publication.facts.commit
    try await reportRefusals(among: catchUp.commits.filter { $0.id != named }[...])
    if let refusal = try await publish(publication) {
      try await refuse(publication.facts, for: refusal.errors)
      report.waitReason = .refused
      guard store.actual.mode == .overridden else { return try await observer.abandon(catchUp) }
      try await store.cancelOverride(by: inputs)
      return false
    }
    try await store.write(observer.lostSuspension.take())
    return true
  }

  /// Checks a revision against the store as it is now, and writes it.
  ///
  /// - Returns: nil on success, and otherwise the reason why it is refused.
  private func publish(_ publication: Publication) async throws
    -> (errors: [Diagnostic], premises: [Premise])?
  {
    let start: Duration = inputs.clock.uptime()
    defer { report.timings.commit += inputs.clock.uptime() - start }
    let facts: CommitFacts = publication.facts
    let writes: StoreValidator.Writes
    switch try await validator.validate(
      publication.verdict, on: publication.files ?? LiveFiles(facts.commit))
    {
    case .invalid(let errors, let premises): return (errors, premises)
    case .valid(let valid): writes = valid
    }
    // After a restore, the included commits were announced long ago.
    let announced: [CommitFacts] =
      store.actual.isCatchingUp && !inputs.options.plansAhead ? [] : publication.included
    let silent: Set<CommitID> = await unrelated.commits(of: publication)
    var marked: Publication = publication
    if marked.reviewOverride == nil, !store.actual.keepsHead(at: publication.files) {
      marked.reviewOverride = try await inputs.reviewOverride(after: store.actual.head)
    }
    marked.isUnrelated = silent.contains(facts.commit)
    // No earlier commit shows which mistakes of a first sync or a catch-up were live.
    let isExempt: Bool = store.actual.head == nil || store.actual.restore != nil
    let written = try await writer.write(marked, with: writes)
    let revision: Int64 = written.0
    var plan: Plan = written.1
    plan.warnings = Array(
      publication.verdict.compilation.diagnostics.filter {
        $0.code == .secretInconsistent
          || $0.mistake != nil && $0.severity == .warning
            && (isExempt || publication.verdict.presumesLive)
      }.prefix(BacklogLimits.warnings))
    conflicts = 0
    report.reviewNeeds += publication.verdict.compilation.reviewNeeds
    report.applied += announced.count + 1
    for facts in announced {
      var empty = Plan(commit: facts.commit, puts: [], deletes: [], keyCount: plan.keyCount)
      empty.isUnrelated = silent.contains(facts.commit)
      finished(facts, .applied(revision: revision, empty))
    }
    finished(facts, .applied(revision: revision, plan))
    observer.pass(publication.files?.commit ?? facts.commit)
    if publication.files == nil {
      observer.reader.cache.states[LiveFiles(facts.commit)] = PublishedState(
        writes.keys, publication.verdict.compilation.settings)
    }
    if !publication.edits.puts.isEmpty || !publication.edits.deletes.isEmpty {
      try await records.read()
    }
    return nil
  }

  private func start(_ revisions: [PendingRevision], in backlog: Backlog) async throws {
    guard let staging: Staging = backlog.staging else {
      preconditionFailure("only a staged source has rollouts")
    }
    guard inputs.options.plansAhead else {
      try await records.deleteRefusals(of: revisions)
      return try await candidates.startRollout(
        of: revisions, under: staging, at: backlog.live.prefix)
    }
    // A plan notes the rollout, and continues as if it had passed.
    let batch: [RolloutRecord.Commit] = await candidates.batch(
      of: revisions, under: staging, at: backlog.live.prefix)
    report.plannedRollouts.append(
      PlannedRollout(
        commits: batch, settings: staging.settings.resolved(for: batch.flatMap(\.folders))))
    try await apply(Array(revisions.prefix(batch.count)), in: backlog) {
      ($0.outcome(.passed), StoreTransaction())
    }
  }

  // MARK: - Waiting

  private func wait(for reason: WaitReason, in backlog: Backlog) async throws {
    report.waitReason = reason
    (report.reviewWait, report.reviewPause) = (backlog.reviews.wait, backlog.reviews.pause)
    report.obstacle = try await observer.reader.obstacle(besides: reason, in: backlog)
    let revisions: [PendingRevision] = backlog.staging == nil ? [] : backlog.revisions()
    if backlog.staging != nil { try await records.deleteRefusals(of: revisions) }
    try await reportRefusals(among: backlog.commits[...])
    // Their authors expect these rollbacks to pass the freeze, in which nothing else is validated.
    if case .frozen = reason {
      for commit in backlog.commits {
        if let errors: [Diagnostic] = commit.denial {
          try await refuse(commit.facts, for: errors)
        }
      }
    }
    if backlog.staging != nil { try await records.listWaitingCommits(of: revisions) }
    // A single run does not wait for a rollout of commits that it lacks.
    if inputs.options.isRepeated || reason != .rollout || !revisions.isEmpty {
      report.rollout = records.current.content ?? records.failed.content
    }
  }

  private func reportRefusals(among commits: ArraySlice<WaitingCommit>) async throws {
    let refused = Set(commits.filter { $0.errors != nil }.map(\.id))
    for commit in commits {
      // A rollback that went first does not answer for the errors of the commits that it passed.
      let wentFirst: Bool = store.actual.liveFiles?.reverts.contains(commit.id) == true
      guard let errors: [Diagnostic] = commit.errors,
        !wentFirst || refused.isDisjoint(with: commit.facts.parents)
      else { continue }
      try await refuse(commit.facts, for: errors)
    }
  }

  private func refuse(_ facts: CommitFacts, for errors: [Diagnostic]) async throws {
    guard !reported.contains(facts.commit) else { return }
    // An operator's rejection is about this source, whatever the commit changes.
    let isUnrelated: Bool =
      store.actual.rejections[facts.commit] == nil ? await unrelated.contains(facts.commit) : false
    try await store.recordRefusal(errors, of: facts, isUnrelated: isUnrelated)
    reported.insert(facts.commit)
    candidates.memory.unrefused.remove(facts.commit)
    report.refused += 1
    let shown: [Diagnostic] = store.withholding(errors, in: facts.commit)
    if facts.commit == inputs.tip { report.tipFindings = shown }
    finished(facts, .refused(shown, isUnrelated: isUnrelated))
  }
}
