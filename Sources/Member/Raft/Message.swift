/// Message of the Raft protocol from one member to another.
package struct Message: Hashable, Sendable {
  package var from: MemberID
  package var to: MemberID
  /// Term of the sender. A pre-vote request and its grant carry the term of the planned election.
  package var term: Term
  package var body: Body

  package init(from: MemberID, to: MemberID, term: Term, body: Body) {
    self.from = from
    self.to = to
    self.term = term
    self.body = body
  }

  package enum Body: Hashable, Sendable {
    /// Asks whether the receiver would vote for the sender, before the sender increases its term
    /// (thesis §9.6).
    case preVoteRequest(last: SnapshotMark)
    case preVoteReply(granted: Bool)
    /// Asks for a vote. `isTransfer` is true if the leader requested the election: then members
    /// vote even if they have just heard the leader.
    case voteRequest(last: SnapshotMark, isTransfer: Bool)
    case voteReply(granted: Bool)
    /// Entries that follow `previous`; `commit` is the leader's commit index.
    case append(previous: SnapshotMark, entries: [Entry], commit: LogIndex)
    /// The sender's durable log agrees with the leader's through this index.
    case appendAccepted(through: LogIndex)
    /// The sender's log does not match `previous`; `hint` is the last entry up to which the logs
    /// may agree. `hasLost` is true if the sender's disk has lost entries that it had acknowledged:
    /// the leader must not count on them any more.
    case appendRejected(previous: LogIndex, hint: SnapshotMark, hasLost: Bool)
    /// Entries through this index are committed, and the entry there is of the sender's term. The
    /// receiver does not answer.
    case committed(through: LogIndex)
    /// Shows that the leader is alive. `commit` covers only entries that the receiver has
    /// acknowledged. The answer confirms the reads whose token is at most `token`.
    case heartbeat(commit: LogIndex, token: UInt64)
    case heartbeatReply(token: UInt64)
    /// A snapshot of the leader's state machine has been received completely; its state includes
    /// `membership`. The receiver makes this message itself, in the name of the leader.
    case installSnapshot(mark: SnapshotMark, membership: PlacedMembership)
    /// Proposals that a follower forwards to the leader.
    case forward([Proposal])
    /// Ids of forwarded proposals that the sender has not appended and never will.
    case forwardRefused([UInt64], reason: DropReason)
    /// Tells the receiver to campaign at once, since the leader hands over to it (thesis §3.10).
    case timeoutNow
    case readRequest(ReadID)
    case readReply(ReadID, index: LogIndex)
  }
}
