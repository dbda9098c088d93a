/// The health of one member, however many endpoints reach it.
package struct MemberHealth: Hashable, Sendable {
  package enum Role: String, Sendable, Encodable { case leader, follower, learner }

  package enum Condition: Hashable, Sendable {
    /// The member responds and has a leader.
    case active
    /// The user may not read the member's status.
    case unchecked
    case notStarted
    case unreachable(reason: String)
    case noLeader
    /// The member reports its status, but a linearizable read failed.
    case readsFail(reason: String)
  }

  package let listing: ListedMember
  package let role: Role
  /// The endpoint at which the member was probed; empty if it has none.
  package let endpoint: String
  /// The member's own status; nil if it did not respond.
  package let report: MemberReport?
  package let condition: Condition
  package let alarms: [MemberAlarm]

  /// - Parameter probe: nil if no endpoint belongs to the member.
  init(_ listing: ListedMember, probe: EndpointProbe?, leader: UInt64?, alarms: [MemberAlarm]) {
    self.listing = listing
    self.alarms = alarms
    role = listing.isLearner ? .learner : listing.id == leader ? .leader : .follower
    endpoint = probe?.endpoint ?? listing.clientURLs.first ?? ""
    report = probe?.report
    condition = MemberHealth.condition(of: listing, probe: probe)
  }

  package var name: String { listing.name }
  package var isVoter: Bool { !listing.isLearner }
  /// True if the member serves normally, which it still does shortly before a certificate expires.
  package var isHealthy: Bool {
    condition == .active && alarms.allSatisfy { $0.kind == .certificate || $0.kind == .closed }
  }

  func has(_ kind: MemberAlarm.Kind) -> Bool { alarms.contains { $0.kind == kind } }

  private static func condition(of listing: ListedMember, probe: EndpointProbe?) -> Condition {
    switch probe?.response {
    case nil where listing.clientURLs.isEmpty: return .notStarted
    case nil: return .unreachable(reason: "no endpoint reaches it")
    case .failure? where probe?.isDenied == true: return .unchecked
    case .failure(let reason)?: return .unreachable(reason: reason)
    case .report(let report)?:
      guard report.leader != 0 else { return .noLeader }
      // A learner refuses linearizable reads by design.
      guard !listing.isLearner, let reason = probe?.readFailure else { return .active }
      return .readsFail(reason: reason)
    }
  }
}
