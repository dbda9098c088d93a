import RecordModel
import Records

/// The gate's reads and writes of records. Every write is fenced on the head and the suspension.
final class GateRecords {
  /// A record with its revisions. The content is nil if the record is missing or corrupt.
  struct Stored<Content: Decodable> {
    var key: [UInt8] = []
    var content: Content?
    var createRevision: Int64 = 0
    var modRevision: Int64 = 0

    init() {}

    init(_ key: String, among items: [StoredItem]) {
      self.key = Array(key.utf8)
      guard let item = items.first(where: { $0.key.elementsEqual(key.utf8) }) else { return }
      content = try? ReservedKeys.decode(from: item.value)
      createRevision = item.createRevision
      modRevision = item.modRevision
    }

    var exists: Bool { modRevision != 0 }
    var fence: StoreTransaction.Fence { StoreTransaction.Fence(key: key, modRevision: modRevision) }
  }

  private let host: any GateHost
  let memory: GateMemory
  /// True once the records below have been read. A plan never reads them.
  private(set) var isRead: Bool = false
  private(set) var current: Stored<RolloutRecord> = Stored()
  /// The failed rollout that `current` has replaced.
  private(set) var failed: Stored<RolloutRecord> = Stored()
  private(set) var decision: Stored<RolloutDecision> = Stored()

  init(host: any GateHost, memory: GateMemory) {
    self.host = host
    self.memory = memory
  }

  /// The rollout that runs or has passed.
  var rollout: RolloutRecord? { current.content?.phase == .failed ? nil : current.content }

  /// The unanswered decision, unless the monitor answers it.
  var request: RolloutDecision? {
    decision.content.flatMap { $0.answer == nil && !$0.action.isForMonitor ? $0 : nil }
  }

  /// Reads the rollout, the last failure and the decision.
  func read() async throws {
    guard !host.options.plansAhead else { return }
    let name: String = host.actual.source
    let items: [StoredItem] = try await host.target.items(
      under: Array(ReservedKeys.rollout(of: name).utf8))
    let decision: StoredItem? = try await host.target.item(
      Array(ReservedKeys.decision(of: name).utf8))
    current = Stored(ReservedKeys.rollout(of: name), among: items)
    failed = Stored(ReservedKeys.failedRollout(of: name), among: items)
    self.decision = Stored(
      ReservedKeys.decision(of: name), among: decision.map { [$0] } ?? [])
    if let decision, self.decision.content != nil, self.decision.content?.answer == nil {
      let user: String? = try await host.target.author(of: decision.key, at: decision.modRevision)
      self.decision.content?.sign(as: user)
    }
    isRead = true

    // The rollout may have failed after the rejections were read.
    let failures: [CommitID] = [current, failed].compactMap {
      $0.content?.failure?.commit
    }
    if failures.contains(where: { host.actual.rejections[$0] == nil }) {
      try await host.rereadRejections()
    }
  }

  /// Reads everything again that can fence a write of the gate.
  ///
  /// - Throws: `ReconcileError.fenced` if the head or the suspension has changed.
  func reread() async throws {
    try await read()
    try await host.rereadRejections()
  }

  /// Commits a change of the gate's records, and reads them again.
  ///
  /// - Returns: the store's revision.
  /// - Throws: `ReconcileError.fenced` or `.target`.
  @discardableResult
  func write(_ edits: StoreTransaction) async throws -> Int64 {
    let base = StoreTransaction(fences: host.actual.fences, puts: [], deletes: [])
    let outcome: CommitOutcome
    do {
      outcome = try await host.target.commit(base.merging(edits))
    } catch let failure as StoreFailure {
      throw ReconcileError.target(failure)
    }
    guard case .applied(let revision) = outcome else {
      throw ReconcileError.fenced(source: host.actual.source)
    }
    try await read()
    return revision
  }

  /// Returns the edits that delete a record, and the candidate if it is that of the current rollout.
  func removal(of stored: Stored<RolloutRecord>) -> StoreTransaction {
    var edits = StoreTransaction(
      fences: [stored.fence], puts: [], deletes: [stored.key])
    // A rollout that was skipped before its start has no candidate, and needs no permission for one.
    if stored.key == current.key, stored.content?.candidateKeys != 0 {
      edits.deletedRanges = candidateRanges(of: stored.content)
    }
    return edits
  }

  /// Returns the edits that replace the current rollout.
  func replacing(with record: RolloutRecord) throws -> StoreTransaction {
    StoreTransaction(
      fences: [current.fence], puts: [(current.key, try ReservedKeys.encode(record))],
      deletes: [])
  }

