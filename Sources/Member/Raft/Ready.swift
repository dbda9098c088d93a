/// Input of a `RaftNode`. The owner passes events in the order in which they happen.
package enum Event: Sendable {
  /// A tick of the owner's clock has passed (`RaftConfiguration` counts in ticks).
  case tick
  case received(Message)
  /// Proposals of clients. A proposal that is not appended is reported in `Ready.dropped`, unless
  /// it is lost on its way to the leader.
  case proposed([Proposal])
  /// Request to transfer leadership to a voter (thesis §3.10). A member that does not lead ignores
  /// it.
  case transferRequested(to: MemberID)
  /// Request for a linearizable read. `Ready.reads` returns the index that must be applied first.
  case readRequested(ReadID)
  /// The log is durable through this entry. `epoch` is that of the `Ready` with the entry: if the
  /// entry was replaced meanwhile, the report is ignored.
  case persisted(term: Term, index: LogIndex, epoch: UInt64 = 0)
  /// The state machine now holds the snapshot of this index, which came in `Ready.snapshot`.
  case snapshotInstalled(LogIndex)
  /// The state machine holds all entries through this index durably, so the log may drop them.
  case compacted(through: LogIndex)
  /// The transfer of a snapshot has ended; `mark` is nil if it failed.
  case snapshotSent(to: MemberID, mark: SnapshotMark?)
  /// Fitness of this member to lead; true at first. An unfit member campaigns only if it has
  /// skipped several elections, and an unfit leader transfers its leadership to another voter.
  case isFit(Bool)
  /// Messages to this member may have been lost.
  case unreachable(MemberID)
}

/// Request of a client to append one entry.
package struct Proposal: Hashable, Sendable {
  /// Number that is unique among the proposals of its member. So a message delivered twice is
  /// appended once.
  package var id: UInt64
  /// Bytes for the state machine. With a `change`, they stand in the entry beside the new
  /// membership.
  package var payload: [UInt8]
  package var change: MembershipChange?

  package init(id: UInt64, payload: [UInt8], change: MembershipChange? = nil) {
    self.id = id
    self.payload = payload
    self.change = change
  }
}

/// Reason why a proposal was not appended. It will never take effect, so the client may repeat it.
package enum DropReason: Hashable, Sendable {
  case noLeader
  /// The leader is transferring its leadership to another member.
  case transferring
  /// The leader has too many uncommitted bytes, see `RaftLimits.uncommittedBytes`.
  case full
  case membership(MembershipRefusal)
}

/// Proposal that was not appended.
package struct DroppedProposal: Hashable, Sendable {
  package var id: UInt64
  package var reason: DropReason
  /// Complete proposal; nil if this member had forwarded it to the leader.
  package var proposal: Proposal?
}

/// Current term and its leader, as far as this member knows.
package struct Leadership: Hashable, Sendable {
  package var term: Term
  package var leader: MemberID?
  package init(term: Term, leader: MemberID?) {
    self.term = term
    self.leader = leader
  }
}

/// Work for the owner of a `RaftNode`.
///
/// - `messages` may be sent at once.
/// - `hardState` and `entries` must be durable before `promises` are sent, and those of one `Ready`
///   before those of the next. Then the owner reports `.persisted`.
/// - `committed` is applied in order. It holds only entries that are durable in this member's log.
package struct Ready: Sendable {
  package var messages: [Message] = []
  /// Snapshot to install before anything else of this `Ready` is written.
  package var snapshot: SnapshotMark?
  package var hardState: HardState?
  package var entries: [Entry] = []
  package var epoch: UInt64 = 0
  package var promises: [Message] = []
  package var committed: [Entry] = []
  /// Reads with the index that must be applied before they are answered.
  package var reads: [(id: ReadID, index: LogIndex)] = []
  /// Members that need a snapshot, since the log no longer holds the entries that they lack.
  package var snapshotsNeeded: [MemberID] = []
  /// Proposals that were not appended; the client may try again.
  package var dropped: [DroppedProposal] = []
  /// Reads that no leader will answer, or that exceed `RaftLimits.pendingReads`; the client may try
  /// again.
  package var failedReads: [ReadID] = []
  package var leadership: Leadership?
  /// True if a damaged log is complete again. The owner writes that fact to the log after
  /// `entries`.
  package var isWholeAgain = false
  /// New current membership, which may not be committed yet.
  package var membership: PlacedMembership?

  package init() {}

  var isEmpty: Bool {
    messages.isEmpty && snapshot == nil && hardState == nil && entries.isEmpty
      && promises.isEmpty && committed.isEmpty && reads.isEmpty && snapshotsNeeded.isEmpty
      && dropped.isEmpty && failedReads.isEmpty && leadership == nil && membership == nil
      && !isWholeAgain
  }
}
