import Compiler
import ConfigModel
import RecordModel
import StoreModel

/// A backup lacks the suspensions and rejections that came after it, and the commits since then include
/// those that were rolled back. So a restored source waits for an operator, and then catches up in one step.
extension SourceRun {
  /// Suspends the source if the store was restored, and writes back the decisions that this reconciler knows.
  func suspendIfRestored() async throws {
    do {
      actual.origin = try await target.origin()
    } catch let failure as StoreFailure {
      throw ReconcileError.target(failure)
    }
    let known: Watermark? = memory.watermark
    let isNew: Bool =
      actual.head != nil && (actual.restore == .unrecorded || known?.isAhead(of: actual) == true)
    if isNew || actual.restore != nil && known?.isAfterRestore == false {
      let rollback: SuspensionRecord? = known?.lostRollback(in: actual)
      var record: SuspensionRecord? =
        isNew || rollback != nil ? suspension(lacking: rollback) : actual.suspension
      let lost: [Watermark.Rejection] = known?.lostRejections(in: actual) ?? []
      if let live = known?.lastLive,
        live.revision >= record?.lastLive?.revision ?? actual.headRevision
      {
        record?.lastLive = live
      }
      if record == nil { record = try await correction(ofBaseTo: known?.lastLive) }
      if isNew || record != actual.suspension || !lost.isEmpty {
        try await write(record, restoring: lost)
      }
    }
    noteWatermark()
  }

  /// Remembers the state for the next run of a daemon. Call it only after `suspendIfRestored`.
  func noteWatermark() {
    guard options.isRepeated, let watermark = Watermark(of: actual, at: now) else { return }
    watermarks?.save(watermark, of: actual.source, replacing: memory.watermark)
    memory.watermark = watermark
  }

  /// Adds the facts about a restore to a commit's record.
  func noteRestore(
    in record: inout CommitRecord, for turn: CommitTurn, under policy: RollbackPolicy
  ) async throws {
    record.gapEnd = actual.gapEnd
    record.cluster = actual.origin.recordedCluster
    record.holdsConsumers = try await holdsConsumers(after: turn, under: policy) ? true : nil
  }

  /// Returns true if consumers may have had later values than those of this turn, so that the restore continues.
  private func holdsConsumers(after turn: CommitTurn, under policy: RollbackPolicy) async throws
    -> Bool
  {
    guard actual.restore == .waiting, turn.files == nil, turn.facts.commit != tip else {
      return laysBase
    }
    if actual.headRecord?.holdsConsumers == true { return true }
    guard policy == .always else { return false }
    // A revert behind a broken commit gets its own revision next.
    return try await RevertClaim.lastCommit(after: turn.facts.commit, to: tip, of: source) != nil
  }

  /// Ends a restore that has lost no commit, so that no revision would end it.
  func endRestoreIfCurrent(waiting commits: [CommitID]) async throws {
    guard actual.restore != nil, actual.mode != .suspended, actual.liveFiles?.isAhead == false,
      actual.provenCommit == actual.head
        || options.staleness == nil && commits.allSatisfy({ actual.rejections[$0] != nil })
    else { return }
    try await endRestore()
  }

  /// Releases the consumers of a rebuilt store if all later commits are refused for reasons that held before, too.
  func endHoldIfNothingFollows() async throws {
    guard !laysBase, actual.headRecord?.holdsConsumers == true, actual.restore != nil,
      actual.mode != .suspended,
      options.staleness == nil, actual.provenCommit == nil,
      report.tipFindings?.contains(where: { $0.code == .secretUnopened }) != true,
      let head: CommitID = actual.head,
      let later: [CommitID] = try await source.commits(after: head, to: tip),
      later.allSatisfy({
        actual.refusals[$0] != nil && actual.rejectionRevisions[$0] ?? 0 < actual.headRevision
      }),
      try await RevertClaim.lastCommit(after: head, to: tip, of: source) == nil
    else { return }
    try await endRestore()
  }

  private func endRestore() async throws {
    try await write(
      SuspensionRecord(
        isSuspended: false, by: "configsync",
        reason: "the restored store lacks no commit that was live", time: now))
  }

  /// Writes a decision and lost rejections, unless an operator or another reconciler has written first.
  func write(_ decision: SuspensionRecord?, restoring rejections: [Watermark.Rejection] = [])
    async throws
  {
    var record: SuspensionRecord? = decision
    record?.cluster = actual.origin.recordedCluster
    var transaction = StoreTransaction(fences: actual.fences, puts: [], deletes: [])
    if let record {
      transaction.puts.append(
        (Array(ReservedKeys.suspension(of: actual.source).utf8), try ReservedKeys.encode(record)))
    }
    for rejection in rejections {
      transaction.puts.append(
        (
          Array((ReservedKeys.rejections(of: actual.source) + rejection.commit.text).utf8),
          try ReservedKeys.encode(rejection.record)
        ))
    }
    guard !transaction.puts.isEmpty else { return }
    do {
      guard case .applied(let revision) = try await target.commit(transaction) else {
        throw ReconcileError.fenced(source: actual.source)
      }
      if let record {
        actual.suspension = record
        actual.suspensionRevision = revision
      }
      for rejection in rejections {
        actual.rejections[rejection.commit] = rejection.record
        actual.rejectionRevisions[rejection.commit] = revision
      }
    } catch let failure as StoreFailure {
      throw ReconcileError.target(failure)
    }
  }

  /// Returns the record that leads a rebuilt store on to a commit which its builder had missed; nil if it has that commit.
  private func correction(ofBaseTo live: SuspensionRecord.LastLive?) async throws
    -> SuspensionRecord?
  {
    guard let live, let head: CommitID = actual.head, head != live.commit,
      try await source.isAncestor(head, of: live.commit)
    else { return nil }
    var record = SuspensionRecord(
      isSuspended: false, by: "configsync",
      reason: "\(live.commit.short) was live before the rebuild", time: now)
    record.isAfterRestore = true
    record.lastLive = live
    return record
  }

  private func suspension(lacking rollback: SuspensionRecord?) -> SuspensionRecord {
    var record: SuspensionRecord = .afterRestore(of: actual.source, at: now)
    record.emergency = actual.hold
    record.emergency?.release = .afterResume
    record.needsForce = rollback == nil ? actual.suspension?.needsForce : true
    if let rollback {
      record.reason +=
        ". It also lacks an emergency rollback by \(rollback.by), so revert that change and add --force: \(rollback.reason)"
    } else if let own: SuspensionRecord = [memory.watermark?.suspension, actual.suspension]
      .compactMap(\.self).first(where: { $0.isSuspended && $0.isAfterRestore != true })
    {
      record.reason += ". It was already suspended by \(own.by): \(own.reason)"
    }
    return record
  }
}
