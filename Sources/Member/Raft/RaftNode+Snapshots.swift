extension RaftNode {
  /// Handles a snapshot that this follower has received completely. It is installed if the log does
  /// not hold the entry at `mark`.
  mutating func answerSnapshot(
    from leader: MemberID, mark: SnapshotMark, membership: PlacedMembership
  ) {
    guard mark.index > commit else {
      return promise(.appendAccepted(through: commit), to: leader)
    }
    if log.term(at: mark.index) == mark.term {
      // The log holds all entries of the snapshot, which only shows that they are committed.
      advanceCommit(to: mark.index)
      return promise(.appendAccepted(through: mark.index), to: leader)
    }
    beginInstalling(mark, membership: membership)
    promise(.appendAccepted(through: mark.index), to: leader)
  }

  private mutating func beginInstalling(_ mark: SnapshotMark, membership: PlacedMembership) {
    log.reset(to: mark)
    memberships = MembershipHistory(committed: membership)
    writeEpoch += 1
    commit = mark.index
    stable = mark.index
    written = mark.index
    handedOut = mark.index
    installing = mark.index
    ready.entries = []
    ready.committed = []
    ready.snapshot = mark
    membershipChanged()
    noteProved(mark)
  }

  /// Returns to probing `member` after the transfer of a snapshot has ended; `mark` is nil if it
  /// failed. The member's next answer shows how far it is.
  mutating func snapshotSent(to member: MemberID, mark: SnapshotMark?) {
    guard case .leader(var state) = role, state.progress[member]?.state == .snapshot else {
      return
    }
    // The next append waits for an answered heartbeat, so that a failing snapshot is not retried in
    // a tight loop.
    state.progress[member]?.become(.probe(paused: true))
    if let mark { state.progress[member]?.expect(from: mark.index.next) }
    role = .leader(state)
  }
}
