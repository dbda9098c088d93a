import RecordModel
import StoreModel

/// The decisions about a running rollout, as a value: it turns observations of the store into transactions.
/// `RolloutMonitor` reads the store and commits them.
///
/// It never assumes that a transaction was applied. The next observation shows that.
struct RolloutState: Sendable {
  /// The readers of a source's records. With permissions on, they include users who may not read its keys.
  enum Readers: Sendable { case unrestricted, allTeams }

  /// The store's content at one poll.
  struct Observation: Sendable {
    var rollout: StoredRollout
    /// An approval that has no answer yet.
    var approval: PendingDecision?
    var candidate: CandidateIndex
    /// The consumer records and markers, all of one revision.
    var consumers: [StoredItem]
    /// The error, if the reconciler may not read the consumers.
    var denial: String?
    /// The lease for the selections; nil if the record's lease has expired.
    var lease: Int64?
    /// Monotonic times before and after the reads.
    var start: Duration
    var end: Duration
    /// The time in the format of RFC 3339.
    var time: String
    var readers: Readers
  }

  struct Step: Sendable {
    var transaction: StoreTransaction?
    var queries: [CheckQuery] = []
    /// Longest time until the next observation.
    var pause: Duration = .zero
  }

  /// The part of a rollout that has a bake time of its own.
  private struct Stage: Equatable {
    var attempt: Int64
    var step: Int
    var isBaked: Bool
  }

  private let ttl: Duration
  private var stage: Stage?
  /// The candidate's keys and revisions when this attempt was first observed.
  private var changes: [[UInt8]: Int64] = [:]
  private var checks: CheckSchedule
  private var healthy: Stopwatch = Stopwatch()
  /// Time since the rollout was last known to be healthy.
  private var stalled: Stopwatch = Stopwatch()
  /// The time at which the bake was first seen to be over.
  private var bakedAt: Duration?
  /// The number for the selections, which canaries repeat; 0 before the first call. See `Selection.rollCall`.
  private var rollCall: Int = 0
  /// The first number that was written after the bake; nil during the bake.
  private var callAfterBake: Int?
  private var faults = FaultVerdicts()
  private var onceHealthy: Set<Int64> = []
  private var evidence = BakeEvidence()
  /// Time for which only later commits of the batch have kept the step from passing.
  private var heldUp = Stopwatch()
  private var lastWrite: Duration?

  init(_ options: RolloutOptions) {
    ttl = options.selectionTTL
    checks = CheckSchedule(options.checks)
  }

  mutating func take(_ reading: CheckReading, for query: CheckQuery) {
    checks.take(reading, for: query)
  }

  /// Notes that the store could not be read. The time until the next observation does not count.
  mutating func interrupt() {
    healthy.stop()
    stalled.stop()
  }

  /// Decides about a rollout that has neither passed nor failed.
  mutating func step(_ seen: Observation) throws -> Step {
    let stored: RolloutRecord = seen.rollout.record
    adopt(stored, seen)
    guard seen.lease != nil, !seen.rollout.isSuspended, seen.rollout.head == stored.base,
      seen.candidate.changes == changes
    else { return Step(transaction: seen.rollout.withdrawing()) }
    let now: Int64 = secondsSince1970(ofTimestamp: seen.time) ?? 0
    var census = CanaryCensus(of: stored, in: seen, by: evidence, onceHealthy: onceHealthy)
    let repeated: [RolloutFault] = faults.observe(&census, evidence: &evidence, at: now)
    onceHealthy = census.healthySoFar.union(faults.downInstances)
    checks.requests = census.requests(of: checks.checks)
    rollCall = seen.candidate.rollCall
    var next: RolloutRecord = stored
    next.checks = checks.readings
    next.untried = census.untried(by: evidence)
    next.untriedPrograms = census.untriedPrograms(now: now)
    next.unstarted = faults.unstarted(in: census)
    next.baselines = census.baselines(for: checks.checks)
    let failures: [RolloutFault] =
      census.rejections(readBy: seen.readers) + repeated + checks.faults(of: stored)
    next.prefixes = counts(of: census, provenBy: evidence)
    for commit in stored.commits {
      if let fault = failures.first(where: { $0.failure.commit == commit.commit }) {
        return try fail(next, because: fault, seen)
      }
    }
    let answer: PendingDecision? = seen.approval?.answered(in: &next)
    if let abort = try answer?.abort(of: seen.rollout) { return Step(transaction: abort) }
    if stored.lease == nil || stored.bakeSeconds == 0 && census.needsBake {
      return try enter(step: stored.step, of: next, answer, seen)
    }
    if stored.bakeSeconds > 0 { next.bakeSeconds = max(stored.bakeSeconds, census.leaseSeconds) }
    let doubts: [RolloutDoubt] = measure(&next, census, seen)
    let doubt: RolloutDoubt? = doubts.min { $0.grace < $1.grace }
    if deferLaterCommits(of: &next, doubts: doubts, seen) {
      return Step(transaction: try write(next, [], answer, seen))
    }
    if next.phase == .stalled, let doubt, stalled.total >= .seconds(next.settings.timeoutSeconds) {
      let reason: String = "inconclusive after \(next.stalledSeconds)s: \(doubt.reason)"
      let commit: CommitID = doubt.commit ?? stored.commits[0].commit
      return try fail(next, because: RolloutFault(.inconclusive, of: commit, reason), seen)
    }
    let selections: [StoreTransaction.LeasedPut] = try outdatedSelections(census, seen)
    guard doubt == nil, selections.isEmpty, !census.groups.contains(where: evidence.needsProof),
      let bakedAt, checks.hasReadings(since: bakedAt)
    else {
      return try proceed(with: next, selections, answer, doubt, seen)
    }
    if !next.unapproved.isEmpty {
      next.phase = .approval
      return try proceed(with: next, [], answer, nil, seen)
    }
    guard next.step == next.settings.steps.count else {
      return try enter(step: next.step + 1, of: next, answer, seen)
    }
    next.phase = .passed
    return Step(transaction: try write(next, [], answer, seen))
  }

