/// A `HealthReport` as JSON: the output of `check`, and a part of `status` and of the console's status.
package struct HealthSummary: Hashable, Sendable, Encodable {
  package var ok: Bool
  /// The numbers of healthy members and of all members, including learners.
  package var healthy: Int
  package var members: Int
  package var voters: Int
  package var healthyVoters: Int
  package var learners: Int
  package var faultTolerance: Int
  package var headline: String
  /// Each problem on one line; `issues` has the same problems with their causes and fixes.
  package var problems: [String]
  package var issues: [HealthProblem]
  /// Faults that don't affect `ok`; nil if there are none.
  package var warnings: [HealthProblem]?
  /// The checks that this user may not perform.
  package var unchecked: [String]
  /// Nil if backups aren't monitored, or this user may not read their record.
  package var backup: BackupRecord?

  package init(_ report: HealthReport) {
    let health: ClusterHealth = report.cluster
    ok = report.isHealthy
    headline = report.headline
    problems = report.problems.map(\.text)
    issues = report.problems
    warnings = report.warnings.isEmpty ? nil : report.warnings
    backup = report.backup
    unchecked = report.unchecked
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

  /// The verdict on the members in a few words.
  package var headline: String {
    if !hasQuorum { return respondingVoters < quorum ? "No quorum" : "No leader" }
    if refusesWrites { return "The cluster refuses writes" }
    return isHealthy && toleranceProblem == nil
      ? "The cluster is healthy" : "The cluster is degraded"
  }

  /// The member counts and the fault tolerance for people.
  package var summaryText: String { "\(countsText); \(toleranceText)" }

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
