package import Raft
import Store
import Synchronization

/// The newest format of the state that each other member can read, as far as it has told.
package struct PeerVersions: Sendable {
  /// The format of the first release, whose members can't tell it.
  package static let first = Schema.oldestVersion

  private var formats: [MemberID: Int] = [:]

  package mutating func note(_ format: Int, of member: MemberID) { formats[member] = format }

  /// Forgets that a member was upgraded, since it may come back with the former program.
  mutating func lose(_ member: MemberID) { if isUpgraded(member) { formats[member] = nil } }

  package func isUpgraded(_ member: MemberID) -> Bool { formats[member] ?? 0 >= Schema.version }

  /// Returns true if a member ran the former release when it last answered.
  func isFormer(_ member: MemberID) -> Bool { formats[member] != nil && !isUpgraded(member) }

  /// Returns true if a majority of the voters is upgraded, and also of those that a change replaces.
  package func hasMajority(in membership: Membership, with own: MemberID) -> Bool {
    func holds(_ voters: [MemberID]) -> Bool {
      2 * voters.count { $0 == own || isUpgraded($0) } > voters.count
    }
    return holds(membership.voters) && (!membership.isJoint || holds(membership.outgoing))
  }
}

extension ClusterMember {
  /// False while a member of release 50f4c3f may be running. It would stop at a command with groups.
  package var supportsGroupsAndLockouts: Bool {
    let membership: Membership = status.membership
    return features.withLock { $0.areAvailable(in: membership, with: configuration.id) }
  }

  /// Refuses a command at which a member of the former release would stop.
  func checkAllKnow(_ action: Command.Action) throws(ClusterError) {
    switch action {
    case .publish, .keyring: break
    default: return
    }
    let (known, membership) = (versions.withLock { $0 }, status.membership)
    // A database that can't be read stops the member at its next write.
    let isBeforeMajority =
      (try? store.hasFormerFormat()) == true
      && !known.hasMajority(in: membership, with: configuration.id)
    if isBeforeMajority || membership.all.contains(where: known.isFormer) { throw .notUpgraded }
  }
}