  /// Returns the canaries that a changed record would have.
  private func census(of record: RolloutRecord, _ seen: Observation) -> CanaryCensus {
    var census = CanaryCensus(of: record, in: seen, by: evidence, onceHealthy: onceHealthy)
    census.select(under: faults)
    return census
  }

  // MARK: - Time

  /// Continues from the record. Saved time and this monitor's own count are both lower bounds of the true healthy
  /// time, so the greater one holds. They are never added.
  private mutating func adopt(_ record: RolloutRecord, _ seen: Observation) {
    let current: Stage = Stage(
      attempt: record.attempt, step: record.step,
      isBaked: record.lease != nil && record.bakeSeconds > 0)
    if current.attempt != stage?.attempt {
      changes = seen.candidate.changes
      faults = FaultVerdicts(of: record)
    }
    let saved: Duration = .seconds(record.elapsedSeconds ?? record.healthySeconds)
    if current != stage || saved > healthy.total {
      healthy = Stopwatch(total: saved)
      evidence = BakeEvidence(of: record)
    }
    guard current != stage else { return }
    stage = current
    stalled = Stopwatch(total: .seconds(record.stalledSeconds))
    heldUp = Stopwatch()
    bakedAt = nil
    callAfterBake = nil
    checks.restart(from: record.checks)
  }

  /// Counts the time since the last observation, and sets the record's times, phase and reason.
  ///
  /// - Returns: the reasons why the rollout is not known to be healthy.
  private mutating func measure(
    _ record: inout RolloutRecord, _ census: CanaryCensus, _ seen: Observation
  ) -> [RolloutDoubt] {
    var doubts: [RolloutDoubt] =
      seen.doubts + census.doubts + census.unmatched(among: checks.checks)
      + checks.doubts(about: record, healthy: healthy.total, at: seen.end)
    doubts = faults.explaining(doubts, in: census)
    if doubts.isEmpty { healthy.run(from: seen.start, to: seen.end) } else { healthy.stop() }
    bakedAt = healthy.total >= .seconds(record.bakeSeconds) ? bakedAt ?? seen.end : nil
    callAfterBake = bakedAt != nil && record.bakeSeconds > 0 ? callAfterBake ?? rollCall &+ 1 : nil
    evidence.observe(
      census, healthy: healthy.total, bake: .seconds(record.bakeSeconds),
      rollCall: seen.candidate.rollCall, at: seen.end)
    if bakedAt != nil, doubts.isEmpty { doubts = doubtsAfterBake(of: record, census) }
    record.prefixes = counts(of: census, provenBy: evidence)
    record.untried = census.untried(by: evidence)
    let doubt: RolloutDoubt? = doubts.min { $0.grace < $1.grace }
    if doubt == nil { stalled = Stopwatch() } else { stalled.run(from: seen.start, to: seen.end) }
    if let doubt, record.phase == .stalled || stalled.total >= doubt.grace {
      record.phase = .stalled
    } else if record.phase != .approval || record.unapproved.isEmpty || bakedAt == nil
      || census.groups.contains(where: evidence.needsProof)
    {
      record.phase = .baking
    }
    record.healthySeconds = min(
      record.bakeSeconds,
      Int(evidence.progress(in: census, healthy: healthy.total).components.seconds))
    // A record that awaits approval is not rewritten just because time passes.
    if record.phase != .approval { record.elapsedSeconds = healthy.seconds }
    record.stalledSeconds = record.phase == .stalled ? stalled.seconds : 0
    record.reason = record.phase == .stalled ? doubt.map { oneLine($0.reason) } : nil
    return doubts
  }

