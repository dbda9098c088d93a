import Compiler
import RecordModel
import Records

/// A source's rollout records, and the transactions that change them.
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

  private let inputs: RunInputs
  private let store: SourceStore
  private let memory: ReconcilerMemory
  /// True once the records below have been read. A plan never reads them.
  private(set) var isRead: Bool = false
  private(set) var current: Stored<RolloutRecord> = Stored()
  /// The failed rollout that `current` has replaced.
  private(set) var failed: Stored<RolloutRecord> = Stored()
  private(set) var decision: Stored<RolloutDecision> = Stored()

  init(_ inputs: RunInputs, store: SourceStore, memory: ReconcilerMemory) {
    self.inputs = inputs
    self.store = store
    self.memory = memory
  }

  /// The records of failed rollouts; nil for a corrupt one.
  var failures: [RolloutRecord?] {
    ((rollout == nil ? [current] : []) + [failed]).filter(\.exists).map(\.content)
  }

  /// The rollout that runs or has passed.
  var rollout: RolloutRecord? { current.content?.phase == .failed ? nil : current.content }

  /// The unanswered decision, unless the monitor answers it.
  var request: RolloutDecision? {
    decision.content.flatMap { $0.answer == nil && !$0.action.isForMonitor ? $0 : nil }
  }

  /// Reads the rollout, the last failure and the decision.
  func read() async throws {
    guard !inputs.options.plansAhead else { return }
    let name: String = store.actual.source
    let items: [StoredItem] = try await store.target.items(under: ReservedKeys.rollout(of: name))
    let decision: StoredItem? = try await store.target.item(ReservedKeys.decision(of: name))
    current = Stored(ReservedKeys.rollout(of: name), among: items)
    failed = Stored(ReservedKeys.failedRollout(of: name), among: items)
    self.decision = Stored(
      ReservedKeys.decision(of: name), among: decision.map { [$0] } ?? [])
    if let decision, self.decision.content != nil, self.decision.content?.answer == nil {
      let user: String? = try await store.target.author(of: decision.key, at: decision.modRevision)
      self.decision.content?.sign(as: user)
    }
    isRead = true

    // The rollout may have failed after the rejections were read.
    let failures: [CommitID] = [current, failed].compactMap {
      $0.content?.failure?.commit
    }
    if failures.contains(where: { store.actual.rejections[$0] == nil }) {
      try await store.rereadRejections()
    }
  }

  /// Commits a change of the records, and reads them again.
  ///
  /// - Returns: the store's revision.
  /// - Throws: `ReconcileError.fenced` or `.target`.
  @discardableResult
  func write(_ edits: StoreTransaction) async throws -> Int64 {
    let revision: Int64 = try await store.write(edits)
    try await read()
    return revision
  }

  /// Returns the edits that delete a record, and the candidate if it is that of the current rollout.
  func removal(of stored: Stored<RolloutRecord>) -> StoreTransaction {
    let ranges: [KeySpan] = stored.key == current.key ? candidateRanges : []
    return StoreTransaction(fences: [stored.fence], deletes: [stored.key], ranges: ranges)
  }

  /// Returns the edits that replace the current rollout.
  func replacing(with record: RolloutRecord) throws -> StoreTransaction {
    StoreTransaction(
      fences: [current.fence], puts: [(current.key, try ReservedKeys.encode(record))])
  }

  /// Returns the edits that keep a failed rollout's record when the next rollout takes its place.
  func keepingFailure() throws -> StoreTransaction {
    var edits = StoreTransaction()
    if let record = current.content, record.phase == .failed {
      edits.puts = [(failed.key, try ReservedKeys.encode(record))]
    }
    return edits
  }

  /// Returns the edits that answer the operator's request.
  func answering(_ answer: RolloutDecision.Answer, because refusal: String? = nil) throws
    -> StoreTransaction
  {
    guard let request else { return StoreTransaction() }
    return try PendingDecision(decision: request, fence: decision.fence).answered(
      answer, because: refusal
    ).transaction(of: store.actual.source)
  }

  /// The ranges of the current rollout's candidate; for a corrupt record, those of the live commit's prefix.
  private var candidateRanges: [KeySpan] {
    // A rollout that was skipped before its start has no candidate, and needs no permission for one.
    guard current.content?.candidateKeys != 0 else { return [] }
    return current.content?.candidateSpans ?? store.actual.headRecord.map {
      CandidateKeys.spans(of: $0.path, except: $0.delegated)
    } ?? []
  }

  /// Returns the edits that withdraw the rollout without rejecting a commit, and refuse the operator's request.
  func closing(because reason: String) throws -> StoreTransaction {
    try answering(.refused, because: reason).merging(rollout == nil ? nil : removal(of: current))
  }

  // MARK: - Reverts and decisions

  /// Returns the edits that reject the first of some waiting commits. The others are found again in the next backlog.
  func superseding(_ commits: [CommitID], by revert: CommitID) throws -> StoreTransaction {
    let rejected: ArraySlice<CommitID> = commits.prefix(BacklogLimits.batch)
    let rejection = RejectionRecord(
      by: "configsync",
      reason: RejectionRecord.supersession + "\(revert.short), which reverts or replaces it",
      time: inputs.now)
    var edits = StoreTransaction()
    for commit in rejected {
      edits.fences.append(store.actual.rejectionFence(of: commit))
      edits.puts.append(
        (store.actual.rejectionFence(of: commit).key, try ReservedKeys.encode(rejection)))
    }
    if rollout?.commits.contains(where: { rejected.contains($0.commit) }) == true {
      edits = edits.merging(removal(of: current))
    } else if isRead {
      edits.fences.append(current.fence)
    }
    return edits
  }

  /// Returns the edits that let the first revisions go live without further steps. The request is answered when
  /// they are live.
  func skipping(_ count: Int, of revisions: [PendingRevision], in backlog: Backlog) throws
    -> StoreTransaction
  {
    guard let head: CommitID = store.actual.head,
      let settings: RolloutSettings = backlog.baseline.staging
    else { preconditionFailure("only a staged source has rollouts") }
    var record: RolloutRecord =
      rollout
      ?? RolloutRecord(
        attempt: decision.modRevision, base: head,
        prefix: CommitRecord.prefix(of: backlog.live.prefix), commits: [], settings: settings,
        startedAt: inputs.now)
    if count > record.commits.count { record.freezeOverride = inputs.options.freezeOverride }
    record.commits =
      record.commits.prefix(count)
      + revisions.prefix(count).dropFirst(record.commits.count).map(\.listed)
    record.list(waiting: revisions.dropFirst(count))
    record.delegated = store.actual.delegated.stored
    record.phase = .passed
    record.reason = nil
    record.skip = request
    record.clearSecrets = record.clearSecrets ?? []
    var edits: StoreTransaction = try replacing(with: record).merging(keepingFailure())
    edits.fences.append(decision.fence)
    // An operator who aborts a rollout may lack the permission to delete its candidate.
    if rollout == nil, current.exists { edits.deletedRanges = candidateRanges }
    return edits
  }

  /// Returns the edits that lift the holds of some rejected commits from the requested commit on. If that is one of them, its
  /// rejection is deleted.
  func liftingHolds(of rejected: [CommitID], in backlog: Backlog) throws -> StoreTransaction {
    guard let request, let position: Int = backlog.position(of: request.commit) else {
      return StoreTransaction()
    }
    let start: CommitID = request.commit
    // Further holds are lifted in the next round, which then answers. Each takes two operations.
    let lifted: ArraySlice<CommitID> = rejected.prefix(BacklogLimits.batch / 2)
    var edits: StoreTransaction = forgetting {
      $0.failure.map { lifted.contains($0.commit) } ?? true
    }
    edits.fences.append(decision.fence)
    if lifted.count == rejected.count, request.action == .retry {
      edits = edits.merging(try answering(.done))
    }
    for commit in lifted {
      let fence: StoreTransaction.Fence = store.actual.rejectionFence(of: commit)
      var rejection: RejectionRecord? = commit == start ? nil : store.actual.rejections[commit]
      rejection?.retriedFrom = start
      edits.fences.append(fence)
      if let rejection {
        edits.puts.append((fence.key, try ReservedKeys.encode(rejection)))
        edits.puts.append(
          try RolloutEvent(request).put(
            for: commit, of: store.actual.source, revision: decision.modRevision))
      } else if let deleted: RejectionRecord = store.actual.rejections[commit] {
        edits.puts.append(
          try RolloutEvent(deleted).put(
            for: commit, of: store.actual.source, revision: fence.modRevision)
        )
        edits.deletes.append(fence.key)
      }
    }
    // A `wait` that follows the answer must not find the old refusals.
    let released: [CommitID] = backlog.commits[position...].filter {
      $0.errors?.first?.code == .rolloutHeld || $0.id == start && lifted.contains(start)
    }.prefix(BacklogLimits.batch).map(\.id)
    edits.deletes += released.map(refusalKey)
    for commit in released { store.actual.refusals.remove(commit) }
    return edits
  }

  /// Returns the edits that pass a rejection on to another revision.
  func transferringRejection(of commit: CommitID, to heir: PendingRevision) throws
    -> StoreTransaction
  {
    guard var rejection: RejectionRecord = store.actual.rejections[commit] else {
      return StoreTransaction()
    }
    var edits = StoreTransaction(fences: [heir.commit, commit].map(store.actual.rejectionFence))
    edits.puts.append((edits.fences[0].key, try ReservedKeys.encode(rejection)))
    rejection.retriedFrom = heir.commit
    edits.puts.append((edits.fences[1].key, try ReservedKeys.encode(rejection)))
    for stored in [current, failed] {
      guard var record: RolloutRecord = stored.content, record.failure?.commit == commit else {
        continue
      }
      record.failure?.commit = heir.commit
      record.commits = record.commits.map { $0.commit == commit ? heir.listed : $0 }
      edits.fences.append(stored.fence)
      edits.puts.append((stored.key, try ReservedKeys.encode(record)))
    }
    return edits
  }

  /// Removes a revision from the passed rollout. The last one deletes the record and the candidate.
  ///
  /// - Returns: nil if the rollout has changed, and no longer releases the revision.
  func promoting(_ revision: PendingRevision, inAttempt attempt: Int64?) throws -> (
    outcome: RolloutOutcome?, edits: StoreTransaction
  )? {
    guard var record: RolloutRecord = rollout, record.phase == .passed, record.attempt == attempt,
      record.base == store.actual.head, record.commits.first?.commit == revision.commit
    else { return nil }
    let untested = UntestedParts(of: record, where: record.commits[0].folders.contains)
    let listed: RolloutRecord.Commit = record.commits.removeFirst()
    record.base = revision.target.commit
    var outcome: RolloutOutcome? = revision.outcome(record.skip == nil ? .passed : .skipped)
    let approvers: [String] = listed.approvals.map(\.by).uniqued(by: \.self)
    outcome?.by = record.skip?.by ?? (approvers.isEmpty ? nil : approvers.joined(separator: ", "))
    outcome?.reason = record.skip?.reason
    if record.skip == nil { outcome?.note(untested) }
    // A skip may include commits that change the candidate's keys again. Canaries must not mix the two.
    if record.skip != nil { record.candidateKeys = 0 }
    var edits: StoreTransaction =
      record.commits.isEmpty ? removal(of: current) : try replacing(with: record)
    if record.skip != nil { edits.deletedRanges = candidateRanges }
    if record.commits.isEmpty, record.skip != nil, record.skip == request {
      edits = edits.merging(try answering(.done))
    }
    return (outcome, edits)
  }

  /// Returns the edits that withdraw the rollout if its candidate could hide a rollback from the canaries. Other
  /// teams' rollouts continue.
  func withdrawal(for revert: IsolatedRevert) -> StoreTransaction {
    let tried: [String] =
      rollout.map { $0.commits.flatMap(\.folders) + $0.prefixes.map(\.prefix) } ?? []
    let isAffected: Bool = revert.changes.contains { change in
      tried.contains { change.key.inside.utf8.starts(with: $0.utf8) }
    }
    return isAffected ? removal(of: current) : StoreTransaction()
  }

  // MARK: - Waiting

  /// Deletes the refusals of commits that have become valid since, as after a retry.
  func deleteRefusals(of revisions: [PendingRevision]) async throws {
    guard !inputs.options.plansAhead else { return }
    let commits: [CommitID] = revisions.flatMap(\.members).map(\.commit)
    for commit in commits where !memory.unrefused.contains(commit) {
      if let item = try await store.target.item(refusalKey(of: commit)) {
        try await write(
          StoreTransaction(
            fences: [.init(item), store.actual.rejectionFence(of: commit)], deletes: [item.key]))
      }
      store.actual.refusals.remove(commit)
    }
    memory.unrefused = Set(commits)
  }

  /// Updates the list of waiting commits in the rollout's record.
  func listWaitingCommits(of revisions: [PendingRevision]) async throws {
    guard var record = rollout, revisions.count >= record.commits.count else { return }
    record.list(waiting: revisions.dropFirst(record.commits.count))
    for (index, revision) in zip(record.commits.indices, revisions)
    where record.commits[index].commit == revision.commit {
      record.commits[index].group = revision.listed.group
    }
    // A reconciler that is behind the branch would remove commits that do wait.
    let mayShrink: Bool = inputs.options.isRepeated && inputs.options.staleness == nil
    guard record != rollout, mayShrink || record.queueLength > rollout?.queueLength ?? 0
    else { return }
    try await write(replacing(with: record))
  }

  private func refusalKey(of commit: CommitID) -> [UInt8] {
    Array((ReservedKeys.refusals(of: store.actual.source) + commit.text).utf8)
  }

  /// Returns the edits that delete some records of failed rollouts, and corrupt ones.
  func forgetting(where isReleased: (RolloutRecord) -> Bool) -> StoreTransaction {
    [current, failed].reduce(StoreTransaction()) { edits, stored in
      let isActive: Bool = stored.key == current.key && rollout != nil
      guard stored.exists, !isActive, stored.content.map(isReleased) ?? true
      else { return edits }
      return edits.merging(removal(of: stored))
    }
  }
}

extension RolloutRecord {
  /// Lists the commits that wait behind the batch.
  mutating func list(waiting revisions: ArraySlice<PendingRevision>) {
    queue = revisions.prefix(RolloutRecord.queueLimit).map(\.listed)
    queueLength = revisions.count
  }
}
