/// Proposals of clients, appended by the leader and forwarded by followers.
extension RaftNode {
  mutating func propose(_ proposals: [Proposal]) {
    switch role {
    case .leader:
      for proposal in proposals {
        if let reason = append(proposal) {
          ready.dropped.append(
            DroppedProposal(id: proposal.id, reason: reason, proposal: proposal))
        }
      }
      sendAppended()
    case .follower(let leader?): send(.forward(proposals), to: leader)
    case .follower, .preCandidate, .candidate:
      ready.dropped += proposals.map {
        DroppedProposal(id: $0.id, reason: .noLeader, proposal: $0)
      }
    }
  }

  /// Appends proposals that a follower has forwarded, and tells the follower which ones are
  /// refused.
  mutating func takeForwarded(_ proposals: [Proposal], from member: MemberID) {
    let limit = configuration.limits.rememberedForwards
    for proposal in proposals {
      guard isLeader else {
        // This member may have led in this term. Then the message may be a copy of one whose
        // proposals were appended, and a refusal would be wrong.
        if vote == id { continue }
        send(.forwardRefused([proposal.id], reason: .noLeader), to: member)
        continue
      }
      // If the message is a copy, its proposals were handled before: neither append nor answer them
      // again.
      let isNew = forwards.insert(proposal.id, from: member, limit: limit)
      guard isNew else { continue }
      if let reason = append(proposal) {
        send(.forwardRefused([proposal.id], reason: reason), to: member)
      }
    }
    sendAppended()
  }

  /// Appends one proposal, which the caller then sends with `sendAppended`. Returns the reason if
  /// the proposal is refused.
  private mutating func append(_ proposal: Proposal) -> DropReason? {
    guard case .leader(let state) = role else { return .noLeader }
    if state.transfer != nil { return .transferring }
    let limit = configuration.limits.uncommittedBytes
    // If nothing is uncommitted, a proposal of any size is accepted, as in etcd. Otherwise a
    // proposal above the limit could never be appended.
    if state.uncommittedBytes > 0, state.uncommittedBytes + proposal.payload.count > limit {
      return .full
    }
    guard let change = proposal.change else {
      addToLog(.command, proposal.payload)
      return nil
    }
    do throws(MembershipRefusal) {
      let next = try membership(after: change)
      addToLog(.membership, next.encoded(context: proposal.payload))
      return nil
    } catch {
      return .membership(error)
    }
  }
}
