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
    return try await ReconcileError.wrapping {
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
        try transaction.put(ring, at: ReservedKeys.ring(of: name))
        if case .applied = try await self.commit(failing: transaction, of: stored.record) {
          return true
        }
      }
      throw StoreFailure.unavailable("the rollout keeps changing", cause: .overloaded)
    }
  }

  /// Ends the trial of a commit whose abort has left canaries selected.
  ///
  /// - Returns: false if there is no such trial.
  package func finishAbort(of commit: CommitID, in name: String) async throws -> Bool {
    guard let stored = try await StoredRollout.read(of: name, from: target),
      stored.record.failure?.commit == commit
    else { return false }
    for followed in stored.record.prefixes
    where try await target.item(CandidateKeys.selection(for: followed.prefix)) != nil {
      let deletion = StoreTransaction(fences: stored.fences, ranges: stored.record.candidateSpans)
      return try await self.commit(failing: deletion, of: stored.record) != .fenced
    }
    return false
  }

  /// Commits a failure. Operators may not write candidates, since they could send any value to canaries, but deleting
  /// the selections ends the trial, too. The reconciler deletes the rest when it sees the failed record.
  private func commit(failing transaction: StoreTransaction, of record: RolloutRecord) async throws
    -> CommitOutcome
  {
    var reduced: StoreTransaction = transaction
    reduced.deletedRanges = []
    var releasing: StoreTransaction = reduced
    releasing.deletes += record.prefixes.filter { $0.instances > 0 || $0.lost > 0 }.map {
      CandidateKeys.selection(for: $0.prefix)
    }
    for attempt in [transaction, releasing] {
      do {
        return try await target.commit(attempt)
      } catch let error as StoreFailure
        where [.permissionDenied, .tooManyOperations].contains(error.cause)
      {
        continue
      }
    }
    return try await target.commit(reduced)
  }
}
