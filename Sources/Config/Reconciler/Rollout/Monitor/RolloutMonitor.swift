package import RecordModel
import Records
import StoreModel

/// The owner of a `RolloutState`: each poll reads the store, asks the state, and commits its transaction.
///
/// It starts no task and never sleeps, so a simulation can drive it. `RolloutSupervisor` does so in a process.
package struct RolloutMonitor: Sendable {
  /// The work that a poll leaves to its caller.
  package struct Poll: Sendable {
    /// Longest time until the next poll.
    package var pause: Duration
    /// True if a run of the reconciler has something to do.
    package var wakesLoop: Bool = false
    /// Readings to take, and to pass to `take`.
    package var checks: [CheckQuery] = []
    package var failure: (any Error)?
  }

  /// The record as the last poll read it.
  package private(set) var record: RolloutRecord?
  private let target: any ConfigTarget
  private let clock: ReconcilerClock
  private let source: String
  private let ttl: Duration
  private var state: RolloutState
  private var sweeper: MarkerSweeper
  /// The lease of the selections. It serves the following rollouts too, and expires after the last.
  private var lease: (id: Int64, renewedAt: Duration?)?
  /// The candidate, and the listing of keys that it was read for; nil once its attempt has ended.
  private var cached: (listing: [[UInt8]: Int64], index: CandidateIndex)?
  private var readers: (attempt: Int64, value: RolloutState.Readers)?

  package init(_ reconciler: SourceReconciler, source: String) {
    target = reconciler.target
    clock = reconciler.clock
    self.source = source
    ttl = reconciler.rollout.selectionTTL
    state = RolloutState(reconciler.rollout)
    sweeper = MarkerSweeper(source: source, target: reconciler.target)
  }

  package mutating func take(_ reading: CheckReading, for query: CheckQuery) {
    state.take(reading, for: query)
  }

  package mutating func poll() async -> Poll {
    var poll: Poll = Poll(pause: MonitorLimits.idleInterval)
    do {
      try await complete(&poll)
    } catch {
      state.interrupt()
      // The cause may be that the lease has expired.
      lease?.renewedAt = nil
      poll.failure = error
      poll.pause = MonitorLimits.retryPause
    }
    poll.pause = max(poll.pause, MonitorLimits.shortestPause)
    return poll
  }

  private mutating func complete(_ poll: inout Poll) async throws {
    let start: Duration = clock.uptime()
    // The decision comes first, so that it is never judged by a record older than the operator's.
    let decision: PendingDecision? = try await unansweredDecision()
    let rollout: StoredRollout? = try await StoredRollout.read(of: source, from: target)
    let approval: PendingDecision? = decision?.decision.action.isForMonitor == true ? decision : nil
    let hasShrunk: Bool = rollout?.record.commits.count ?? .max < record?.commits.count ?? 0
    let hasEnded: Bool = follow(rollout?.record) || hasShrunk
    poll.wakesLoop = hasEnded || record?.phase == .passed || decision != nil && approval == nil
    var transaction: StoreTransaction?
    if let rollout, rollout.record.isMonitored {
      let origin: StoreOrigin = try await target.origin()
      // The rollout of a backup may since have been aborted.
      let step: RolloutState.Step =
        origin.predatesRestore(rollout.revision)
        ? RolloutState.Step(transaction: rollout.withdrawing())
        : try state.step(await observe(rollout, approval, in: origin, since: start))
      transaction = step.transaction
      poll.checks = step.queries
      poll.pause = step.pause
    } else if let approval {
      let reason: String =
        approval.decision.action == .abort
        ? "the rollout has already ended; 'configsync reject' holds a commit that still waits"
        : "no rollout is awaiting approval"
      transaction = try approval.answered(.refused, because: reason).transaction(of: source)
    } else if let rollout, rollout.record.phase == .failed {
      transaction = try await leftovers(of: rollout)
    }
    if let record, record.phase != .failed {
      poll.pause = min(poll.pause, MonitorLimits.pollInterval, ttl / 4)
      // Canaries keep the candidate until the commits are applied.
      if record.phase == .passed, let id: Int64 = record.lease { _ = try await renew(id) }
    }
    if let transaction {
      let outcome: CommitOutcome = try await target.commit(transaction)
      if outcome == .fenced || record?.isMonitored != true { poll.pause = .zero }
    } else {
      try await sweeper.sweep(besides: rollout, at: clock.uptime())
    }
    if sweeper.isPending { poll.pause = min(poll.pause, MonitorLimits.pollInterval) }
  }

  /// Notes the record that was read.
  ///
  /// - Returns: true if the rollout of the last poll has failed or is gone.
  private mutating func follow(_ next: RolloutRecord?) -> Bool {
    defer { record = next }
    guard let last: RolloutRecord = record, last.phase != .failed,
      next?.attempt != last.attempt || next?.phase == .failed
    else { return false }
    sweeper.schedule(under: last.consumers, at: clock.uptime())
    cached = nil
    return true
  }

  /// Returns the deletion of a failed rollout's candidate; nil if it is gone. An operator who aborts a rollout
  /// may not write candidates, and leaves that to the reconciler.
  private func leftovers(of rollout: StoredRollout) async throws -> StoreTransaction? {
    for span in rollout.record.candidateSpans where rollout.record.candidateKeys > 0 {
      var query: RecordQuery = RecordQuery(keysIn: span)
      query.limit = 1
      guard try await !target.records(matching: query).records.isEmpty else { continue }
      return StoreTransaction(fences: rollout.fences, ranges: rollout.record.candidateSpans)
    }
    return nil
  }

  private func unansweredDecision() async throws -> PendingDecision? {
    guard
      let item: StoredItem = try await target.item(ReservedKeys.decision(of: source)),
      // A decision that can't be read has no effect, and the next one replaces it.
      var decision: RolloutDecision = try? ReservedKeys.decode(from: item.value),
      decision.answer == nil
    else { return nil }
    decision.sign(as: try await target.author(of: item.key, at: item.modRevision))
    return PendingDecision(decision: decision, fence: StoreTransaction.Fence(item))
  }

  private mutating func observe(
    _ rollout: StoredRollout, _ approval: PendingDecision?, in origin: StoreOrigin,
    since start: Duration
  ) async throws -> RolloutState.Observation {
    let lease: Int64? = try await lease(for: rollout.record)
    let candidate: CandidateIndex = try await candidate(of: rollout.record)
    if readers?.attempt != rollout.record.attempt {
      readers = (rollout.record.attempt, await target.restrictsAccess() ? .allTeams : .unrestricted)
    }
    var consumers: [StoredItem] = []
    var denial: String?
    do {
      consumers = try await target.items(under: rollout.record.consumers).filter {
        !origin.hasEnded(key: $0.key, value: $0.value, modRevision: $0.modRevision)
      }
    } catch let failure as StoreFailure where failure.kind == .refused {
      denial = failure.description
    }
    return RolloutState.Observation(
      rollout: rollout, approval: approval, candidate: candidate, consumers: consumers,
      denial: denial, lease: lease, start: start, end: clock.uptime(),
      time: timestamp(secondsSince1970: clock.now()), readers: readers?.value ?? .allTeams)
  }

  /// Reads the candidate's keys, and the values of its selections if a key has changed. It reads no other value.
  private mutating func candidate(of record: RolloutRecord) async throws -> CandidateIndex {
    var keys: [StoredRecord] = []
    for span in record.candidateSpans {
      keys += try await target.records(matching: RecordQuery(keysIn: span)).records
    }
    let listing: [[UInt8]: Int64] = Dictionary(keys.map { ($0.key, $0.modRevision) }) { $1 }
    if let cached, cached.listing == listing { return cached.index }
    for index in keys.indices {
      guard case .selection? = CandidateKey(keys[index].key) else { continue }
      keys[index].value = try await target.item(keys[index].key)?.value ?? []
    }
    let index: CandidateIndex = CandidateIndex(keys, of: record)
    cached = (listing, index)
    return index
  }

  /// Returns a valid lease for a rollout's selections; nil if its lease has expired.
  private mutating func lease(for record: RolloutRecord) async throws -> Int64? {
    if let id: Int64 = record.lease { return try await renew(id) ? id : nil }
    if let id: Int64 = lease?.id, try await renew(id) { return id }
    let now: Duration = clock.uptime()
    let id: Int64 = try await target.grantLease(seconds: max(1, ttl.components.seconds))
    lease = (id, now)
    return id
  }

  /// Renews a lease if that is due.
  ///
  /// - Returns: false if it has expired.
  private mutating func renew(_ id: Int64) async throws -> Bool {
    let now: Duration = clock.uptime()
    // A predecessor may have granted the lease with a shorter lifetime than this reconciler's setting.
    let interval: Duration = min(ttl / 8, MonitorLimits.pollInterval / 2)
    if lease?.id == id, let last: Duration = lease?.renewedAt, now - last < interval { return true }
    lease = try await target.renewLease(id) ? (id, now) : nil
    return lease != nil
  }
}

extension RolloutRecord {
  /// True until the rollout has passed or failed.
  var isMonitored: Bool { phase != .passed && phase != .failed }

  /// The folder of the records of the source's consumers.
  var consumers: String { ReservedKeys.consumers(of: ConfigPath(key: prefix).folder.inside) }
}
