import RecordModel
import StoreModel

/// An operator's approval or abort, with the key and revision on which its answer is fenced.
struct PendingApproval: Sendable {
  var decision: RolloutDecision
  var fence: StoreTransaction.Fence

  /// Returns the approval with its answer, and adds it to the record if it is valid.
  func answered(in record: inout RolloutRecord) -> PendingApproval {
    let name: String = "commit \(decision.commit.short)"
    guard let index: Int = record.commits.firstIndex(where: { $0.commit == decision.commit }) else {
      return refused("\(name) is not being rolled out")
    }
    var answered: PendingApproval = self
    answered.decision.answer = .done
    if decision.action == .abort, decision.attempt == record.attempt { return answered }
    guard decision.attempt == record.attempt, decision.step == record.step else {
      return refused("the rollout has moved on to another step, or has started again")
    }
    guard record.phase == .approval else {
      return refused("the rollout is \(record.phase.rawValue), not awaiting approval")
    }
    guard record.unapproved.contains(where: { $0.commit == decision.commit }) else {
      return refused("\(name) needs no further approval at step \(record.step)")
    }
    record.commits[index].approvals.append(
      RolloutRecord.Approval(step: record.step, by: decision.by))
    return answered
  }

  /// Returns the transaction that fails the rollout, if this is an accepted abort.
  func abort(of rollout: StoredRollout) throws -> StoreTransaction? {
    guard decision.action == .abort, decision.answer == .done else { return nil }
    var transaction: StoreTransaction = try rollout.failing(
      RolloutRecord.Failure(commit: decision.commit, signal: .aborted, by: decision.by),
      reason: decision.reason ?? "", time: decision.time)
    try add(to: &transaction, of: rollout.source)
    return transaction
  }

  func refused(_ reason: String) -> PendingApproval {
    var answered: PendingApproval = self
    answered.decision.answer = .refused
    answered.decision.refusal = reason
    return answered
  }

  /// Adds the write of the answer to a transaction.
  func add(to transaction: inout StoreTransaction, of source: String) throws {
    if decision.answer == .done {
      transaction.puts.append(
        try RolloutEvent(decision).put(
          for: decision.commit, of: source, revision: fence.modRevision))
    }
    transaction.fences.append(fence)
    transaction.puts.append((fence.key, try ReservedKeys.encode(decision)))
  }
}
