/// Limits on the queues and messages of one member.
package struct RaftLimits: Hashable, Sendable {
  /// Payload bytes in one append. A larger entry is sent in an append of its own.
  package var appendBytes = 1 << 20
  /// Unacknowledged appends to one follower.
  package var flightMessages = 256
  /// Unacknowledged payload bytes to one follower; the last append may exceed the limit.
  package var flightBytes = 64 << 20
  /// Uncommitted payload bytes on a leader. Beyond the limit it drops proposals, but a proposal of
  /// any size is accepted if nothing is uncommitted.
  package var uncommittedBytes = 256 << 20
  /// Payload bytes of committed entries in one `Ready`. A larger entry comes alone.
  package var committedBytes = 16 << 20
  /// Linearizable reads that wait for confirmation. Beyond the limit, a member's own read fails at
  /// once, and a leader leaves a follower's read unanswered.
  package var pendingReads = 100_000
  /// Ids of forwarded proposals that a leader remembers, so that a message delivered twice is
  /// appended once.
  package var rememberedForwards = 16_384
  /// Share of the leader's log, in percent, that a learner needs before it may vote.
  package var promotionPercent: UInt64 = 90

  package init() {}
}

/// Settings of one member.
package struct RaftConfiguration: Sendable {
  package var id: MemberID
  /// Shortest election timeout, in ticks. Each timeout is drawn from this value up to, and without,
  /// twice this value.
  package var electionTicks: Int
  package var heartbeatTicks: Int
  /// Seed of the election timeouts. It differs between members, so that they rarely campaign at the
  /// same time.
  package var timeoutSeed: UInt64
  package var limits: RaftLimits
  /// Bytes for the state machine in the first entry of a new cluster; they name its founders. A
  /// member that joins later learns the founders from that entry. If empty, the first entry is an
  /// ordinary no-operation entry.
  package var founding: [UInt8]

  package init(
    id: MemberID, electionTicks: Int = 10, heartbeatTicks: Int = 1, timeoutSeed: UInt64,
    limits: RaftLimits = RaftLimits(), founding: [UInt8] = []
  ) {
    precondition(heartbeatTicks > 0 && electionTicks > heartbeatTicks)
    self.id = id
    self.electionTicks = electionTicks
    self.heartbeatTicks = heartbeatTicks
    self.timeoutSeed = timeoutSeed
    self.limits = limits
    self.founding = founding
  }
}

/// State that a member recovers from its disk when it starts.
package struct RaftRecovery: Sendable {
  package var hardState: HardState
  /// Last entry before `entries`, which the log no longer holds.
  package var base: SnapshotMark
  package var entries: [Entry]
  /// Last entry that the state machine has applied; not before `base`.
  package var applied: LogIndex
  /// Newest membership that the state machine has applied.
  package var membership: PlacedMembership
  /// Former end of the log, if the disk has lost entries. Until a leader has proved that the log is
  /// complete up to there again, this member does not campaign, and refuses its vote to a candidate
  /// whose log is older than that (`Documentation/internals/raft.md`, "A log that has lost its
  /// end").
  package var lost: SnapshotMark?

  package init(
    hardState: HardState = HardState(), base: SnapshotMark = .origin, entries: [Entry] = [],
    applied: LogIndex = .zero, membership: PlacedMembership, lost: SnapshotMark? = nil
  ) {
    self.membership = membership
    self.lost = lost
    self.hardState = hardState
    self.base = base
    self.entries = entries
    self.applied = applied
  }
}
