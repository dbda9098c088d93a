import Compiler
import HostSystem
import RecordModel

/// Hands a run the revisions that it may write. `Backlog` decides what comes next and, with `rollout`
/// settings, `RolloutQueue` decides when. The gate carries that out, and never applies a commit itself.
final class RolloutGate {
  typealias Observer = SourceRun.Observer

  enum FreezeState {
    case open(over: CommitRecord.Override?)
    case closed(Freeze)
  }

  let host: any GateHost
  let memory: GateMemory
  let records: GateRecords
  /// True if the store had no commit when the run began. A first sync is never staged.
  let isFirstSync: Bool
  let builder: QueueBuilder
  let candidates: CandidateWriter
  /// The commits after the live one.
  private(set) var commits: ArraySlice<CommitID> = []
  /// See `CommitRecord.replayEnd`.
  private(set) var replayEnd: CommitID?
  var release: Release?
  /// The refused commits that the run has reported.
  private var reported: Set<CommitID> = []
  /// The amendments that the store's checks have refused in this run.
  private(set) var failedAmendments: Set<CommitID> = []
  /// The revert that is being written ahead of the branch.
  var pendingRevert: CommitID?
  /// The error that keeps the next commit from going live. Only a rollback can pass it.
  var outage: (any Error)?
  /// The writes that were fenced since a commit last went live; nil while no commit is staged.
  private var conflicts: Int?

  // The gate's part of `ReconcileReport`.
  private var freeze: Freeze?
  private var unstagedKeys: Set<ConfigPath> = []
  var plannedRollouts: [PlannedRollout] = []
  var isRolloutForeign: Bool = false
  var impasse: String?

  init(host: any GateHost, memory: GateMemory) {
    self.host = host
    self.memory = memory
    records = GateRecords(host: host, memory: memory)
    isFirstSync = host.actual.head == nil
    builder = QueueBuilder(host: host, memory: memory, records: records)
    candidates = CandidateWriter(host: host, memory: memory, records: records, builder: builder)
  }

  func enqueue(_ commits: [CommitID]) {
    self.commits = commits[...]
    let startsReplay: Bool =
      isFirstSync || host.actual.mode == .replaying
      || host.options.history == .full && !host.options.isRepeated
    replayEnd =
      startsReplay
      ? commits.last : host.actual.headRecord?.replayEnd.flatMap { commits.contains($0) ? $0 : nil }
  }

  /// Returns the next revision to write; nil if there is none, or if all must wait.
  ///
  /// - Parameter finished: gets the commits that the gate refuses on the way.
  func nextTurn(reporting finished: Observer) async throws -> CommitTurn? {
    while true {
      try Task.checkCancellation()
      Watchdog.noteProgress()
      if let turn: CommitTurn = try await releasedTurn(reporting: finished) { return turn }
      let settings: RolloutSettings? = try await settings(before: commits.first)
      conflicts = settings == nil ? nil : conflicts ?? 0
      if settings == nil { try await close() } else if !records.isRead { try await records.read() }
      guard let files: LiveFiles = host.actual.liveFiles,
        try await needsBacklog(after: files) || settings != nil
      else { return try await directTurn() }
      switch try await decide(after: files, under: settings, reporting: finished) {
      case .turn(let turn): return turn
      case .again: continue
      case .done: return nil
      }
    }
  }

  /// Notes the result of a turn.
  func end(_ turn: CommitTurn, with result: CommitResult) async throws {
    pendingRevert = nil
    let commit: CommitID = turn.facts.commit
    let entry: RolloutQueue.Entry? = release?.entries.popFirst()
    if case .refused(let diagnostics) = result {
      builder.refused[commit] = diagnostics
      reported.insert(commit)
      failedAmendments.insert(commit)
      release = nil
      return
    }
    conflicts? = 0
    if turn.files == nil {
      if let index: Int = commits.firstIndex(of: commit) { commits = commits[(index + 1)...] }
      replayEnd = turn.replayEnd
      memory.unrefused.remove(commit)
    }
    if let entry {
      if host.options.plansAhead, release?.queue.isStaged == true {
        unstagedKeys.formUnion(entry.unstagedKeys)
      }
      memory.remember(
        PublishedState(entry.proposal.keys, entry.proposal.settings), of: LiveFiles(commit))
      let pair = GateMemory.Pair(commit: commit, base: entry.base)
      memory.examinations[pair] = nil
      builder.verdicts[pair] = nil
    }
    if let edits: StoreTransaction = turn.passage?.edits,
      !edits.puts.isEmpty || !edits.deletes.isEmpty
    {
      try await records.read()
    }
  }

