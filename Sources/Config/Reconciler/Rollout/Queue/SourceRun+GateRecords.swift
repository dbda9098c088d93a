import ConfigModel
import Records

/// The gate's reads and writes of records. Every write is fenced on the head and the suspension.
extension SourceRun {
  /// Reads the rollout, the last failure and the decision.
  mutating func readGate() async throws {
    guard !options.plansAhead else { return }
    let name: String = actual.source
    let items: [StoredItem] = try await target.items(
      under: Array(ReservedKeys.rollout(of: name).utf8))
    let decision: StoredItem? = try await target.item(Array(ReservedKeys.decision(of: name).utf8))
    gate.current = GateState.Stored(ReservedKeys.rollout(of: name), among: items)
    gate.failed = GateState.Stored(ReservedKeys.failedRollout(of: name), among: items)
    gate.decision = GateState.Stored(
      ReservedKeys.decision(of: name), among: decision.map { [$0] } ?? [])
    gate.isRead = true
    report.rollout = gate.current.content ?? gate.failed.content
    // The rollout may have failed after the rejections were read.
    let failures: [CommitID] = [gate.current, gate.failed].compactMap {
      $0.content?.failure?.commit
    }
    if failures.contains(where: { actual.rejections[$0] == nil }) { try await rereadRejections() }
  }

  /// Reads everything again that can fence a write of the gate.
  ///
  /// - Throws: `ReconcileError.fenced` if the head or the suspension has changed.
  mutating func rereadGate() async throws {
    try await readGate()
    try await rereadRejections()
  }

  /// Commits a change of the gate's records, and reads them again.
  ///
  /// - Returns: the store's revision.
  /// - Throws: `ReconcileError.fenced` or `.target`.
  @discardableResult
  mutating func writeGate(_ edits: StoreTransaction) async throws -> Int64 {
    let base: StoreTransaction = StoreTransaction(fences: actual.fences, puts: [], deletes: [])
    let outcome: CommitOutcome
    do {
      outcome = try await target.commit(base.merging(edits))
    } catch let failure as StoreFailure {
      throw ReconcileError.target(failure)
    }
    guard case .applied(let revision) = outcome else {
      throw ReconcileError.fenced(source: actual.source)
    }
    try await readGate()
    return revision
  }

  /// Returns the edits that delete a record, and the candidate if it is that of the current rollout.
  func removal(of stored: GateState.Stored<RolloutRecord>) -> StoreTransaction {
    var edits: StoreTransaction = StoreTransaction(
      fences: [stored.fence], puts: [], deletes: [stored.key])
    // A rollout that was skipped before its start has no candidate, and needs no permission for one.
    if stored.key == gate.current.key, stored.content?.candidateKeys != 0 {
      edits.deletedRanges = candidateRanges(of: stored.content)
    }
    return edits
  }

  /// Returns the edits that replace the current rollout.
  func replacing(with record: RolloutRecord) throws -> StoreTransaction {
    StoreTransaction(
      fences: [gate.current.fence], puts: [(gate.current.key, try ReservedKeys.encode(record))],
      deletes: [])
  }

  /// Returns the edits that keep a failed rollout's record when the next rollout takes its place.
  func keepingFailure() throws -> StoreTransaction {
    var edits: StoreTransaction = .nothing
    if let record = gate.current.content, record.phase == .failed {
      edits.puts = [(gate.failed.key, try ReservedKeys.encode(record))]
    }
    return edits
  }

  /// Returns the edits that answer the operator's request.
  func answering(_ answer: RolloutDecision.Answer, because refusal: String? = nil) throws
    -> StoreTransaction
  {
    guard var request = gate.request else { return .nothing }
    request.answer = answer
    request.refusal = refusal
    return StoreTransaction(
      fences: [gate.decision.fence], puts: [(gate.decision.key, try ReservedKeys.encode(request))],
      deletes: [])
  }

  // MARK: - Withdrawing

  /// Withdraws the rollout without rejecting a commit, and refuses the operator's request.
  ///
  /// - Parameter reason: the answer to the request.
  mutating func withdrawRollout(because reason: String) async throws {
    for attempt in 1...SourceRun.attempts where gate.rollout != nil || gate.request != nil {
      let withdrawal: StoreTransaction? = gate.rollout == nil ? nil : removal(of: gate.current)
      do {
        try await writeGate(answering(.refused, because: reason).merging(withdrawal))
      } catch ReconcileError.fenced where attempt < SourceRun.attempts {
        try await rereadGate()
      }
    }
  }

  /// Withdraws the rollout of a suspended source.
  mutating func suspendGate() async throws {
    guard try await gateSettings(before: nil) != nil || mayHaveLeftovers else { return }
    try await readGate()
    try await withdrawRollout(because: "the source is suspended")
  }