  /// Returns the edits that keep a failed rollout's record when the next rollout takes its place.
  func keepingFailure() throws -> StoreTransaction {
    var edits: StoreTransaction = .nothing
    if let record = current.content, record.phase == .failed {
      edits.puts = [(failed.key, try ReservedKeys.encode(record))]
    }
    return edits
  }

  /// Returns the edits that answer the operator's request.
  func answering(_ answer: RolloutDecision.Answer, because refusal: String? = nil) throws
    -> StoreTransaction
  {
    guard var request = request else { return .nothing }
    request.answer = answer
    request.refusal = refusal
    var puts: [(key: [UInt8], value: [UInt8])] = [
      (decision.key, try ReservedKeys.encode(request))
    ]
    if answer == .done {
      puts.append(
        try RolloutEvent(request).put(
          for: request.commit, of: host.actual.source, revision: decision.modRevision))
    }
    return StoreTransaction(fences: [decision.fence], puts: puts, deletes: [])
  }

  /// Returns the ranges of a rollout's candidate; for a corrupt record, those of the live commit's prefix.
  func candidateRanges(of rollout: RolloutRecord?) -> [KeySpan] {
    rollout?.candidateSpans ?? host.actual.headRecord.map {
      CandidateKeys.spans(of: $0.path, except: $0.delegated)
    } ?? []
  }

  // MARK: - Withdrawing

  /// Withdraws the rollout without rejecting a commit, and refuses the operator's request.
  ///
  /// - Parameter reason: the answer to the request.
  func withdrawRollout(because reason: String) async throws {
    for attempt in 1...SourceRun.attempts where rollout != nil || request != nil {
      let withdrawal: StoreTransaction? = rollout == nil ? nil : removal(of: current)
      do {
        try await write(answering(.refused, because: reason).merging(withdrawal))
      } catch ReconcileError.fenced where attempt < SourceRun.attempts {
        try await reread()
      }
    }
  }

  /// Deletes the records of failed rollouts whose holds have ended, and corrupt ones.
  func forgetFailures(where isReleased: (RolloutRecord) -> Bool) async throws {
    let edits: StoreTransaction = forgetting(where: isReleased)
    if !edits.deletes.isEmpty { try await write(edits) }
  }

  // MARK: - Reverts and decisions

  /// Rejects the first of some waiting commits. The others are found again in the next queue.
  func supersede(_ commits: [CommitID], by revert: CommitID) async throws {
    let rejected: ArraySlice<CommitID> = commits.prefix(QueueLimits.batch)
    let rejection = RejectionRecord(
      by: "configsync",
      reason: RejectionRecord.supersession + "\(revert.short), which reverts or replaces it",
      time: host.now)
    var edits: StoreTransaction = .nothing
    for commit in rejected {
      edits.fences.append(rejectionFence(of: commit))
      edits.puts.append((rejectionFence(of: commit).key, try ReservedKeys.encode(rejection)))
    }
    if rollout?.commits.contains(where: { rejected.contains($0.commit) }) == true {
      edits = edits.merging(removal(of: current))
    } else if isRead {
      edits.fences.append(current.fence)
    }
    try await write(edits)
    try await host.rereadRejections()
  }

  /// Records that some entries go live without further steps. The request is answered when they are live.
  func skip(_ entries: [RolloutQueue.Entry], of queue: RolloutQueue) async throws {
    var record: RolloutRecord =
      rollout
      ?? RolloutRecord(
        attempt: decision.modRevision, base: queue.head,
        prefix: CommitRecord.prefix(of: queue.live.prefix), commits: [], settings: queue.settings,
        startedAt: host.now)
    if entries.count > record.commits.count { record.freezeOverride = host.options.freezeOverride }
    record.commits =
      record.commits.prefix(entries.count) + entries.dropFirst(record.commits.count).map(\.listed)
    record.list(waiting: queue.entries.dropFirst(entries.count))
    record.delegated = host.actual.delegated.stored
    record.phase = .passed
    record.reason = nil
    record.skip = request
    record.clearSecrets = record.clearSecrets ?? []
    var edits: StoreTransaction = try replacing(with: record).merging(keepingFailure())
    edits.fences.append(decision.fence)
    // An operator who aborts a rollout may lack the permission to delete its candidate.
    if rollout == nil, current.exists {
      edits.deletedRanges = removal(of: current).deletedRanges
    }
    try await write(edits)
  }

