package import Raft

/// Carries messages between members. Messages may be lost, late, duplicated or out of order.
package protocol Transport: Sendable {
  /// Sends messages without blocking. A message is dropped if the queue is full or its receiver
  /// can't be reached.
  func send(_ messages: [Message])

  /// Sends a question or an answer about a lease, under the same conditions.
  func send(_ message: LeaseMessage)

  /// Sends a claim to its witness. `completion` is called once, within a bounded time.
  func send(_ claim: DirectoryClaim, completion: @escaping @Sendable (ClaimResponse) -> Void)

  /// Runs `work`, which must not block, once the messages sent before are on their way.
  func afterSending(_ work: @escaping @Sendable () -> Void)

  /// Tells the transport which members to connect to, and which removed members to refuse for good.
  func membersChanged(_ members: [Peer], removed: Set<MemberID>)

  /// Streams the file of a snapshot. `completion` is called once, and tells whether the file
  /// arrived whole.
  func sendSnapshot(
    _ snapshot: OutgoingSnapshot, completion: @escaping @Sendable (_ arrived: Bool) -> Void)
}

package struct OutgoingSnapshot: Sendable {
  package var to: MemberID
  package var term: Term
  package var mark: SnapshotMark
  package var path: String

  package init(to: MemberID, term: Term, mark: SnapshotMark, path: String) {
    self.to = to
    self.term = term
    self.mark = mark
    self.path = path
  }
}

/// The facts that a member tells other members about itself.
package struct PeerReport: Hashable, Sendable {
  /// The latest state format that it reads. The previous release refuses some writes until its peers report theirs.
  package var format: Int
  package var applied = LogIndex.zero
  package var databaseBytes: Int64 = 0
  /// The time since its start, by its ticks.
  package var upSeconds: Int64 = 0

  package init(format: Int) { self.format = format }
}

/// Receiver of what a transport delivers: the member itself.
package protocol TransportDelegate: AnyObject, Sendable {
  /// Handles messages of other members. It is called on a thread that serves no client, so it may
  /// write and sync a small entry there.
  func received(_ messages: [Message])
  func received(_ message: LeaseMessage)
  /// Handles a member's claim to its data directory. `respond` is called at most once.
  func received(_ claim: DirectoryClaim, respond: @escaping @Sendable (Testimony) -> Void)
  /// Called when a member with this cluster's id connects, whichever member it expects to find.
  func greeted(by member: MemberID)
  func unreachable(_ member: MemberID)
  /// Called if another member reports that this one was removed for good.
  func wasRemoved()
  /// Returns the members that this one knows, for a member that wants to join.
  func roster() -> [Peer]
  /// Returns the answer for a member that asks about this one, without waiting.
  func selfReport() -> PeerReport
  /// Returns the path for a snapshot that begins to arrive from `member`.
  func incomingSnapshotPath(from member: MemberID) -> String
  /// Handles a snapshot that has arrived whole. `accepted` is called with true once the snapshot is
  /// checked and durable, and with false if it is refused.
  func receivedSnapshot(
    from member: MemberID, term: Term, mark: SnapshotMark, path: String,
    accepted: @escaping @Sendable (Bool) -> Void)
}