  private mutating func doubtsAfterBake(of record: RolloutRecord, _ census: CanaryCensus)
    -> [RolloutDoubt]
  {
    let bake: Duration = .seconds(record.bakeSeconds)
    let held: [RolloutDoubt] = faults.explaining(faults.doubtsAfterBake(in: census), in: census)
    var doubts: [RolloutDoubt] =
      held
      + census.doubtsAfterBake(rollCall: callAfterBake.map { max($0, evidence.firstRollCall ?? 0) })
      + checks.doubtsAfterBake(about: record)
    if doubts.isEmpty {
      evidence.conclude(census, bake: bake, isMeasured: checks.hasReadings)
      faults.noteProofs(in: census, by: evidence)
    }
    rollCall = max(rollCall, callAfterBake ?? 0, evidence.latestEnd?.rollCall ?? 0)
    guard held.isEmpty, checks.hasReadings(since: .zero) else { return doubts }
    for group in census.groups
    where evidence.needsProof(group)
      && healthy.total - evidence.lastSetback(of: group) >= bake * MonitorLimits.bakeAttempts
    {
      doubts.append(
        RolloutDoubt(
          reason:
            "no canary of \(group.prefix) has lasted for the whole bake of \(record.bakeSeconds)s: "
            + "find out why they exit, pause deployments, or shorten the bake",
          commit: group.commit, grace: MonitorLimits.responseGrace))
    }
    return doubts
  }

  private func counts(of census: CanaryCensus, provenBy evidence: BakeEvidence)
    -> [RolloutRecord.Prefix]
  {
    let limit: Int = min(
      MonitorLimits.namedCanaries, 1 + MonitorLimits.allNamedCanaries / max(1, census.groups.count))
    return census.groups.compactMap { group in
      guard var counts: RolloutRecord.Prefix = group.counts else { return nil }
      evidence.write(to: &counts, of: group, limit: limit)
      counts.faults = faults[group].record
      counts.lost = faults[group].down.lost
      return counts
    }
  }

  // MARK: - Transitions

  /// Takes commits out of the batch if they have held up earlier ones for too long.
  ///
  /// - Returns: true if the batch has changed.
  private mutating func deferLaterCommits(
    of record: inout RolloutRecord, doubts: [RolloutDoubt], _ seen: Observation
  ) -> Bool {
    var waiting: [CommitID?] = doubts.map { $0.mayDefer ? $0.commit : nil }
    if doubts.isEmpty, bakedAt != nil {
      waiting = record.prefixes.filter { $0.canaries != nil && $0.provenBy == nil }.map(\.commit)
      if waiting.isEmpty { waiting = record.unapproved.map(\.commit) }
    }
    guard !waiting.contains(nil),
      let first = record.commits.firstIndex(where: { waiting.contains($0.commit) }), first > 0
    else {
      heldUp = Stopwatch()
      return false
    }
    heldUp.run(from: seen.start, to: seen.end)
    let normal: Duration = min(doubts.map(\.grace).min() ?? .zero, MonitorLimits.pendingGrace)
    guard heldUp.total >= max(normal, MonitorLimits.batchGrace) else { return false }
    record.deferred = record.commits[first...] + (record.deferred ?? [])
    record.queue = Array((record.commits[first...] + record.queue).prefix(RolloutRecord.queueLimit))
    record.queueLength += record.commits.count - first
    record.commits.removeSubrange(first...)
    return true
  }

  /// Rejects a commit. The earlier ones of its batch keep their step, their bake and their approvals.
  private mutating func fail(
    _ record: RolloutRecord, because fault: RolloutFault, _ seen: Observation
  ) throws -> Step {
    var rollout: StoredRollout = seen.rollout
    rollout.record = record
    let rest: RolloutRecord? = record.continuing(before: fault.failure.commit)
    var transaction: StoreTransaction = try rollout.failing(
      fault.failure, reason: oneLine(fault.reason), time: seen.time, continuingWith: rest)
    if let rest {
      stalled = Stopwatch()
      transaction.leasedPuts = try outdatedSelections(census(of: rest, seen), seen)
    }
    return Step(transaction: transaction)
  }

