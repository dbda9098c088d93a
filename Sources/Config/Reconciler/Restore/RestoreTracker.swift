import Compiler
import ConfigModel
import RecordModel
import StoreModel

/// A backup lacks the suspensions and rejections that came after it, and the commits since then include
/// those that were rolled back. So a restored source waits for an operator, and then catches up in one step.
struct RestoreTracker {
  let inputs: RunInputs
  let store: SourceStore
  let memory: ReconcilerMemory
  let watermarks: WatermarkStorage?
  /// True if this run only lays the base of a rebuilt store, which consumers must not take yet.
  var laysBase: Bool = false

  /// Suspends the source if the store was restored, and writes back the decisions that this reconciler knows.
  func suspendIfRestored() async throws {
    do {
      store.actual.origin = try await store.target.origin()
    } catch let failure as StoreFailure {
      throw ReconcileError.target(failure)
    }
    let known: Watermark? = memory.watermark
    let isNew: Bool =
      store.actual.head != nil
      && (store.actual.restore == .unrecorded || known?.isAhead(of: store.actual) == true)
    if isNew || store.actual.restore != nil && known?.isAfterRestore == false {
      let rollback: SuspensionRecord? = known?.lostRollback(in: store.actual)
      var record: SuspensionRecord? =
        isNew || rollback != nil ? suspension(lacking: rollback) : store.actual.suspension
      let lost: [Watermark.Rejection] = known?.lostRejections(in: store.actual) ?? []
      if let live = known?.lastLive,
        live.revision >= record?.lastLive?.revision ?? store.actual.headRevision
      {
        record?.lastLive = live
      }
      if record == nil { record = try await correction(ofBaseTo: known?.lastLive) }
      if isNew || record != store.actual.suspension || !lost.isEmpty {
        try await store.write(record, restoring: lost)
      }
    }
    noteWatermark()
  }

  /// Remembers the state for the next run of a daemon. Call it only after `suspendIfRestored`.
  func noteWatermark() {
    guard inputs.options.isRepeated, let watermark = Watermark(of: store.actual, at: inputs.now)
    else { return }
    watermarks?.save(watermark, of: store.actual.source, replacing: memory.watermark)
    memory.watermark = watermark
  }

  /// Adds the facts about a restore to a commit's record.
  func noteRestore(
    in record: inout CommitRecord, for publication: Publication, under policy: RollbackPolicy
  ) async throws {
    record.gapEnd = store.actual.gapEnd
    record.cluster = store.actual.origin.recordedCluster
    record.holdsConsumers = try await holdsConsumers(after: publication, under: policy) ? true : nil
  }

  /// Returns true if consumers may have had later values than those of this revision, so that the restore continues.
  private func holdsConsumers(after publication: Publication, under policy: RollbackPolicy)
    async throws
    -> Bool
  {
    guard store.actual.restore == .waiting, publication.files == nil,
      publication.facts.commit != inputs.tip
    else {
      return laysBase
    }
    if store.actual.headRecord?.holdsConsumers == true { return true }
    guard policy == .always else { return false }
    // A revert behind a broken commit gets its own revision next.
    return try await RevertClaim.lastCommit(
      after: publication.facts.commit, to: inputs.tip, of: inputs.source) != nil
  }

  /// Ends a restore that has lost no commit, so that no revision would end it.
  func endRestoreIfCurrent(waiting commits: [CommitID]) async throws {
    guard store.actual.restore != nil, store.actual.mode != .suspended,
      store.actual.liveFiles?.isAhead == false,
      store.actual.provenCommit == store.actual.head
        || inputs.options.staleness == nil
          && commits.allSatisfy({ store.actual.rejections[$0] != nil })
    else { return }
    try await endRestore()
  }

  /// Releases the consumers of a rebuilt store if all later commits are refused for reasons that held before, too.
  func endHoldIfNothingFollows(tipErrors: [Diagnostic]) async throws {
    guard !laysBase, store.actual.headRecord?.holdsConsumers == true, store.actual.restore != nil,
      store.actual.mode != .suspended,
      inputs.options.staleness == nil, store.actual.provenCommit == nil,
      !tipErrors.contains(where: { $0.code == .secretUnopened }),
      let head: CommitID = store.actual.head,
      let later: [CommitID] = try await inputs.source.commits(after: head, to: inputs.tip),
      later.allSatisfy({
        store.actual.refusals[$0] != nil
          && store.actual.rejectionRevisions[$0] ?? 0 < store.actual.headRevision
      }),
      try await RevertClaim.lastCommit(after: head, to: inputs.tip, of: inputs.source) == nil
    else { return }
    try await endRestore()
  }

  private func endRestore() async throws {
    try await store.write(
      SuspensionRecord(
        isSuspended: false, by: "configsync",
        reason: "the restored store lacks no commit that was live", time: inputs.now))
  }

  /// Returns the record that leads a rebuilt store on to a commit which its builder had missed; nil if it has that commit.
  private func correction(ofBaseTo live: SuspensionRecord.LastLive?) async throws
    -> SuspensionRecord?
  {
    guard let live, let head: CommitID = store.actual.head, head != live.commit,
      try await inputs.source.isAncestor(head, of: live.commit)
    else { return nil }
    var record = SuspensionRecord(
      isSuspended: false, by: "configsync",
      reason: "\(live.commit.short) was live before the rebuild", time: inputs.now)
    record.isAfterRestore = true
    record.lastLive = live
    return record
  }

  private func suspension(lacking rollback: SuspensionRecord?) -> SuspensionRecord {
    var record: SuspensionRecord = .afterRestore(of: store.actual.source, at: inputs.now)
    record.emergency = store.actual.hold
    record.emergency?.release = .afterResume
    record.needsForce = rollback == nil ? store.actual.suspension?.needsForce : true
    if let rollback {
      record.reason +=
        ". It also lacks an emergency rollback by \(rollback.by), so revert that change and add --force: \(rollback.reason)"
    } else if let own: SuspensionRecord = [memory.watermark?.suspension, store.actual.suspension]
      .compactMap(\.self).first(where: { $0.isSuspended && $0.isAfterRestore != true })
    {
      record.reason += ". It was already suspended by \(own.by): \(own.reason)"
    }
    return record
  }
}
