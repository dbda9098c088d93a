import Compiler
import ConfigModel
import RecordModel
import StoreModel

/// Notices that the store was restored or rebuilt, and gives it back the decisions that this reconciler knows.
///
/// A backup lacks the suspensions and rejections that came after it. So a restored source waits for an operator.
struct RestoreTracker {
  let inputs: RunInputs
  let store: SourceStore
  let memory: ReconcilerMemory
  let watermarks: WatermarkStorage?

  /// The state of the store that the empty one replaces; nil if there was none, or if nobody remembers it.
  private var lost: Watermark? {
    store.actual.head == nil && store.actual.suspension == nil ? memory.watermark : nil
  }

  /// Suspends the source if the store was restored.
  func suspendIfRestored() async throws {
    store.actual.origin = try await ReconcileError.wrapping { try await store.target.origin() }
    try await forgetIfRemoved()
    let known: Watermark? = memory.watermark
    let isNew: Bool =
      store.actual.head != nil
      && (store.actual.restore == .unrecorded || known?.isAhead(of: store.actual) == true)
    if isNew || store.actual.restore != nil && known?.isAfterRestore == false {
      let rollback: SuspensionRecord? = known?.lostRollback(in: store.actual)
      let needsForce: Bool = try await hasUnknownRollback(known)
      var record: SuspensionRecord? =
        isNew || needsForce
        ? suspension(lacking: rollback, needsForce: needsForce) : store.actual.suspension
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

  /// Gives an empty store the lost rejections. It stays empty if no files have the values that were live.
  ///
  /// - Throws: `ReconcileError.rewritten` if the branch lacks the commit that was live.
  func prepareRebuild() async throws {
    guard let lost else { return }
    if !inputs.options.acceptsRewrite,
      try await !inputs.source.isAncestor(lost.head, of: inputs.tip)
    {
      throw ReconcileError.rewritten(head: lost.head, tip: inputs.tip)
    }
    var record: SuspensionRecord?
    if try await files(in: lost) == nil {
      record = try await suspension(afterLosing: lost)
      record?.reason += ". The source has no keys until it resumes"
    }
    try await store.write(record, restoring: lost.lostRejections(in: store.actual))
  }

  /// Returns the first revision of a rebuilt store, and the suspension that must follow it; nil if they are unknown.
  func rebuild(with search: CatchUpSearch) async throws -> (
    catchUp: CatchUp, suspension: SuspensionRecord?
  )? {
    guard let lost, let files: LiveFiles = try await files(in: lost) else { return nil }
    var suspension: SuspensionRecord? = try await suspension(afterLosing: lost)
    suspension?.isAfterRestore = true
    suspension?.lastLive = SuspensionRecord.LastLive(files, revision: 0)
    var catchUp: CatchUp = try await search.forEmptyStore(
      remembering: files, isCurrent: memory.hasLed || suspension != nil)
    // An operator may have overridden keys during the suspension.
    if suspension != nil { catchUp.mayLag = true }
    return (catchUp, suspension)
  }

  /// Remembers the state for the next run of a daemon. Call it only after `suspendIfRestored`.
  func noteWatermark() {
    guard inputs.options.isRepeated, let watermark = Watermark(of: store.actual, at: inputs.now)
    else { return }
    watermarks?.save(watermark, of: store.actual.source, replacing: memory.watermark)
    memory.watermark = watermark
  }

  private func forgetIfRemoved() async throws {
    guard store.actual.head == nil, let known: Watermark = memory.watermark else { return }
    let removals: [StoredItem] = try await ReconcileError.wrapping {
      do {
        return try await store.target.items(under: ReservedKeys.removals)
      } catch let failure as StoreFailure where failure.kind == .refused {
        return []
      }
    }
    guard removals.contains(where: { known.isErased(by: $0, of: store.actual.source) }) else {
      return
    }
    memory.watermark = nil
    watermarks?.erase(of: store.actual.source)
  }

  /// Returns the files that were live; nil if they can't be rebuilt from this branch.
  private func files(in known: Watermark) async throws -> LiveFiles? {
    guard let files: LiveFiles = known.liveFiles, try await inputs.files.tree(of: files) != nil,
      try await inputs.source.isAncestor(files.commit, of: inputs.tip)
    else { return nil }
    return files
  }

  /// Returns true if the store has lost an emergency rollback that no files describe.
  private func hasUnknownRollback(_ known: Watermark?) async throws -> Bool {
    guard let known, known.lostRollback(in: store.actual) != nil else { return false }
    return try await files(in: known) == nil || known.suspension?.needsForce == true
  }

  private func suspension(afterLosing known: Watermark) async throws -> SuspensionRecord? {
    let needsForce: Bool = try await hasUnknownRollback(known)
    guard let lost: SuspensionRecord = known.suspension, needsForce || known.wasSuspended else {
      return nil
    }
    var record = SuspensionRecord(
      isSuspended: true, by: "configsync",
      reason:
        "the store was rebuilt during \(needsForce ? "an emergency rollback" : "a suspension") by \(lost.by): \(lost.reason)"
        + (needsForce ? ". Revert that change, and resume with --force" : ""),
      time: inputs.now)
    record.needsForce = needsForce ? true : nil
    return record
  }

  /// Returns the record that leads a rebuilt store on to a commit which its builder had missed; nil if it has that commit.
  private func correction(ofBaseTo live: SuspensionRecord.LastLive?) async throws
    -> SuspensionRecord?
  {
    guard let live, let head: CommitID = store.actual.head, store.actual.liveFiles != live.files,
      try await inputs.source.isAncestor(head, of: live.commit)
    else { return nil }
    var record = SuspensionRecord(
      isSuspended: false, by: "configsync",
      reason: "\(live.commit.short) was live before the rebuild", time: inputs.now)
    record.isAfterRestore = true
    record.lastLive = live
    return record
  }

  private func suspension(lacking rollback: SuspensionRecord?, needsForce: Bool) -> SuspensionRecord
  {
    var record: SuspensionRecord = .afterRestore(of: store.actual.source, at: inputs.now)
    record.emergency = store.actual.hold
    record.emergency?.release = .afterResume
    record.needsForce = needsForce ? true : store.actual.suspension?.needsForce
    if let rollback {
      record.reason +=
        ". It also lacks an emergency rollback by \(rollback.by), \(needsForce ? "so revert that change and add --force" : "which 'resume' brings back"): \(rollback.reason)"
    } else if let own: SuspensionRecord = [memory.watermark?.suspension, store.actual.suspension]
      .compactMap(\.self).first(where: { $0.isSuspended && $0.isAfterRestore != true })
    {
      record.reason += ". It was already suspended by \(own.by): \(own.reason)"
    }
    return record
  }
}