  /// Keeps a run from bypassing the rollout settings of a daemon's config file, even while that daemon is down.
  ///
  /// - Throws: `ReconcileError.stagedElsewhere`.
  func checkForForeignGate() async throws {
    guard gate.options.defersToDaemon, gate.options.settings == nil, !options.plansAhead,
      let item: StoredItem = try await target.item(
        Array(ReservedKeys.registration(of: actual.source).utf8)),
      // A corrupt registration says nothing, and the daemon replaces it.
      let registration: RegistrationRecord = try? ReservedKeys.decode(from: item.value),
      registration.hasOwnRollout == true, registration.retirement == nil
    else { return }
    throw ReconcileError.stagedElsewhere(source: actual.source)
  }

  /// Deletes the records of a source that has no rollout settings any more.
  mutating func closeGate() async throws {
    if !gate.isRead, mayHaveLeftovers { try await readGate() }
    try await withdrawRollout(because: "the source has no rollout settings")
    try await forgetFailures { _ in true }
  }

  /// Returns the commits after the live one, and withdraws a rollout that a rewrite has removed from the branch.
  mutating func commitsAtGate() async throws -> [CommitID] {
    let commits: [CommitID]
    do {
      commits = try await self.commits()
    } catch let error as ReconcileError where error.unknownHead != nil {
      // Until the loop has fetched again, the source may only be behind.
      guard error.unknownHead == options.confirmedHead else { throw error }
      try await readGate()
      // An operator may have accepted the rewrite, and be rolling out the new branch.
      if try await !isOnBranch(gate.rollout?.commits.last?.commit) {
        try await withdrawRollout(because: "the branch was rewritten")
      }
      throw error
    }
    guard options.acceptsRewrite, commits == [tip], let head = actual.head,
      try await gateSettings(before: tip) != nil, try await !source.isAncestor(head, of: tip)
    else { return commits }
    // An accepted rewrite yields only the tip. New commits must not restart its rollout, or escape its hold.
    try await readGate()
    guard let record = gate.current.content, record.base == head,
      let first = record.commits.first?.commit, try await isOnBranch(first),
      let later = try await source.commits(after: first, to: tip)
    else { return commits }
    return [first] + later
  }

  /// Deletes the records of failed rollouts whose holds have ended, and corrupt ones.
  mutating func forgetFailures(where isReleased: (RolloutRecord) -> Bool) async throws {
    let edits: StoreTransaction = forgetting(where: isReleased)
    if !edits.deletes.isEmpty { try await writeGate(edits) }
  }

  // MARK: - Reverts and decisions

  /// Rejects the first of some waiting commits. The others are found again in the next queue.
  mutating func supersede(_ commits: [CommitID], by revert: CommitID) async throws {
    let rejected: ArraySlice<CommitID> = commits.prefix(QueueLimits.batch)
    let rejection: RejectionRecord = RejectionRecord(
      by: "configsync", reason: "superseded by commit \(revert.short), which reverts it", time: now)
    var edits: StoreTransaction = .nothing
    for commit in rejected {
      edits.fences.append(rejectionFence(of: commit))
      edits.puts.append((rejectionFence(of: commit).key, try ReservedKeys.encode(rejection)))
    }
    if gate.rollout?.commits.contains(where: { rejected.contains($0.commit) }) == true {
      edits = edits.merging(removal(of: gate.current))
    } else if gate.isRead {
      edits.fences.append(gate.current.fence)
    }
    try await writeGate(edits)
    try await rereadRejections()
  }

  /// Records that some entries go live without further steps. The request is answered when they are live.
  mutating func skip(_ entries: [RolloutQueue.Entry], of queue: RolloutQueue) async throws {
    var record: RolloutRecord =
      gate.rollout
      ?? RolloutRecord(
        attempt: gate.decision.modRevision, base: queue.head,
        prefix: CommitRecord.prefix(of: queue.live.prefix), commits: [], settings: queue.settings,
        startedAt: now)
    if entries.count > record.commits.count { record.freezeOverride = options.freezeOverride }
    record.commits =
      record.commits.prefix(entries.count) + entries.dropFirst(record.commits.count).map(\.listed)
    record.list(waiting: queue.entries.dropFirst(entries.count))
    record.phase = .passed
    record.reason = nil
    record.skip = gate.request
    record.clearSecrets = record.clearSecrets ?? []
    var edits: StoreTransaction = try replacing(with: record).merging(keepingFailure())
    edits.fences.append(gate.decision.fence)
    // An operator who aborts a rollout may lack the permission to delete its candidate.
    if gate.rollout == nil, gate.current.exists {
      edits.deletedRanges = removal(of: gate.current).deletedRanges
    }
    try await writeGate(edits)
  }

