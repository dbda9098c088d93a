import RecordModel

extension RolloutState.Observation {
  /// The reasons why the observation is incomplete. `withoutConsumers: pass` does not excuse them.
  var doubts: [RolloutDoubt] {
    if let denial { return [RolloutDoubt(reason: "can't read the consumer records: \(denial)")] }
    guard candidate.changes.count != rollout.record.candidateKeys else { return [] }
    return [RolloutDoubt(reason: "another client has changed the candidate")]
  }
}
