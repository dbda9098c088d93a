import RecordModel

/// A backup lacks the suspensions and rejections that came after it, and the commits since then include
/// those that were rolled back. So a restored source waits for an operator, and then catches up in one step.
extension SourceRun {
  /// Suspends the source if the store was restored since the source's last commit or resumption.
  func suspendIfRestored() async throws {
    if actual.head != nil, actual.mode != .suspended, try await wasRestored() {
      var record: SuspensionRecord = .afterRestore(of: actual.source, at: now)
      record.emergency = actual.hold
      record.emergency?.release = .afterResume
      actual.suspensionRevision = try await write(record)
      actual.suspension = record
    }
    noteWatermark()
  }

  /// Remembers the state for the next run of a daemon. Call it only after `suspendIfRestored`.
  func noteWatermark() {
    if options.isRepeated { memory.watermark = Watermark(of: actual, at: now) }
  }

  private func wasRestored() async throws -> Bool {
    if memory.watermark?.isAhead(of: actual) == true { return true }
    do {
      return try await target.restoredRevision() ?? 0 >= actual.decidedRevision
    } catch let failure as StoreFailure {
      throw ReconcileError.target(failure)
    }
  }

  func write(_ record: SuspensionRecord) async throws -> Int64 {
    let key: [UInt8] = Array(ReservedKeys.suspension(of: actual.source).utf8)
    let transaction: StoreTransaction = StoreTransaction(
      fences: actual.fences, puts: [(key, try ReservedKeys.encode(record))], deletes: [])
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