  /// Continues after an error, or rethrows it.
  func recover(from error: any Error) async throws {
    release = nil
    if let revert: CommitID = pendingRevert.take(),
      case .target(let failure)? = error as? ReconcileError, failure.kind == .refused
    {
      // A smaller rollback after it may still fit into a transaction.
      failedAmendments.insert(revert)
      outage = outage ?? error
      return
    }
    switch error as? ReconcileError {
    case .fenced where conflicts.map({ $0 < SourceRun.attempts }) == true:
      // The monitor and operators write the gate's records too.
      conflicts? += 1
      try await records.reread()
    case .uncompiled where outage == nil: outage = error
    case .target(let failure) where outage == nil && failure.kind == .refused: outage = error
    default: throw error
    }
  }

  func describe(in report: inout ReconcileReport) {
    report.rollout = isRolloutForeign ? nil : records.current.content ?? records.failed.content
    report.freeze = freeze
    report.plannedRollouts = plannedRollouts
    report.unstagedKeys = unstagedKeys
    report.impasse = impasse
    report.timings.compile += builder.compileTime
  }

  // MARK: - Turns

  /// Returns false if no other commit can affect the next one.
  private func needsBacklog(after files: LiveFiles) async throws -> Bool {
    if files.isAhead { return true }
    guard replayEnd != commits.last, let next: CommitID = commits.first else { return false }
    if commits.count > 1 || reported.contains(next) { return true }
    if try await finder.joinsRevertWithRejected(next) { return true }
    return try await !finder.claims(in: next, after: files.commit).isEmpty
  }

  private func directTurn() async throws -> CommitTurn? {
    if let outage { throw outage }
    guard let commit: CommitID = commits.popFirst(),
      case .open(let override) = try await freezeState(before: commit)
    else { return nil }
    if commit == replayEnd { replayEnd = nil }
    return CommitTurn(
      facts: try await host.summary(of: commit, by: host.makeJudge()).facts,
      verdict: host.actual.head.flatMap {
        builder.verdicts[GateMemory.Pair(commit: commit, base: $0)]
      },
      freezeOverride: override, successor: commits.first, replayEnd: replayEnd)
  }

  private func releasedTurn(reporting finished: Observer) async throws -> CommitTurn? {
    guard let queue: RolloutQueue = release?.queue, let entry = release?.entries.first,
      let passage: GatePassage = try release?.passage(
        of: entry, after: host.actual.head, in: records),
      case .open(let override) = try await freezeState(before: entry.commit),
      let verdict: CommitJudge.Verdict = try await builder.confirm(entry, in: queue)
    else {
      release = nil
      return nil
    }
    let position: Int = queue.positions[entry.target.commit] ?? 0
    try await reportRefusals(
      queue.refusals.filter { queue.positions[$0.facts.commit] ?? 0 < position }, finished)
    var turn = CommitTurn(
      facts: entry.target, verdict: verdict, freezeOverride: override, passage: passage,
      included: entry.members.dropLast(),
      replayEnd: replayEnd.flatMap { queue.positions[$0] ?? .max > position ? $0 : nil })
    let fences: [StoreTransaction.Fence] = turn.included.suffix(QueueLimits.batch).map {
      records.rejectionFence(of: $0.commit)
    }
    turn.passage?.edits.fences += fences
    return turn
  }

  /// Releases the first entry, and those after it whose way through the gate it can't change.
  func unstagedRelease(of queue: RolloutQueue) -> Release {
    let count: Int = zip(queue.entries, queue.entries.dropFirst()).prefix {
      !$0.endsBatch && $1.folders.isEmpty
    }.count
    // The last entries of an incomplete queue may be taken back by commits that it lacks.
    return Release(.unstaged, count: 1 + (queue.isComplete ? count : count / 2), of: queue)
  }

  func freezeState(before commit: CommitID) async throws -> FreezeState {
    let windows: [FreezeWindow] = try await host.summary(of: commit, by: host.makeJudge()).freezes
    guard let freeze = try host.clock.freeze(by: windows) else { return .open(over: nil) }
    if let override = host.options.freezeOverride ?? records.rollout?.freezeOverride {
      return .open(over: override)
    }
    self.freeze = freeze
    return host.options.plansAhead ? .open(over: nil) : .closed(freeze)
  }

  func reportRefusals(_ refusals: [RolloutQueue.Refusal], _ finished: Observer) async throws {
    let refused = Set(refusals.map(\.facts.commit))
    for refusal in refusals where !reported.contains(refusal.facts.commit) {
      // A rollback that went first does not answer for the errors of the commits that it passed.
      let wentFirst: Bool = host.actual.liveFiles?.reverts.contains(refusal.facts.commit) == true
      if !wentFirst || refused.isDisjoint(with: refusal.facts.parents) {
        try await host.report(refused: refusal.facts, refusal.diagnostics, to: finished)
      }
      reported.insert(refusal.facts.commit)
      memory.unrefused.remove(refusal.facts.commit)
    }
  }
}
