import RecordModel
import StoreModel

/// An operator's decision, with the key and revision on which its answer is fenced.
struct PendingDecision: Sendable {
  var decision: RolloutDecision
  var fence: StoreTransaction.Fence

  /// Returns the approval with its answer, and adds it to the record if it is valid.
  func answered(in record: inout RolloutRecord) -> PendingDecision {
    let name: String = "commit \(decision.commit.short)"
    guard let index: Int = record.commits.firstIndex(where: { $0.commit == decision.commit }) else {
      return answered(.refused, because: "\(name) is not being rolled out")
    }
    if decision.action == .abort, decision.attempt == record.attempt { return answered(.done) }
    guard decision.attempt == record.attempt, decision.step == record.step else {
      return answered(
        .refused, because: "the rollout has moved on to another step, or has started again")
    }
    guard record.phase == .approval else {
      return answered(
        .refused, because: "the rollout is \(record.phase.rawValue), not awaiting approval")
    }
    guard record.unapproved.contains(where: { $0.commit == decision.commit }) else {
      return answered(.refused, because: "\(name) needs no further approval at step \(record.step)")
    }
    record.commits[index].approvals.append(
      RolloutRecord.Approval(step: record.step, by: decision.by))
    return answered(.done)
  }

  /// Returns the transaction that fails the rollout, if this is an accepted abort.
  func abort(of rollout: StoredRollout) throws -> StoreTransaction? {
    guard decision.action == .abort, decision.answer == .done else { return nil }
    return try rollout.failing(
      RolloutRecord.Failure(commit: decision.commit, signal: .aborted, by: decision.by),
      reason: decision.reason ?? "", time: decision.time
    ).merging(transaction(of: rollout.source))
  }

  func answered(_ answer: RolloutDecision.Answer, because refusal: String? = nil) -> PendingDecision
  {
    var answered: PendingDecision = self
    answered.decision.answer = answer
    answered.decision.refusal = refusal
    return answered
  }

  /// Returns the write of the answer.
  func transaction(of source: String) throws -> StoreTransaction {
    var edits = StoreTransaction(
      fences: [fence], puts: [(fence.key, try ReservedKeys.encode(decision))])
    if decision.answer == .done {
      edits.puts.append(
        try RolloutEvent(decision).put(
          for: decision.commit, of: source, revision: fence.modRevision))
    }
    return edits
  }
}
