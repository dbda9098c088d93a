/// Changes of the membership (thesis chapter 4). A configuration is in force as soon as its entry
/// is in the log, committed or not. One change must be committed before the next begins.
extension RaftNode {
  /// Returns the configuration after `change`, or throws the reason why this leader refuses it.
  func membership(after change: MembershipChange) throws(MembershipRefusal) -> Membership {
    guard case .leader(let state) = role else { throw .pending }
    let current = memberships.current
    // If two changes were uncommitted at once, or a leader began one before it had committed an
    // entry of its term, two majorities might not overlap (Ongaro's correction of 2015).
    guard current.index <= commit, !current.membership.isJoint, log.term(at: commit) == term else {
      throw .pending
    }
    let next = try current.membership.applying(change)
    let joining = Set(next.voters).subtracting(current.membership.voters)
    switch change {
    case .promote, .replace, .exchange:
      for voter in joining.sorted() {
        let match = state.progress[voter]?.match.rawValue ?? 0
        guard match > 0, match >= promotionIndex else { throw .learnerBehind(voter) }
        // A learner that has gone silent may have lost what it acknowledged.
        let silentTicks: Int = state.progress[voter]?.silentTicks ?? .max
        guard silentTicks < configuration.electionTicks else { throw .learnerBehind(voter) }
      }
    case .addVoter, .addLearner, .remove: break
    }
    // A cluster of one voter may add a second one that is not started yet, so no answer is
    // required.
    if case .addVoter = change, current.membership.voters.count == 1 { return next }
    if next.voters != current.membership.voters { try checkQuorum(of: next, joining: joining) }
    return next
  }

  /// Index that a learner's log must reach before the learner may vote.
  private var promotionIndex: UInt64 {
    let last = log.last.index.rawValue
    let lacking = 100 - min(100, configuration.limits.promotionPercent)
    // The product is computed in two parts, so that it can't overflow.
    return last - (last / 100 * lacking + last % 100 * lacking / 100)
  }

  /// Throws unless the leader currently hears from a majority of the voters in `next`.
  ///
  /// A voter in `joining` counts only if it already holds a part of the leader's log.
  private func checkQuorum(
    of next: Membership, joining: Set<MemberID>
  ) throws(MembershipRefusal) {
    guard case .leader(let state) = role else { return }
    let limit = configuration.electionTicks
    let isKept = Majority(next.voters).isReached { member in
      if member == id { return true }
      guard let progress = state.progress[member], progress.hasAnswered,
        progress.silentTicks < limit
      else { return false }
      return !joining.contains(member) || progress.match > .zero
    }
    guard isKept else { throw .wouldLoseQuorum }
  }

  /// Updates everything that is derived from the current membership.
  mutating func membershipChanged() {
    let current = memberships.current
    quorum = Quorum(current.membership)
    // A removed member gets entries until its removal is committed, so that it learns of the
    // removal.
    let members = memberships.known.suffix(2).flatMap { $0.membership.all }
    peers = Set(members).subtracting([id]).sorted()
    ready.membership = current
    guard case .leader(var state) = role else { return }
    for peer in peers where state.progress[peer] == nil {
      state.progress[peer] = Progress(next: log.last.index.next)
    }
    for peer in state.progress.keys.filter({ !peers.contains($0) }) {
      state.progress[peer] = nil
      ready.snapshotsNeeded.removeAll { $0 == peer }
    }
    if let transfer = state.transfer, !current.membership.isVoter(transfer.target) {
      state.transfer = nil
    }
    role = .leader(state)
    answerConfirmedReads()
  }

  /// Updates the committed configuration after the commit index has moved.
  mutating func membershipCommitted() {
    let before = memberships.committed.index
    memberships.commit(through: commit)
    guard memberships.committed.index > before else { return }
    // Removed members are told that their removal is committed before they are dropped from
    // `peers`.
    for peer in peers where !memberships.current.membership.contains(peer) {
      sendAppend(to: peer, evenIfEmpty: true)
    }
    membershipChanged()
  }

  /// Index through which a leader may commit alone after it was the sole voter and added a second
  /// one: the entry of that change. Otherwise the change would wait for a member that is not
  /// started yet.
  ///
  /// Each majority of the two voters includes this member. So no other member is elected without
  /// its vote, and none can lead without the entry.
  ///
  /// The caller must commit only an entry of the current term. After a restart, a third member may
  /// have joined without this one's knowledge.
  var decidedAlone: LogIndex {
    let known = memberships.known
    guard known.count == 2, known[0].membership.voters == [id], !known[0].membership.isJoint,
      known[1].membership.voters.count == 2, known[1].membership.voters.contains(id),
      !known[1].membership.isJoint
    else { return .zero }
    return min(stable, known[1].index)
  }

  /// Completes a committed change: the leader leaves a joint configuration, or steps down if it is
  /// no longer a voter (thesis §4.2.2).
  mutating func finishMembershipChange() {
    let current = memberships.current
    guard isLeader, current.index <= commit, log.term(at: commit) == term else { return }
    if current.membership.isJoint {
      let next = current.membership.leavingJoint()
      addToLog(.membership, next.encoded(context: []))
      sendAppended()
    } else if !current.membership.isVoter(id) {
      becomeFollower(term: term, leader: nil)
    }
  }
}
