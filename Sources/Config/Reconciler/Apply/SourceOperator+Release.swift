package import RecordModel
import Records
import StoreModel

extension SourceOperator {
  /// Deletes the rejection of a commit, so that it and the commits that carry its change can go live.
  ///
  /// - Returns: false if the commit is not rejected; nothing was changed then.
  /// - Throws: `ReconcileError`.
  package func release(_ commit: CommitID, of name: String, by: String, reason: String) async throws
    -> Bool
  {
    let key = Array((ReservedKeys.rejections(of: name) + commit.text).utf8)
    return try await ReconcileError.wrapping {
      guard let stored: StoredItem = try await target.item(key) else { return false }
      let decision = DecisionRecord(.undoReject, of: commit, by: by, reason: reason, time: now)
      var transaction = StoreTransaction(fences: [.init(stored)], deletes: [key])
      transaction.puts = [try decision.put(in: name, after: stored.modRevision)]
      guard case .applied = try await target.commit(transaction) else {
        throw ReconcileError.fenced(source: name)
      }
      // A `wait` that follows must not find the old refusals. The reconciler records those again that still hold.
      let held: [RefusedCommit] = try await RecordReader(target).heldCommits(of: name)
      let refusals: [[UInt8]] = held.suffix(BacklogLimits.batch).map {
        Array((ReservedKeys.refusals(of: name) + $0.record.facts.commit.text).utf8)
      }
      do {
        _ = try await target.commit(StoreTransaction(fences: [], deletes: refusals))
      } catch let failure as StoreFailure where failure.cause == .permissionDenied {
        // An operator's role may not write them. They end when the commits go live.
        return true
      }
      return true
    }
  }
}
