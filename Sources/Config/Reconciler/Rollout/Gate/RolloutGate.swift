import Compiler
import HostSystem
import RecordModel

/// Decides which commit a run may apply next. Without `rollout` settings, only a freeze holds one back.
/// With them, the gate carries out the actions of `RolloutQueue`. It never applies a commit itself.
final class RolloutGate {
  typealias Observer = SourceRun.Observer

  let run: SourceRun
  let records: GateRecords
  /// True if the store had no commit when the run began. A first sync is never staged.
  let isFirstSync: Bool
  private let builder: QueueBuilder
  private let candidates: CandidateWriter
  /// The commits that have not had their turn.
  private var commits: ArraySlice<CommitID> = []
  private var release: Release?
  /// The refused commits that the run has reported.
  private var reported: Set<CommitID> = []
  /// The writes that were fenced since a commit last went live; nil while no commit is staged.
  private var conflicts: Int?

  init(of run: SourceRun) {
    self.run = run
    records = GateRecords(of: run)
    isFirstSync = run.actual.head == nil
    builder = QueueBuilder(for: run, records: records)
    candidates = CandidateWriter(run: run, records: records, builder: builder)
  }

  func enqueue(_ commits: [CommitID], after catchUp: SourceRun.CatchUp?) {
    self.commits = commits[...]
    builder.catchUp = catchUp
  }

  /// Returns the next commit to apply; nil if there is none, or if all must wait.
  ///
  /// - Parameter finished: gets the commits that the gate refuses on the way.
  func nextTurn(reporting finished: Observer) async throws -> CommitTurn? {
    while true {
      if let turn: CommitTurn = try await releasedTurn(reporting: finished) { return turn }
      guard let settings = try await settings(before: commits.first), let head = run.actual.head
      else {
        return try await unstagedTurn()
      }
      if !records.isRead { try await records.read() }
      conflicts = conflicts ?? 0
      if let next = commits.first, case .closed(let freeze) = try await freezeState(before: next) {
        try await records.withdrawRollout(because: "changes are frozen until \(freeze.endText)")
        return nil
      }
      let queue: RolloutQueue = try await builder.makeQueue(
        of: commits, under: settings, after: head)
      guard try await act(on: queue, finished) else { return nil }
    }
  }

  /// Notes the result of the last turn.
  func endTurn(with result: CommitResult) async throws {
    guard let entry: RolloutQueue.Entry = release?.entries.popFirst() else { return }
    if case .refused(let diagnostics) = result {
      builder.refused[entry.commit] = diagnostics
      reported.insert(entry.commit)
      release = nil
      return
    }
    commits = commits.drop { $0 != entry.commit }.dropFirst()
    conflicts = 0
    if run.options.plansAhead { run.report.unstagedKeys.formUnion(entry.unstagedKeys) }
    run.gateMemory.remember(entry.state, of: entry.commit)
    run.gateMemory.unrefused.remove(entry.commit)
    if case .passed? = release?.cause { try await records.read() }
  }

  /// True if a fenced write may be retried. The monitor and operators write the gate's records too.
  var mayRetry: Bool { conflicts.map { $0 < SourceRun.attempts } == true }

  /// Discards the decisions that a fenced write has shown to be outdated.
  func recoverFromConflict() async throws {
    conflicts? += 1
    release = nil
    try await records.reread()
  }

  // MARK: - Turns

  private func unstagedTurn() async throws -> CommitTurn? {
    conflicts = nil
    try await close()
    guard let commit: CommitID = commits.popFirst() else { return nil }
    try Task.checkCancellation()
    Watchdog.noteProgress()
    guard case .open(let override) = try await freezeState(before: commit) else { return nil }
    return CommitTurn(
      facts: try await run.summary(of: commit, by: run.makeJudge()).facts,
      verdict: builder.catchUp?.commit == commit ? builder.catchUp?.verdict : nil,
      freezeOverride: override, successor: commits.first)
  }

  private func releasedTurn(reporting finished: Observer) async throws -> CommitTurn? {
    guard let queue: RolloutQueue = release?.queue, let entry = release?.entries.first,
      let passage: GatePassage = try release?.passage(
        of: entry, after: run.actual.head, in: records),
      case .open(let override) = try await freezeState(before: entry.commit)
    else {
      release = nil
      return nil
    }
    let position: Int = queue.positions[entry.commit] ?? 0
    try await reportRefusals(
      queue.refusals.filter { queue.positions[$0.facts.commit] ?? 0 < position }, finished)
    run.gateMemory.examinations[GateMemory.Pair(commit: entry.commit, base: entry.base)] = nil
    return CommitTurn(
      facts: entry.facts, verdict: builder.takeVerdict(on: entry.commit), freezeOverride: override,
      passage: passage)
  }

  private enum FreezeState {
    case open(over: CommitRecord.Override?)
    case closed(Freeze)
  }

  private func freezeState(before commit: CommitID) async throws -> FreezeState {
    let windows: [FreezeWindow] = try await run.summary(of: commit, by: run.makeJudge()).freezes
    guard let freeze = try run.clock.freeze(by: windows) else { return .open(over: nil) }
    if let override = run.options.freezeOverride ?? records.rollout?.freezeOverride {
      return .open(over: override)
    }
    run.report.freeze = freeze
    return run.options.plansAhead ? .open(over: nil) : .closed(freeze)
  }

