import DequeModule

/// Raft protocol state of one member: a value without clock, disk, socket or random numbers.
///
/// The owner passes events to `step` and does the work that `takeReady` returns. The algorithm is
/// Raft as in Ongaro's thesis, with pre-vote (§9.6), check-quorum (§6.2), read index (§6.4),
/// leadership transfer (§3.10) and joint membership (§4.3). `Documentation/internals/raft.md` lists
/// the differences.
package struct RaftNode: Sendable {
  enum Role: Sendable {
    case follower(leader: MemberID?)
    case preCandidate(votes: [MemberID: Bool])
    case candidate(votes: [MemberID: Bool])
    case leader(LeaderState)
  }

  /// State that only a leader has.
  struct LeaderState: Sendable {
    var progress: [MemberID: Progress]
    /// Newest read token: a counter within the term. Heartbeats carry it, so that an answer can't
    /// confirm a read that was requested after its heartbeat left.
    var readToken: UInt64 = 0
    var uncommittedBytes = 0
    var transfer: Transfer?
    /// True once the term and vote are durable. A sole voter leads before that, but its messages
    /// wait. Any other leader had to make them durable before it asked for votes.
    var isTermDurable: Bool
  }

  /// Leadership transfer in progress; `elapsed` counts ticks.
  struct Transfer: Hashable, Sendable {
    var target: MemberID
    var elapsed = 0
  }

  struct PendingRead: Sendable {
    var id: ReadID
    var origin: MemberID
    /// Token and commit index, set when the first heartbeat with the token is sent.
    var issued: (token: UInt64, index: LogIndex)?
  }

  let configuration: RaftConfiguration
  var memberships: MembershipHistory
  /// Majorities that a decision needs under the current membership.
  var quorum: Quorum
  /// Other members to which this one sends, ascending: those of the current configuration and,
  /// until that is committed, of the one before.
  var peers: [MemberID]
  var role: Role = .follower(leader: nil)
  package internal(set) var term: Term
  package internal(set) var vote: MemberID?
  var log: LogWindow
  var commit: LogIndex
  /// Last entry that is known to be durable in this member's log.
  var stable: LogIndex
  /// Last entry handed out in `Ready.committed`.
  var handedOut: LogIndex
  /// Last entry handed out in `Ready.entries`.
  var written: LogIndex
  /// Counter that grows when entries that were handed out are replaced, so that a late `.persisted`
  /// for them is ignored.
  var writeEpoch: UInt64 = 0
  /// Former end of a log that has lost entries, until the log is complete again; see
  /// `RaftRecovery.lost`.
  package internal(set) var lost: SnapshotMark?
  /// False if the owner reports that this member should not lead, see `Event.isFit`.
  package private(set) var isFit = true
  /// Consecutive elections that this member has skipped because it is unfit.
  var patience = 0
  var electionElapsed = 0
  var heartbeatElapsed = 0
  var electionTimeout: Int
  /// Reads on a leader that wait until a quorum confirms their token, oldest first.
  ///
  /// They and `forwards` are large, so they are not in `LeaderState`: to change a copy of it would
  /// copy them too.
  var pendingReads: [PendingRead] = []
  /// Proposals that followers have forwarded to this leader in its term.
  var forwards = RememberedForwards()
  /// Reads that this follower has requested from its leader. They fail if the leader changes.
  var forwardedReads: Set<ReadID> = []
  var ready = Ready()
  private var timeoutState: UInt64
  private var handedHardState: HardState
  private var handedLeadership = Leadership(term: .zero, leader: nil)
  /// Index of the snapshot that the owner has yet to install in the state machine; nil if there is
  /// none.
  var installing: LogIndex?

  package init(_ configuration: RaftConfiguration, recovering disk: RaftRecovery) {
    precondition(disk.applied >= disk.base.index, "the state machine lacks compacted entries")
    self.configuration = configuration
    self.term = disk.hardState.term
    self.vote = disk.hardState.vote
    self.log = LogWindow(base: disk.base, entries: disk.entries)
    precondition(disk.applied <= log.last.index, "the state machine is ahead of the log")
    memberships = MembershipHistory(committed: disk.membership)
    for entry in disk.entries where entry.index > disk.applied { memberships.append(entry) }
    quorum = Quorum(memberships.current.membership)
    peers = []
    self.commit = max(disk.applied, min(disk.hardState.commit, log.last.index))
    self.stable = log.last.index
    self.written = log.last.index
    self.handedOut = disk.applied
    self.handedHardState = disk.hardState
    self.lost = disk.lost
    self.timeoutState = configuration.timeoutSeed
    self.electionTimeout = configuration.electionTicks
    drawElectionTimeout()
    memberships.commit(through: commit)
    membershipChanged()
  }

  package var id: MemberID { configuration.id }
  package var leadership: Leadership { Leadership(term: term, leader: leader) }
  package var leader: MemberID? {
    switch role {
    case .follower(let leader): leader
    case .leader: id
    case .preCandidate, .candidate: nil
    }
  }
  package var isLeader: Bool { if case .leader = role { true } else { false } }
  package var lastIndex: LogIndex { log.last.index }
  package var last: SnapshotMark { log.last }
  package var commitIndex: LogIndex { commit }
  package var stableIndex: LogIndex { stable }
  package var membership: PlacedMembership { memberships.current }
  /// Payload bytes of the log in memory; the owner compacts the log when they are too many.
  package var logBytes: Int { log.bytes }
  /// Last index that the log no longer holds.
  package var logBase: LogIndex { log.base.index }
  /// Last index that every follower is known to have; nil unless this member leads followers.
  package var replicatedIndex: LogIndex? {
    guard case .leader(let state) = role else { return nil }
    return state.progress.map(\.value.match).min()
  }

  /// Returns the term of the entry at `index`; nil if it is before `logBase` or after the last
  /// entry.
  package func term(at index: LogIndex) -> Term? { log.term(at: index) }
  /// Returns the entries from `index` on, as far as the log still holds them.
  package func entries(from index: LogIndex) -> [Entry] {
    log.slice(from: max(index, log.first), through: .max, maximumBytes: .max)
  }

  package mutating func step(_ event: Event) {
    switch event {
    case .tick: tick()
    case .received(let message): receive(message)
    case .proposed(let proposals): propose(proposals)
    case .transferRequested(let target): beginTransfer(to: target)
    case .isFit(let isFit): self.isFit = isFit
    case .readRequested(let id): requestRead(id, from: self.id)
    case .persisted(let term, let index, let epoch):
      if epoch == writeEpoch { persisted(term: term, index: index) }
    case .snapshotInstalled(let index): snapshotInstalled(index)
    case .compacted(let index): log.compact(through: min(index, handedOut))
    case .snapshotSent(let member, let mark): snapshotSent(to: member, mark: mark)
    case .unreachable(let member): peerUnreachable(member)
    }
  }

  /// Returns the work that has accumulated since the last call, or nil.
  ///
  /// The caller must do the work, and report it with `.persisted` and `.snapshotInstalled`.
  package mutating func takeReady() -> Ready? {
    sendPendingReads()
    // The stored commit index must not become durable before the entries that it covers.
    let hardState = HardState(term: term, vote: vote, commit: min(commit, stable))
    if hardState.term != handedHardState.term || hardState.vote != handedHardState.vote {
      ready.hardState = hardState
      handedHardState = hardState
    }
    if written < log.last.index {
      ready.entries = log.slice(from: written.next, through: .max, maximumBytes: .max)
      written = log.last.index
    }
    let applicable = min(commit, stable)
    if handedOut < applicable, installing == nil {
      ready.committed = log.slice(
        from: handedOut.next, through: applicable,
        maximumBytes: configuration.limits.committedBytes)
      handedOut = ready.committed.last?.index ?? handedOut
    }
    if leadership != handedLeadership {
      handedLeadership = leadership
      ready.leadership = leadership
    }
    guard !ready.isEmpty else { return nil }
    ready.epoch = writeEpoch
    defer { ready = Ready() }
    return ready
  }

  // MARK: - Shared by the aspects

  /// Sends a message that need not wait for the disk.
  ///
  /// A sole voter leads before its term is durable. Until then its messages wait as in `promise`.
  mutating func send(_ body: Message.Body, to member: MemberID) {
    if case .leader(let state) = role, !state.isTermDurable { return promise(body, to: member) }
    ready.messages.append(Message(from: id, to: member, term: term, body: body))
  }

  /// Sends a message after all entries and votes up to now are durable.
  mutating func promise(_ body: Message.Body, to member: MemberID) {
    ready.promises.append(Message(from: id, to: member, term: term, body: body))
  }

  mutating func becomeFollower(term: Term, leader: MemberID?) {
    precondition(term >= self.term, "a term never falls")
    if term > self.term {
      self.term = term
      vote = nil
    }
    failReads(unless: leader)
    // Only a leader sends snapshots, and in its own term.
    ready.snapshotsNeeded = []
    role = .follower(leader: leader)
    if leader != nil { patience = 0 }
    electionElapsed = 0
    drawElectionTimeout()
  }

  mutating func drawElectionTimeout() {
    // SplitMix64 (Steele, Lea, Flood 2014): the seed determines the whole sequence.
    timeoutState &+= 0x9e37_79b9_7f4a_7c15
    var mixed = timeoutState
    mixed = (mixed ^ (mixed >> 30)) &* 0xbf58_476d_1ce4_e5b9
    mixed = (mixed ^ (mixed >> 27)) &* 0x94d0_49bb_1331_11eb
    mixed ^= mixed >> 31
    let base = configuration.electionTicks
    electionTimeout = base + Int(mixed % UInt64(base))
  }

  mutating func advanceCommit(to index: LogIndex) {
    guard index > commit else { return }
    precondition(index <= log.last.index, "a commit index beyond the log")
    commit = index
    if memberships.current.index > memberships.committed.index { membershipCommitted() }
  }

  /// Records that a leader has proved this log equal to its own through `mark`. If that includes
  /// the former end of a damaged log (`lost`), the log is complete again.
  ///
  /// The length of a damaged log proves nothing: if a disk loses its newest writes, entries that
  /// these had replaced can reappear.
  mutating func noteProved(_ mark: SnapshotMark) {
    guard let lost, mark.isUpToDate(with: lost) else { return }
    self.lost = nil
    ready.isWholeAgain = true
  }

  private mutating func snapshotInstalled(_ index: LogIndex) {
    // A report about an earlier snapshot is ignored, since committed entries wait for the newest
    // one.
    if index == installing { installing = nil }
  }

  private mutating func persisted(term: Term, index: LogIndex) {
    // If the entry was replaced since the write began, its term differs and the report is obsolete.
    guard index > stable, log.term(at: index) == term else { return }
    stable = index
    guard case .leader(var state) = role else { return }
    if term == self.term { state.isTermDurable = true }
    role = .leader(state)
    tryToCommit()
  }
}

/// Ids of the proposals that followers have forwarded to a leader in its term. They show when a
/// message is delivered twice.
struct RememberedForwards: Sendable {
  private struct Name: Hashable {
    var member: MemberID
    var id: UInt64
  }

  private var names: Set<Name> = []
  private var order: Deque<Name> = []

  /// Adds a proposal; returns false if it is known. Beyond `limit` the oldest proposal is
  /// forgotten.
  mutating func insert(_ id: UInt64, from member: MemberID, limit: Int) -> Bool {
    let name = Name(member: member, id: id)
    guard names.insert(name).inserted else { return false }
    order.append(name)
    if order.count > limit, let oldest = order.popFirst() { names.remove(oldest) }
    return true
  }
}
