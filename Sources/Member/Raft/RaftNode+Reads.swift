/// Linearizable reads by read index (thesis §6.4).
///
/// After a read was requested, the leader confirms with a quorum that it still leads. Then it
/// returns the index that the reading member must have applied.
extension RaftNode {
  mutating func requestRead(_ id: ReadID, from origin: MemberID) {
    let limit = configuration.limits.pendingReads
    switch role {
    case .leader:
      guard pendingReads.count < limit else {
        if origin == self.id { ready.failedReads.append(id) }
        return
      }
      pendingReads.append(PendingRead(id: id, origin: origin, issued: nil))
    case .follower(let leader?) where origin == self.id && forwardedReads.count < limit:
      forwardedReads.insert(id)
      send(.readRequest(id), to: leader)
    default:
      if origin == self.id { ready.failedReads.append(id) }
    }
  }

  /// Assigns one token to all new reads and asks the peers to confirm it.
  ///
  /// Reads wait until an entry of this term is committed: before that, the leader does not know
  /// which entries are.
  mutating func sendPendingReads() {
    guard case .leader(var state) = role, log.term(at: commit) == term,
      let first = pendingReads.firstIndex(where: { $0.issued == nil })
    else { return }
    state.readToken += 1
    for index in pendingReads[first...].indices {
      pendingReads[index].issued = (state.readToken, commit)
    }
    role = .leader(state)
    broadcastHeartbeat()
    heartbeatElapsed = 0
    // A sole voter needs no confirmation, even if it has learners.
    answerConfirmedReads()
  }

  mutating func answerConfirmedReads() {
    guard case .leader(let state) = role, !pendingReads.isEmpty else { return }
    let answered = pendingReads.prefix { read in
      guard let token = read.issued?.token else { return false }
      return quorum.isReached { member in
        member == id || (state.progress[member]?.confirmedToken ?? 0) >= token
      }
    }
    pendingReads.removeFirst(answered.count)
    for read in answered {
      guard let index = read.issued?.index else { continue }
      if read.origin == id {
        ready.reads.append((read.id, index))
      } else {
        send(.readReply(read.id, index: index), to: read.origin)
      }
    }
  }

  mutating func readAnswered(_ id: ReadID, index: LogIndex) {
    guard forwardedReads.remove(id) != nil else { return }
    ready.reads.append((id, index))
  }

  /// Fails the reads that wait on this member as leader. The reads that this member has requested
  /// from its leader fail too, unless `leader` is still the same.
  mutating func failReads(unless leader: MemberID?) {
    ready.failedReads += pendingReads.filter { $0.origin == id }.map(\.id)
    pendingReads = []
    guard leader == nil || leader != self.leader else { return }
    ready.failedReads += forwardedReads.sorted { $0.rawValue < $1.rawValue }
    forwardedReads.removeAll()
  }
}