  private func reportRefusals(_ refusals: [RolloutQueue.Refusal], _ finished: Observer)
    async throws
  {
    for refusal in refusals where !reported.contains(refusal.facts.commit) {
      let result: CommitResult = try await run.refuse(refusal.facts, refusal.diagnostics)
      reported.insert(refusal.facts.commit)
      run.gateMemory.unrefused.remove(refusal.facts.commit)
      run.report.count(result, of: refusal.facts.commit)
      finished(refusal.facts, result)
    }
  }

  // MARK: - The queue's actions

  /// Carries out the queue's next action.
  ///
  /// - Returns: false if there is nothing more to do.
  private func act(on queue: RolloutQueue, _ finished: Observer) async throws -> Bool {
    if try await transferRejection(in: queue) { return true }
    let freshness: RolloutQueue.Freshness = await freshness(of: queue)
    let staleTip: CommitID? = freshness == .current ? nil : run.tip
    try await records.forgetFailures { queue.hasReleased($0, staleTip: staleTip) }
    switch queue.action(in: try await situation(of: queue, freshness)) {
    case .applyFirst: release = Release(.unstaged, count: 1, of: queue)
    case .promote:
      release = Release(.passed(attempt: records.rollout?.attempt), count: .max, of: queue)
    case .supersede(let commits, let revert): try await records.supersede(commits, by: revert)
    case .withdraw: try await records.write(records.removal(of: records.current))
    case .start where run.options.plansAhead: await planRollout(of: queue)
    case .start:
      try await records.deleteRefusals(of: queue.entries)
      try await candidates.startRollout(of: queue)
    case .skip(let count): try await records.skip(Array(queue.entries.prefix(count)), of: queue)
    case .retry(let commits): try await records.liftHolds(of: commits, in: queue)
    case .refuseDecision(let reason):
      try await records.write(records.answering(.refused, because: reason))
    case .wait:
      try await records.deleteRefusals(of: queue.entries)
      try await reportRefusals(queue.refusals, finished)
      try await records.listWaitingCommits(of: queue)
      // A single run does not wait for a rollout of commits that it lacks.
      if !run.options.isRepeated, records.rollout != nil, queue.entries.isEmpty {
        run.report.rollout = nil
      }
      return false
    }
    return true
  }

  /// Finds out whether commits that the records name, and the queue lacks, are really gone from the branch.
  ///
  /// Only a fetch that begins after the records were read can show that, so a loop makes one in that case.
  private func freshness(of queue: RolloutQueue) async -> RolloutQueue.Freshness {
    guard run.options.staleness == nil else { return .outdated }
    guard run.options.isRepeated else { return run.options.acceptsRewrite ? .current : .unknown }
    var named: [CommitID] = records.rollout?.commits.map(\.commit) ?? []
    named += [records.current, records.failed].compactMap { $0.content?.failure?.commit }
    if let request = records.request { named.append(request.commit) }
    guard queue.isComplete, named.contains(where: { queue.positions[$0] == nil }) else {
      return .current
    }
    do {
      try await run.source.refresh()
      return try await run.source.tip() == run.tip ? .current : .outdated
    } catch {
      // The loop's next fetch reports the error.
      return .outdated
    }
  }

  private func situation(of queue: RolloutQueue, _ freshness: RolloutQueue.Freshness)
    async throws
    -> RolloutQueue.Situation
  {
    var situation: RolloutQueue.Situation = RolloutQueue.Situation(
      rollout: records.rollout, freshness: freshness, decision: records.request)
    if let rollout = records.rollout {
      situation.isIntact = try await candidates.isIntact(rollout)
      if situation.isIntact {
        situation.isIntact = try await !candidates.hasOutdatedSecrets(rollout, in: queue)
      }
    }
    guard let request = records.request, request.action == .skip else { return situation }
    situation.laterRejections = Set(
      run.actual.rejectionRevisions.filter { $0.value > records.decision.modRevision }.keys)
    if let entry = queue.entries.first(where: { $0.commit == request.commit }) {
      situation.carriesRefused = try await builder.carriesRefusedChanges(entry)
    } else if let hold = queue.holds.first(where: { $0.commit == request.commit }) {
      let proposal = RolloutQueue.Proposal(
        state: hold.state, changes: hold.state.changes(since: queue.baseState))
      situation.carriesRefused = try await builder.carriesRefusedChanges(
        queue.entry(for: run.source.facts(of: hold.commit), proposal))
    }
    return situation
  }

  /// Notes the next rollout in a plan, and continues as if it had passed.
  private func planRollout(of queue: RolloutQueue) async {
    let batch: [RolloutRecord.Commit] = await candidates.batch(of: queue)
    run.report.plannedRollouts.append(
      PlannedRollout(
        commits: batch, settings: queue.settings.resolved(for: batch.flatMap(\.folders))))
    release = Release(.planned, count: batch.count, of: queue)
  }
}