  /// Lifts the holds of some rejected commits from the requested commit on. If that is one of them, its
  /// rejection is deleted.
  func liftHolds(of rejected: [CommitID], in queue: RolloutQueue) async throws {
    guard let request, let position = queue.positions[request.commit] else { return }
    let start: CommitID = request.commit
    // Further holds are lifted in the next round, which then answers. Each takes two operations.
    let lifted: ArraySlice<CommitID> = rejected.prefix(QueueLimits.batch / 2)
    var edits: StoreTransaction = forgetting {
      $0.failure.map { lifted.contains($0.commit) } ?? true
    }
    edits.fences.append(decision.fence)
    if lifted.count == rejected.count, request.action == .retry {
      edits = edits.merging(try answering(.done))
    }
    for commit in lifted {
      let fence: StoreTransaction.Fence = rejectionFence(of: commit)
      var rejection: RejectionRecord? = commit == start ? nil : host.actual.rejections[commit]
      rejection?.retriedFrom = start
      edits.fences.append(fence)
      if let rejection {
        edits.puts.append((fence.key, try ReservedKeys.encode(rejection)))
        edits.puts.append(
          try RolloutEvent(request).put(
            for: commit, of: host.actual.source, revision: decision.modRevision))
      } else if let deleted: RejectionRecord = host.actual.rejections[commit] {
        edits.puts.append(
          try RolloutEvent(deleted).put(
            for: commit, of: host.actual.source, revision: fence.modRevision)
        )
        edits.deletes.append(fence.key)
      }
    }
    // A `wait` that follows the answer must not find the old refusals.
    let released: [CommitID] = queue.refusals.filter { refusal in
      let commit: CommitID = refusal.facts.commit
      return queue.positions[commit] ?? -1 >= position
        && (refusal.diagnostics.first?.code == .rolloutHeld
          || commit == start && lifted.contains(start))
    }.prefix(QueueLimits.batch).map(\.facts.commit)
    edits.deletes += released.map(refusalKey)
    try await write(edits)
    for commit in released { host.forgetRefusal(of: commit) }
    try await host.rereadRejections()
  }

  // MARK: - Waiting

  /// Deletes the refusals of commits that have entered the queue since, as after a retry.
  func deleteRefusals(of entries: [RolloutQueue.Entry]) async throws {
    guard !host.options.plansAhead else { return }
    let commits: [CommitID] = entries.flatMap(\.members).map(\.commit)
    for commit in commits where !memory.unrefused.contains(commit) {
      if let item = try await host.target.item(refusalKey(of: commit)) {
        let fence = StoreTransaction.Fence(
          key: item.key, modRevision: item.modRevision)
        try await write(
          StoreTransaction(
            fences: [fence, rejectionFence(of: commit)], puts: [], deletes: [item.key]))
      }
      host.forgetRefusal(of: commit)
    }
    memory.unrefused = Set(commits)
  }

  /// Updates the list of waiting commits in the rollout's record.
  func listWaitingCommits(of queue: RolloutQueue) async throws {
    guard var record = rollout, queue.entries.count >= record.commits.count else { return }
    record.list(waiting: queue.entries.dropFirst(record.commits.count))
    for (index, entry) in zip(record.commits.indices, queue.entries)
    where record.commits[index].commit == entry.commit {
      record.commits[index].group = entry.listed.group
    }
    // A reconciler that is behind the branch would remove commits that do wait.
    let mayShrink: Bool = host.options.isRepeated && host.options.staleness == nil
    guard record != rollout, mayShrink || record.queueLength > rollout?.queueLength ?? 0
    else { return }
    try await write(replacing(with: record))
  }

  /// Returns the condition that a commit's rejection is as the run knows it.
  func rejectionFence(of commit: CommitID) -> StoreTransaction.Fence {
    StoreTransaction.Fence(
      key: Array((ReservedKeys.rejections(of: host.actual.source) + commit.text).utf8),
      modRevision: host.actual.rejectionRevisions[commit] ?? 0)
  }

  private func refusalKey(of commit: CommitID) -> [UInt8] {
    Array((ReservedKeys.refusals(of: host.actual.source) + commit.text).utf8)
  }

  private func forgetting(where isReleased: (RolloutRecord) -> Bool) -> StoreTransaction {
    [current, failed].reduce(StoreTransaction.nothing) { edits, stored in
      let isActive: Bool = stored.key == current.key && rollout != nil
      guard stored.exists, !isActive, stored.content.map(isReleased) ?? true
      else { return edits }
      return edits.merging(removal(of: stored))
    }
  }

}

extension RolloutRecord {
  /// Lists the commits that wait behind the batch.
  mutating func list(waiting entries: ArraySlice<RolloutQueue.Entry>) {
    queue = entries.prefix(RolloutRecord.queueLimit).map(\.listed)
    queueLength = entries.count
  }
}
