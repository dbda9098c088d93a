package import Raft

/// The other members' support for groups and lockouts, which release 50f4c3f lacks.
///
/// A member's last response counts until it gives another. So a member of that release that is down
/// still blocks the commands at which it would stop.
package struct PeerFeatures: Sendable {
  private var support: [MemberID: Bool] = [:]
  /// The members that have responded since they last connected.
  private var current: Set<MemberID> = []

  package mutating func note(isSupported: Bool, by member: MemberID) {
    support[member] = isSupported
    current.insert(member)
  }

  /// Notes that a member may have restarted with another release.
  mutating func doubt(_ member: MemberID) { current.remove(member) }

  package func needsInquiry(_ member: MemberID) -> Bool { !current.contains(member) }

  /// Returns true if a quorum has the features, and no member is known to lack them.
  package func areAvailable(in membership: Membership, with own: MemberID) -> Bool {
    func holds(_ voters: [MemberID]) -> Bool {
      2 * voters.count { $0 == own || support[$0] == true } > voters.count
    }
    return !membership.all.contains { support[$0] == false } && holds(membership.voters)
      && (!membership.isJoint || holds(membership.outgoing))
  }
}
