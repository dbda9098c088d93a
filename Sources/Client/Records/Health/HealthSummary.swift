/// The counts and problems of a cluster: the JSON of `check`, and the field `health` of `status`.
package struct HealthSummary: Hashable, Sendable, Encodable {
  package var ok: Bool
  /// The numbers of healthy members and of all members, including learners.
  package var healthy: Int
  package var members: Int
  package var voters: Int
  package var healthyVoters: Int
  package var learners: Int
  package var faultTolerance: Int
  package var problems: [String]

  package init(_ health: ClusterHealth) {
    problems = health.problems.map(\.message)
    ok = problems.isEmpty
    healthy = health.members.count(where: \.isHealthy)
    members = health.members.count
    voters = health.voters.count
    healthyVoters = health.voters.count(where: \.isHealthy)
    learners = health.learners.count
    faultTolerance = health.faultTolerance
  }
}

extension ClusterHealth {
  /// The member counts for people, such as "2 of 3 voters healthy, 1 learner".
  package var countsText: String {
    let healthy: String = "\(voters.count(where: \.isHealthy)) of \(voters.count)"
    guard !learners.isEmpty else { return "\(healthy) members healthy" }
    let unhealthy: Int = learners.count { !$0.isHealthy }
    return "\(healthy) voters healthy, \(learners.count) learner\(learners.count == 1 ? "" : "s")"
      + (unhealthy == 0 ? "" : " (\(unhealthy) unhealthy)")
  }

  /// The fault tolerance for people.
  package var toleranceText: String {
    guard activeVoters >= quorum else {
      // A member that still has a leader may reach voters that this client can't.
      let need: String = "\(quorum) of \(voters.count) voters"
      return hasLeader ? "a quorum needs \(need)" : "there is no quorum, which needs \(need)"
    }
    switch faultTolerance {
    case 0: return "the cluster can't tolerate a failure"
    case 1: return "the cluster can tolerate 1 failure"
    default: return "the cluster can tolerate \(faultTolerance) failures"
    }
  }
}