  /// Starts a step, or the bake of a step that had no canary so far.
  private mutating func enter(
    step: Int, of record: RolloutRecord, _ answer: PendingDecision?, _ seen: Observation
  ) throws -> Step {
    var next: RolloutRecord = record
    next.step = step
    next.phase = .baking
    next.reason = nil
    next.lease = seen.lease
    next.healthySeconds = 0
    next.elapsedSeconds = 0
    next.stalledSeconds = 0
    next.bakeSeconds = 0
    let census: CanaryCensus = census(of: next, seen)
    next.prefixes = counts(of: census, provenBy: BakeEvidence())
    if census.needsBake {
      next.bakeSeconds = max(1, next.settings.steps[step - 1].bakeSeconds, census.leaseSeconds)
      next.checks = census.requests(of: checks.checks).map {
        CheckReading(name: $0.name, folder: $0.folder, result: .waiting)
      }
    }
    return Step(transaction: try write(next, outdatedSelections(census, seen), answer, seen))
  }

  /// Stays in the step, and saves the record if that is due.
  private mutating func proceed(
    with next: RolloutRecord, _ selections: [StoreTransaction.LeasedPut],
    _ answer: PendingDecision?, _ doubt: RolloutDoubt?, _ seen: Observation
  ) throws -> Step {
    let stored: RolloutRecord = seen.rollout.record
    let due = checks.start(
      healthy: healthy.total, bakedAt: bakedAt.map { max($0, evidence.latestEnd?.time ?? $0) },
      at: seen.end)
    var step: Step = Step(queries: due.queries, pause: due.pause)
    var untimed: RolloutRecord = next
    untimed.healthySeconds = stored.healthySeconds
    untimed.elapsedSeconds = stored.elapsedSeconds
    untimed.stalledSeconds = stored.stalledSeconds
    // A short bake is saved more often, so that its progress is visible and survives a failover.
    let total: Int = next.phase == .stalled ? next.settings.timeoutSeconds : next.bakeSeconds
    let saveInterval: Duration = min(
      MonitorLimits.saveInterval, max(MonitorLimits.updateInterval, .seconds(total) / 20))
    let interval: Duration = untimed == stored ? saveInterval : MonitorLimits.updateInterval
    let isDue: Bool = lastWrite.map { seen.end - $0 >= interval } ?? true
    if next.phase != stored.phase || !selections.isEmpty || answer != nil || next != stored && isDue
    {
      step.transaction = try write(next, selections, answer, seen)
    } else if next != stored {
      step.pause = min(step.pause, interval)
    }
    let isHeldUp: Bool =
      next.phase == .approval && next.unapproved.first?.commit != next.commits.first?.commit
    if !selections.isEmpty {
      step.pause = .zero
    } else if next.phase == .stalled {
      step.pause = min(step.pause, saveInterval)
    } else if doubt != nil || isHeldUp {
      step.pause = min(step.pause, MonitorLimits.retryPause)
    } else if bakedAt == nil {
      step.pause = min(step.pause, saveInterval, .seconds(next.bakeSeconds) - healthy.total)
    }
    return step
  }

  /// Returns the selections that differ from the stored ones. Empty ones come first, since an instance needs
  /// those of all its prefixes.
  private func outdatedSelections(
    _ census: CanaryCensus, _ seen: Observation
  ) throws -> [StoreTransaction.LeasedPut] {
    guard let lease: Int64 = seen.lease else { return [] }
    // Reconcilers whose settings differ must not rewrite each other's selections.
    let outdated = census.selections(
      ttlSeconds: seen.candidate.ttlSeconds ?? Int(ttl.components.seconds), rollCall: rollCall
    )
    .filter { seen.candidate.selections[Array($0.prefix.utf8)] != $0.selection }
    .sorted { $0.selection.entries.count < $1.selection.entries.count }
    return try outdated.prefix(MonitorLimits.keysPerTransaction).map {
      StoreTransaction.LeasedPut(
        key: CandidateKeys.selection(for: $0.prefix), value: try ReservedKeys.encode($0.selection),
        lease: lease)
    }
  }

  private mutating func write(
    _ record: RolloutRecord, _ selections: [StoreTransaction.LeasedPut], _ answer: PendingDecision?,
    _ seen: Observation
  ) throws -> StoreTransaction {
    lastWrite = seen.end
    var transaction: StoreTransaction = try seen.rollout.replacing(with: record)
    transaction.leasedPuts = selections
    return transaction.merging(try answer?.transaction(of: seen.rollout.source))
  }
}