  /// Lifts the holds of some rejected commits from the requested commit on. If that is one of them, its
  /// rejection is deleted.
  mutating func liftHolds(of rejected: [CommitID], in queue: RolloutQueue) async throws {
    guard let start = gate.request?.commit, let position = queue.positions[start] else { return }
    // Further holds are lifted in the next round, which then answers.
    let lifted: ArraySlice<CommitID> = rejected.prefix(QueueLimits.batch)
    var edits: StoreTransaction = forgetting {
      $0.failure.map { lifted.contains($0.commit) } ?? true
    }
    if lifted.count == rejected.count { edits = edits.merging(try answering(.done)) }
    for commit in lifted {
      let fence: StoreTransaction.Fence = rejectionFence(of: commit)
      var rejection: RejectionRecord? = commit == start ? nil : actual.rejections[commit]
      rejection?.retriedFrom = start
      edits.fences.append(fence)
      if let rejection {
        edits.puts.append((fence.key, try ReservedKeys.encode(rejection)))
      } else {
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
    try await writeGate(edits)
    for commit in released { actual.refusals[commit] = nil }
    try await rereadRejections()
  }

  // MARK: - Waiting

  /// Deletes the refusals of commits that have entered the queue since, as after a retry.
  mutating func deleteRefusals(of entries: [RolloutQueue.Entry]) async throws {
    guard !options.plansAhead else { return }
    for commit in entries.map(\.commit) where !gate.memory.unrefused.contains(commit) {
      if let item = try await target.item(refusalKey(of: commit)) {
        let fence: StoreTransaction.Fence = StoreTransaction.Fence(
          key: item.key, modRevision: item.modRevision)
        try await writeGate(
          StoreTransaction(
            fences: [fence, rejectionFence(of: commit)], puts: [], deletes: [item.key]))
      }
      actual.refusals[commit] = nil
    }
    gate.memory.unrefused = Set(entries.map(\.commit))
  }

  /// Updates the list of waiting commits in the rollout's record.
  mutating func listWaitingCommits(of queue: RolloutQueue) async throws {
    guard var record = gate.rollout, queue.entries.count >= record.commits.count else { return }
    record.list(waiting: queue.entries.dropFirst(record.commits.count))
    // A reconciler that is behind the branch would remove commits that do wait.
    let mayShrink: Bool = options.isRepeated && options.staleness == nil
    guard record != gate.rollout, mayShrink || record.queueLength > gate.rollout?.queueLength ?? 0
    else { return }
    try await writeGate(replacing(with: record))
  }

  /// Returns the condition that a commit's rejection is as the run knows it.
  func rejectionFence(of commit: CommitID) -> StoreTransaction.Fence {
    StoreTransaction.Fence(
      key: Array((ReservedKeys.rejections(of: actual.source) + commit.text).utf8),
      modRevision: actual.rejectionRevisions[commit] ?? 0)
  }

  /// True if the reconciler's own settings may have staged a commit before they were removed. Only a loop
  /// checks, and only with a comparison of all keys, so that a commit costs no further request.
  private var mayHaveLeftovers: Bool {
    options.isRepeated && options.looksForDrift && !gate.isFirstSync
  }

  private func refusalKey(of commit: CommitID) -> [UInt8] {
    Array((ReservedKeys.refusals(of: actual.source) + commit.text).utf8)
  }

  private func isOnBranch(_ commit: CommitID?) async throws -> Bool {
    guard let commit, try await source.hasFetched(commit) else { return false }
    return try await source.isAncestor(commit, of: tip)
  }

  private func forgetting(where isReleased: (RolloutRecord) -> Bool) -> StoreTransaction {
    [gate.current, gate.failed].reduce(StoreTransaction.nothing) { edits, stored in
      let isActive: Bool = stored.key == gate.current.key && gate.rollout != nil
      guard stored.exists, !isActive, stored.content.map(isReleased) ?? true
      else { return edits }
      return edits.merging(removal(of: stored))
    }
  }

  private mutating func rereadRejections() async throws {
    let latest: ActualState = try await reader.read(knowing: actual)
    guard latest.headRevision == actual.headRevision,
      latest.suspensionRevision == actual.suspensionRevision
    else { throw ReconcileError.fenced(source: actual.source) }
    actual.rejections = latest.rejections
    actual.rejectionRevisions = latest.rejectionRevisions
  }
}

extension RolloutRecord {
  /// Lists the commits that wait behind the batch.
  mutating func list(waiting entries: ArraySlice<RolloutQueue.Entry>) {
    queue = entries.prefix(RolloutRecord.queueLimit).map(\.listed)
    queueLength = entries.count
  }
}
