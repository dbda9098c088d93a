/// Voters and learners of the cluster: one configuration in the sense of thesis chapter 4.
///
/// While the configuration is joint (§4.3), a decision needs a majority of `voters` and a majority
/// of `outgoing`. A learner (§4.2.1) receives entries and has no vote. Each list is ascending and
/// without duplicates.
package struct Membership: Hashable, Sendable {
  package private(set) var voters: [MemberID]
  /// Voters of the previous configuration while this one is joint, else empty.
  package private(set) var outgoing: [MemberID]
  package private(set) var learners: [MemberID]
  /// Outgoing voters that become learners when the joint configuration is left.
  package private(set) var learnersNext: [MemberID]

  package init(
    voters: some Sequence<MemberID>, outgoing: some Sequence<MemberID> = [],
    learners: some Sequence<MemberID> = [], learnersNext: some Sequence<MemberID> = []
  ) {
    self.voters = Set(voters).sorted()
    self.outgoing = Set(outgoing).sorted()
    self.learners = Set(learners).sorted()
    self.learnersNext = Set(learnersNext).sorted()
  }

  /// Membership of a member that has not received any configuration from a leader yet.
  package static let unknown = Membership(voters: [])

  package var isJoint: Bool { !outgoing.isEmpty }
  /// All members that receive entries, ascending.
  package var all: [MemberID] { Set(voters + outgoing + learners + learnersNext).sorted() }
  package func contains(_ id: MemberID) -> Bool { isVoter(id) || isLearner(id) }
  /// Returns true if the vote of `id` counts; outgoing voters still vote.
  package func isVoter(_ id: MemberID) -> Bool { voters.contains(id) || outgoing.contains(id) }
  package func isLearner(_ id: MemberID) -> Bool { learners.contains(id) && !isVoter(id) }
}

/// Change of the membership, as a client proposes it.
package enum MembershipChange: Hashable, Sendable {
  case addVoter(MemberID)
  case addLearner(MemberID)
  /// Makes a learner a voter.
  case promote(MemberID)
  case remove(MemberID)
  /// Replaces the lists of voters and learners at once. Every id must be a member already, and a
  /// member in neither list is removed. If the voters differ, the change goes through a joint
  /// configuration, which the leader leaves without another proposal (§4.3).
  case replace(voters: [MemberID], learners: [MemberID])
  /// Gives the vote of a member to a learner, and removes the member. The change goes through a joint
  /// configuration.
  case exchange(MemberID, for: MemberID)
}

/// Reason why a membership change was refused; the membership is unchanged.
package enum MembershipRefusal: Error, Hashable, Sendable {
  /// Another change is not committed, or the leader has not yet committed an entry of its own term
  /// (§4.1 and Ongaro's correction of 2015).
  case pending
  case exists(MemberID)
  case unknown(MemberID)
  case notLearner(MemberID)
  /// The learner's log is too short for it to vote, see `RaftLimits.promotionPercent`.
  case learnerBehind(MemberID)
  /// The change would leave no voter.
  case noVoters
  /// The leader currently hears from too few voters of the new configuration.
  case wouldLoseQuorum
  case tooMany(limit: Int)
}

extension Membership {
  /// Limit on the number of members, learners included. It bounds the work that one message causes.
  package static let memberLimit = 64

  /// Returns the configuration after `change`, which is joint if `.replace` changes the voters.
  func applying(_ change: MembershipChange) throws(MembershipRefusal) -> Membership {
    guard !isJoint else { throw .pending }
    var next = self
    switch change {
    case .addVoter(let id):
      guard !contains(id) else { throw .exists(id) }
      next = Membership(voters: voters + [id], learners: learners)
    case .addLearner(let id):
      guard !contains(id) else { throw .exists(id) }
      next = Membership(voters: voters, learners: learners + [id])
    case .promote(let id):
      guard contains(id) else { throw .unknown(id) }
      guard isLearner(id) else { throw .notLearner(id) }
      next = Membership(voters: voters + [id], learners: learners.filter { $0 != id })
    case .remove(let id):
      guard contains(id) else { throw .unknown(id) }
      next = Membership(
        voters: voters.filter { $0 != id }, learners: learners.filter { $0 != id })
    case .exchange(let old, let new):
      guard contains(old) else { throw .unknown(old) }
      guard contains(new) else { throw .unknown(new) }
      guard isLearner(new) else { throw .notLearner(new) }
      next = replacing(
        voters: voters.filter { $0 != old } + [new],
        learners: learners.filter { $0 != old && $0 != new })
    case .replace(let wanted, let learning):
      // A new member must first be added with a fresh id. So no removed id can come back here.
      if let stranger = (wanted + learning).first(where: { !contains($0) }) {
        throw .unknown(stranger)
      }
      next = replacing(voters: wanted, learners: learning)
    }
    guard !next.voters.isEmpty else { throw .noVoters }
    guard next.all.count <= Membership.memberLimit else {
      throw .tooMany(limit: Membership.memberLimit)
    }
    return next
  }

  private func replacing(voters wanted: [MemberID], learners learning: [MemberID]) -> Membership {
    let learning = learning.filter { !wanted.contains($0) }
    if Set(wanted) == Set(voters) { return Membership(voters: wanted, learners: learning) }
    // An outgoing voter votes until the joint configuration is left, and only then can be a
    // learner.
    return Membership(
      voters: wanted, outgoing: voters, learners: learning.filter { !voters.contains($0) },
      learnersNext: learning.filter { voters.contains($0) })
  }

  /// Returns the configuration that follows this joint one.
  func leavingJoint() -> Membership {
    Membership(voters: voters, learners: learners + learnersNext)
  }
}
