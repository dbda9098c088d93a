import RecordModel

/// A backup lacks the suspensions and rejections that came after it, and the commits since then include
/// those that were rolled back. So a restored source waits for an operator, and then catches up in one step.
extension SourceRun {
  /// Suspends the source if the store was restored since the source's last commit or resumption.
  func suspendIfRestored() async throws {
    if actual.head != nil, try await wasRestored() {
      var record: SuspensionRecord = .afterRestore(of: actual.source, at: now)
      record.emergency = actual.hold
      record.emergency?.release = .afterResume
      record.needsForce = actual.suspension?.needsForce
      if let lost: SuspensionRecord = memory.watermark?.lostRollback(in: actual) {
        record.needsForce = true
        record.reason +=
          ". It also lacks an emergency rollback by \(lost.by), so revert that change and add --force: \(lost.reason)"
      } else if let own: SuspensionRecord = actual.suspension, own.isSuspended,
        own.isAfterRestore != true
      {
        record.reason += ". It was already suspended by \(own.by): \(own.reason)"
      }
      let lost = (memory.watermark?.rejections ?? []).filter { actual.rejections[$0.commit] == nil }
      actual.suspensionRevision = try await write(record, restoring: lost)
      actual.suspension = record
      for (commit, rejection) in lost {
        actual.rejections[commit] = rejection
        actual.rejectionRevisions[commit] = actual.suspensionRevision
      }
    }
    noteWatermark()
  }

  /// Remembers the state for the next run of a daemon. Call it only after `suspendIfRestored`.
  func noteWatermark() {
    if options.isRepeated { memory.watermark = Watermark(of: actual, at: now) }
  }

  private func wasRestored() async throws -> Bool {
    if memory.watermark?.isAhead(of: actual) == true { return true }
    return try await wasRestored(since: actual.decidedRevision)
  }

  private func wasRestored(since revision: Int64) async throws -> Bool {
    do {
      return try await target.restoredRevision().map { $0 >= revision } ?? false
    } catch let failure as StoreFailure {
      throw ReconcileError.target(failure)
    }
  }

  /// Returns `CommitRecord.gapEnd` for the next revision.
  func gapEnd() async throws -> String? {
    guard let decision: SuspensionRecord = actual.suspension,
      actual.suspensionRevision > actual.headRevision
    else { return nil }
    if decision.isAfterRestore == true { return decision.time }
    guard decision.isReplay == true else { return nil }
    return try await wasRestored(since: actual.headRevision)
      ? decision.time : nil
  }

  func write(
    _ record: SuspensionRecord,
    restoring rejections: [(commit: CommitID, record: RejectionRecord)] = []
  ) async throws -> Int64 {
    let key: [UInt8] = Array(ReservedKeys.suspension(of: actual.source).utf8)
    var transaction = StoreTransaction(
      fences: actual.fences, puts: [(key, try ReservedKeys.encode(record))], deletes: [])
    for (commit, rejection) in rejections {
      transaction.puts.append(
        (
          Array((ReservedKeys.rejections(of: actual.source) + commit.text).utf8),
          try ReservedKeys.encode(rejection)
        ))
    }
    do {
      guard case .applied(let revision) = try await target.commit(transaction) else {
        throw ReconcileError.fenced(source: actual.source)
      }
      return revision
    } catch let failure as StoreFailure {
      throw ReconcileError.target(failure)
    }
  }
}
