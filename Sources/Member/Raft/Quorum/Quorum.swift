/// Majority rule for one set of voters.
struct Majority: Sendable {
  let voters: [MemberID]

  init(_ voters: [MemberID]) { self.voters = voters }

  var size: Int { voters.count / 2 + 1 }

  /// Returns the largest index that a majority of the voters has stored.
  ///
  /// Without voters the result is `LogIndex.max`, so that the empty `outgoing` half of a quorum
  /// sets no limit.
  ///
  /// - Complexity: O(*n* log *n*) in the number of voters.
  func committedIndex(stored: (MemberID) -> LogIndex) -> LogIndex {
    guard !voters.isEmpty else { return .max }
    let descending = voters.map(stored).sorted(by: >)
    return descending[size - 1]
  }

  /// Returns the outcome of an election after the answers in `votes`.
  func verdict(on votes: [MemberID: Bool]) -> Quorum.Verdict {
    guard !voters.isEmpty else { return .won }
    let answers = voters.compactMap { votes[$0] }
    let granted = answers.count { $0 }
    if granted >= size { return .won }
    return voters.count - (answers.count - granted) < size ? .lost : .pending
  }

  func isReached(by members: (MemberID) -> Bool) -> Bool {
    voters.isEmpty || voters.count { members($0) } >= size
  }
}

/// Majorities that a decision needs: one, or two under a joint configuration (thesis §4.3).
struct Quorum: Sendable {
  let incoming: Majority
  let outgoing: Majority

  init(_ membership: Membership) {
    incoming = Majority(membership.voters)
    outgoing = Majority(membership.outgoing)
  }

  /// Returns the largest index that a quorum has stored; 0 without voters.
  ///
  /// The caller must check that the entry there is of the leader's own term before the leader
  /// commits it (thesis §3.6.2).
  func committedIndex(stored: (MemberID) -> LogIndex) -> LogIndex {
    guard !incoming.voters.isEmpty else { return .zero }
    return min(incoming.committedIndex(stored: stored), outgoing.committedIndex(stored: stored))
  }

  enum Verdict { case won, lost, pending }

  func verdict(on votes: [MemberID: Bool]) -> Verdict {
    guard !incoming.voters.isEmpty else { return .lost }
    switch (incoming.verdict(on: votes), outgoing.verdict(on: votes)) {
    case (.won, .won): return .won
    case (.lost, _), (_, .lost): return .lost
    default: return .pending
    }
  }

  func isReached(by members: (MemberID) -> Bool) -> Bool {
    !incoming.voters.isEmpty && incoming.isReached(by: members) && outgoing.isReached(by: members)
  }
}
