package import RecordModel
import Records
import StoreModel

extension SourceOperator {
  /// Attempts at an abort. The reconciler changes the record whenever a canary reports.
  private static let abortAttempts: Int = 50

  /// Fails the rollout of a staged commit. The transaction is fenced like the promotion, so exactly one
  /// of the two takes effect.
  ///
  /// - Returns: false if the commit is not staged; nothing was changed then.
  /// - Throws: `ReconcileError`.
  package func abort(_ commit: CommitID, of name: String, by: String, reason: String) async throws
    -> Bool
  {
    let failure: RolloutRecord.Failure = .init(commit: commit, signal: .aborted, by: by)
    let applied: [UInt8] = Array((ReservedKeys.commits(of: name) + commit.text).utf8)
    do {
      for _ in 0..<SourceOperator.abortAttempts {
        guard let stored = try await StoredRollout.read(of: name, from: target),
          stored.record.phase != .failed,
          stored.record.commits.contains(where: { $0.commit == commit })
        else { return false }
        // The head may have moved since the record was read.
        if stored.head != stored.record.base, try await target.item(applied) != nil { return false }
        let decision = DecisionRecord(.abort, of: commit, by: by, reason: reason, time: now)
        var transaction: StoreTransaction = try stored.failing(
          failure, reason: reason, time: decision.time)
        transaction.puts.append(try decision.put(in: name, after: stored.record.attempt))
        let ring: SyncRecord = SyncRecord(requestedAt: now, by: by)
        transaction.puts.append(
          (Array(ReservedKeys.ring(of: name).utf8), try ReservedKeys.encode(ring)))
        if case .applied = try await self.commit(failing: transaction) { return true }
      }
    } catch let error as StoreFailure {
      throw ReconcileError.target(error)
    }
    throw ReconcileError.target(
      StoreFailure(
        kind: .unavailable, cause: .overloaded, description: "the rollout keeps changing"))
  }

  /// Commits a failure. Operators may not write candidates, since they could send any value to canaries.
  /// The reconciler then deletes the candidate when it sees the failed record.
  private func commit(failing transaction: StoreTransaction) async throws -> CommitOutcome {
    do {
      return try await target.commit(transaction)
    } catch let error as StoreFailure where error.cause == .permissionDenied {
      var reduced: StoreTransaction = transaction
      reduced.deletedRanges = []
      return try await target.commit(reduced)
    }
  }
}
