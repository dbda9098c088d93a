/// A reason why a cluster is not healthy.
package struct HealthProblem: Hashable, Sendable {
  package enum Cause: Hashable, Sendable {
    case notStarted, unreachable, noLeader, readsFail, alarm
    case strayEndpoint, leadersDiffer, hashUnavailable, dataDiffer
  }

  package var cause: Cause
  /// A description for people that names the affected member or endpoint.
  package var message: String
}

extension ClusterHealth {
  /// All problems: those of members, then of other endpoints, then of the whole cluster.
  package var problems: [HealthProblem] {
    var problems: [HealthProblem] = members.flatMap(\.problems)
    for probe in strayEndpoints {
      let fault: String =
        probe.failure.map { "does not answer: \($0)" } ?? "is not a member of this cluster"
      problems.append(HealthProblem(cause: .strayEndpoint, message: "\(probe.endpoint) \(fault)"))
    }
    let leaders: Set<UInt64> = Set(members.compactMap(\.report?.leader)).subtracting([0])
    if leaders.count > 1 {
      problems.append(
        HealthProblem(cause: .leadersDiffer, message: "the members do not agree on the leader"))
    }
    // A learner may lag behind the compared revision, and etcd's learners serve no hashes.
    for voter in voters where voter.isHealthy {
      let probe: EndpointProbe? = responses.first { $0.endpoint == voter.endpoint }
      guard case .failure(let reason)? = probe?.hash else { continue }
      problems.append(
        HealthProblem(cause: .hashUnavailable, message: "\(voter.label) has no hash: \(reason)"))
    }
    if EndpointProbe.DataHash.differ(responses.compactMap(\.hash)) {
      problems.append(HealthProblem(cause: .dataDiffer, message: "the members hold different data"))
    }
    return problems
  }
}

extension MemberHealth {
  fileprivate var label: String {
    "\(isVoter ? "member" : "learner") \(name)" + (endpoint.isEmpty ? "" : " (\(endpoint))")
  }

  var problems: [HealthProblem] {
    func problem(_ cause: HealthProblem.Cause, _ text: String) -> HealthProblem {
      HealthProblem(cause: cause, message: "\(label) \(text)")
    }
    let found: [HealthProblem] =
      switch condition {
      case .active where listing.clientURLs.isEmpty:
        [problem(.notStarted, "is still starting: it has not published its client URLs")]
      case .active: []
      case .notStarted: [problem(.notStarted, "has not started")]
      case .unreachable(let reason): [problem(.unreachable, "does not answer: \(reason)")]
      case .noLeader: [problem(.noLeader, "has no leader")]
      case .readsFail(let reason): [problem(.readsFail, "can't serve reads: \(reason)")]
      }
    return found + alarms.map { problem(.alarm, "has an alarm: \($0)") }
  }
}
