public import RecordModel
import Records

/// An operator's commands about a source. The store keeps them, and every reconciler reads them
/// there.
public struct SourceOperator: Sendable {
  /// Attempts to write a record that other operators change at the same time.
  private static let attempts = 5

  let target: any ConfigTarget
  private let clock: ReconcilerClock

  public init(_ target: some ConfigTarget, clock: ReconcilerClock) {
    self.target = target
    self.clock = clock
  }

  var now: String { timestamp(secondsSince1970: clock.now()) }

  /// Suspends or resumes a source. After a suspension returns, no reconciler applies anything to
  /// the source.
  ///
  /// - Parameters:
  ///   - catchUp: how a source that is resumed after a restore applies the commits it lacks.
  ///   - unreviewed: the last commit whose review a first sync or a catch-up does not check.
  /// - Returns: the record that was written. After an emergency restore, only `isForced` resumes
  ///   the source at once.
  /// - Throws: `ReconcileError`.
  @discardableResult
  public func setSuspended(
    _ isSuspended: Bool, of name: String, by: String, reason: String, catchUp: CatchUp = .inOneStep,
    isForced: Bool = false, servesBackup: Bool = false, withoutReview unreviewed: CommitID? = nil
  ) async throws -> SuspensionRecord {
    var record = SuspensionRecord(isSuspended: isSuspended, by: by, reason: reason, time: now)

    if catchUp == .byReplay, !isSuspended { record.isReplay = true }
    let status: SourceStatus? = try await RecordReader(target).status(of: name)?
      .afterRestore(in: try await target.origin(), now: clock.now())
    record = status?.carryingRestore(into: record) ?? record
    guard !servesBackup || status?.restore != nil else {
      throw ReconcileError.target(.refused("the source is not waiting after a restore"))
    }
    guard unreviewed == nil || status?.head == nil || status?.restore != nil else {
      throw ReconcileError.target(
        .refused(
          "only a first sync, or the catch-up after a restore, can continue without reviews. Revert the commit, or have its owners approve it"
        ))
    }
    if servesBackup { record.servesBackup = true }
    record.withoutReview = unreviewed.map { ReviewDecision(through: $0, by: by, reason: reason) }
    let decision = DecisionRecord(of: record, isForced: isForced, servesBackup: servesBackup)
    try await write(decision, of: name, to: ReservedKeys.suspension(of: name)) { stored in
      // A corrupt record is replaced.
      let last: SuspensionRecord? = stored.flatMap { try? ReservedKeys.decode(from: $0.value) }
      if status?.restore == .waiting { record.lastLive = last?.lastLive }
      record.needsForce = isForced ? nil : last?.needsForce
      guard isSuspended || record.needsForce == nil else {
        throw StoreFailure.refused(
          "the branch may undo an emergency rollback: commit the restored values, check 'configsync plan', and resume with --force"
        )
      }
      record.emergency = last?.hold(since: status?.baseRevision ?? 0)
      // An override also covers a revert that a force push has removed, and a hold that a restore has lost.
      let lacksHold: Bool =
        [status?.liveFiles, record.lastLive?.files].contains { $0 != $0?.committed }
        || status?.state?.kind == .stopped && status?.liveFiles?.isAhead == true
        || last?.needsForce == true
          && (status?.restore != nil || status?.liveFiles?.isAhead == true)
      if isForced, record.emergency == nil, lacksHold, let head = status?.head {
        record.emergency = EmergencyHold(
          commit: head.commit, revision: head.revision, headRevision: head.revision,
          release: .forced)
        record.emergency?.files = status?.liveFiles
      }
      let isOverridden: Bool = isForced || record.emergency?.release == .forced
      record.emergency?.release = isSuspended ? .afterResume : isOverridden ? .forced : .onAgreement
      record.isSuspended = isSuspended || record.emergency?.release == .onAgreement
      // The source stays suspended for the same incident. The decision has this operator's reason.
      if record.isSuspended, !isSuspended, let last, last.isSuspended {
        (record.by, record.reason, record.time) = (last.by, last.reason, last.time)
      }
      return record
    }
    return record
  }

  /// The way in which a restored source applies the commits that came after the backup.
  public enum CatchUp: Sendable {
    /// Only the last valid commit is applied, so services see none of the states in between.
    case inOneStep
    /// Each commit gets its own revision and record again.
    case byReplay
  }

  /// Marks a commit so that reconcilers skip it. If it is staged, its rollout fails.
  ///
  /// - Returns: true if the commit was staged.
  /// - Throws: `ReconcileError.alreadyApplied` if the commit was applied, even if a later one
  ///   replaced it.
  @discardableResult
  public func reject(
    _ commit: CommitID, of name: String, by: String, reason: String
  ) async throws -> Bool {
    if try await abort(commit, of: name, by: by, reason: reason) { return true }
    let applied = ReservedKeys.commits(of: name) + commit.text
    if let carrier: CommitRecord = try await RecordReader(target).entry(
      carrying: commit.text, of: name, limit: BacklogLimits.batch)?.applied,
      carrier.files != nil || carrier.validCommits.contains(where: { $0.commit == commit })
    {
      throw ReconcileError.alreadyApplied(commit)
    }
    let record = RejectionRecord(by: by, reason: reason, time: now)
    let key = ReservedKeys.rejections(of: name) + commit.text
    // Applying the commit requires that this record is absent, and this write requires that the
    // commit's record is absent. So only one of them succeeds.
    guard
      try await write(
        DecisionRecord(.reject, of: commit, by: by, reason: reason, time: record.time), of: name,
        to: key, unless: applied, record: { _ in record })
    else {
      throw ReconcileError.alreadyApplied(commit)
    }
    return false
  }

  /// Writes a record and appends its decision to the trail, unless the key `absent` exists.
  ///
  /// - Returns: false if `absent` exists.
  @discardableResult
  func write(
    _ decision: DecisionRecord, of name: String, to key: String, unless absent: String? = nil,
    record: (_ stored: StoredItem?) async throws -> some Encodable
  ) async throws -> Bool {
    let bytes = Array(key.utf8)
    return try await ReconcileError.wrapping {
      for _ in 0..<SourceOperator.attempts {
        let stored: StoredItem? = try await target.item(bytes)
        let revision: Int64 = stored?.modRevision ?? 0
        let value: [UInt8] = try await ReservedKeys.encode(record(stored))
        var fences = [StoreTransaction.Fence(key: bytes, modRevision: revision)]
        if let absent { fences.append(.init(absent, at: 0)) }
        var transaction = StoreTransaction(
          fences: fences, puts: [(bytes, value), try decision.put(in: name, after: revision)])
        let outcome: CommitOutcome
        do {
          outcome = try await target.commit(transaction)
        } catch let failure as StoreFailure where failure.cause == .permissionDenied {
          // A handmade role may write only this key, and must still be able to stop a source.
          transaction.puts.removeLast()
          outcome = try await target.commit(transaction)
        }
        if case .applied = outcome { return true }
        if let absent, try await target.item(absent) != nil { return false }
      }
      throw ReconcileError.fenced(source: key)
    }
  }
}

extension DecisionRecord {
  fileprivate init(of record: SuspensionRecord, isForced: Bool, servesBackup: Bool) {
    let commit = record.withoutReview?.through
    let action: Action =
      if record.isSuspended { .suspend } else if commit != nil {
        .resumeWithoutReview
      } else if isForced { .forceResume } else { .resume }
    let note =
      servesBackup
      ? "serving the backup's values: " : isForced && commit != nil ? "with --force: " : ""
    self.init(action, of: commit, by: record.by, reason: note + record.reason, time: record.time)
  }
}
