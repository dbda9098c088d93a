extension ClusterHealth {
  /// The problems of members, then of other endpoints, then those that comparing the members reveals.
  package var problems: [HealthProblem] {
    var problems: [HealthProblem] = members.flatMap { member in
      [member.conditionProblem].compactMap(\.self)
        + member.alarms.filter { $0.kind != .closed }.map { problem($0, of: member) }
    }
    for probe in strayEndpoints {
      let fault: String =
        probe.failure.map { "is unreachable: \($0)" } ?? "is not a member of this cluster"
      problems.append(
        HealthProblem(
          cause: .strayEndpoint, message: "\(probe.endpoint) \(fault)",
          fix: "compare --endpoints with 'configsync member list'"))
    }
    let leaders: Set<UInt64> = Set(members.compactMap(\.report?.leader)).subtracting([0])
    if leaders.count > 1 {
      problems.append(
        HealthProblem(
          cause: .leadersDiffer, message: "the members do not agree on the leader",
          fix: "if this persists after an election, check the network between the members"))
    }
    return problems + missingHashes + differingHashes
  }

  /// The problem of a cluster whose voters all work, but which survives no failure. A single voter is
  /// a deliberate choice, whereas two are what remains of three.
  var toleranceProblem: HealthProblem? {
    guard voters.count > 1, activeVoters == voters.count, faultTolerance == 0 else { return nil }
    return HealthProblem(
      cause: .noFaultTolerance,
      message: "the cluster has only \(voters.count) voters, so it can't tolerate a failure",
      fix: learners.first.map { "promote the learner: 'configsync member promote \($0.name)'" }
        ?? "add a third member: 'configsync member add NAME --learner --peer-urls URL', then promote it"
    )
  }

  /// The problem of a cluster whose members work, but serve only the administrator.
  var closedProblem: HealthProblem? {
    members.lazy.flatMap { member in
      member.alarms.filter { $0.kind == .closed }.map { problem($0, of: member) }
    }.first
  }

  /// True if the data could not be compared because the user lacks the role `root`.
  var mayNotCompareData: Bool { voters.count > 1 && responses.contains { $0.hash == .forbidden } }

  private static let replacement: String =
    "keep a copy of its data directory, then replace it: 'configsync member replace'"
  private static let restoration: String =
    "compare the members with a backup, and restore it: 'configsync snapshot restore'"

  private func problem(_ alarm: MemberAlarm, of member: MemberHealth) -> HealthProblem {
    switch alarm.kind {
    case .noSpace:
      member.problem(
        .quotaFull, "has exceeded its quota, so the cluster refuses writes (\(alarm.text))",
        fix:
          "do any emergency rollback first, since it needs the history. Then run 'configsync compact' and 'configsync defrag', or raise --quota-backend-bytes; "
          + "then run 'configsync alarm disarm'")
    case .corrupt where lacksSoundQuorum:
      member.problem(
        .dataDiffer, "may hold corrupt data, so the cluster refuses writes (\(alarm.text))",
        fix: ClusterHealth.restoration)
    case .corrupt:
      member.problem(
        .dataDiffer, "is fenced: its data differs from the other members' (\(alarm.text))",
        fix: ClusterHealth.replacement)
    case .certificate:
      member.problem(
        .memberCertificate, "needs a new certificate: \(alarm.detail)",
        fix: "replace the certificate files; the member reloads them without a restart")
    case .closed:
      member.problem(
        .alarm, "admits only its administrator, because permissions are not enabled",
        fix:
          "run 'configsync bootstrap finish --dir DIR', or 'configsync auth enable' (Helm chart: auth.permissions.enabled)"
      )
    case .masterKey:
      member.problem(
        .alarm, "has an alarm: \(alarm.text)", fix: "restore the member's access to its master key")
    case nil: member.problem(.alarm, "has an alarm: \(alarm.text)", fix: "read the member's log")
    }
  }

  private func hash(of member: MemberHealth) -> EndpointProbe.DataHash? {
    responses.first { $0.endpoint == member.endpoint }?.hash
  }

  private var missingHashes: [HealthProblem] {
    // A learner may lag behind the compared revision, and etcd's learners serve no hashes.
    voters.filter(\.isHealthy).compactMap { voter in
      guard case .failure(let reason)? = hash(of: voter) else { return nil }
      return voter.problem(
        .hashUnavailable, "has no hash: \(reason)", fix: "retry, and read the member's log")
    }
  }

  /// Names the members whose hash differs from a quorum's, or all if no quorum agrees. Members with
  /// the alarm `CORRUPT` are already reported.
  private var differingHashes: [HealthProblem] {
    let sound: [MemberHealth] = members.filter { !$0.has(.corrupt) }
    func differ(_ first: MemberHealth, _ second: MemberHealth) -> Bool {
      EndpointProbe.DataHash.differ([first, second].compactMap(hash))
    }
    let disputed: [MemberHealth] = sound.filter { member in sound.contains { differ($0, member) } }
    guard !disputed.isEmpty else { return [] }
    let witness: MemberHealth? = disputed.first { member in
      voters.count { hash(of: $0) == hash(of: member) } >= quorum
    }
    guard let witness else {
      let names: String = disputed.map(\.name).joined(separator: ", ")
      return [
        HealthProblem(
          cause: .dataDiffer,
          message: "the members \(names) have different data, and no quorum agrees",
          fix: ClusterHealth.restoration)
      ]
    }
    return disputed.filter { differ($0, witness) }.map { member in
      member.problem(
        .dataDiffer, "has different data than the other members", fix: ClusterHealth.replacement)
    }
  }
}

extension MemberHealth {
  fileprivate func problem(
    _ cause: HealthProblem.Cause, _ text: String, fix: String
  ) -> HealthProblem {
    let label: String =
      "\(isVoter ? "member" : "learner") \(name)" + (endpoint.isEmpty ? "" : " (\(endpoint))")
    return HealthProblem(cause: cause, message: "\(label) \(text)", fix: fix)
  }

  fileprivate var conditionProblem: HealthProblem? {
    switch condition {
    case .active where listing.clientURLs.isEmpty:
      problem(
        .notStarted, "is still starting: it has not published its client URLs",
        fix: "wait until it has caught up")
    case .active, .unchecked: nil
    // A fenced member refuses reads, which its alarm explains.
    case .readsFail where has(.corrupt): nil
    case .notStarted:
      problem(
        .notStarted, "has not started",
        fix: "start it, or remove it: 'configsync member remove \(name)'")
    case .unreachable(let reason):
      problem(
        .unreachable, "is unreachable: \(reason)",
        fix: "start it, and check its network and certificates. If its disk is lost, run "
          + "'configsync member recover \(name)'")
    case .noLeader:
      problem(
        .noLeader, "has no leader",
        fix: "start the other members, and check the network between them")
    case .readsFail(let reason):
      problem(
        .readsFail, "can't serve reads: \(reason)",
        fix: "check its disk and its network connection to the leader")
    }
  }
}
