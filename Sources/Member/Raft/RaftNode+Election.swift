extension RaftNode {
  mutating func tick() {
    electionElapsed += 1
    if isLeader {
      tickLeader()
    } else if electionElapsed >= electionTimeout || isAlone {
      electionElapsed = 0
      drawElectionTimeout()
      // A member that does not campaign forgets the silent leader. Otherwise it would go on
      // refusing pre-votes to the members that can replace that leader.
      if mayCampaign, isItsTurn() { preCampaign() } else { becomeFollower(term: term, leader: nil) }
    }
  }

  /// True if this member is the only voter. No other member can lead, so it waits for none.
  private var isAlone: Bool { mayCampaign && quorum.verdict(on: [id: true]) == .won }

  private mutating func tickLeader() {
    guard case .leader(var state) = role else { return }
    for peer in peers { state.progress[peer]?.silentTicks += 1 }
    if var transfer = state.transfer {
      transfer.elapsed += 1
      // A transfer that takes longer than an election timeout has failed (thesis §3.10).
      state.transfer = transfer.elapsed >= configuration.electionTicks ? nil : transfer
    }
    role = .leader(state)
    checkQuorum()
    handOverIfUnfit()
    heartbeatElapsed += 1
    guard isLeader, heartbeatElapsed >= configuration.heartbeatTicks else { return }
    heartbeatElapsed = 0
    broadcastHeartbeat()
  }

  /// Steps down if no quorum has answered for an election timeout. So a leader that is cut off
  /// neither blocks clients nor answers for a cluster that has elected another one (thesis §6.2).
  private mutating func checkQuorum() {
    guard case .leader(let state) = role else { return }
    let limit = configuration.electionTicks
    let isHeld = quorum.isReached { member in
      member == id || state.progress[member].map { $0.silentTicks < limit } ?? false
    }
    if !isHeld { becomeFollower(term: term, leader: nil) }
  }

  /// True if this member may become leader.
  ///
  /// A learner, a removed member, a member that installs a snapshot and one whose log has lost its
  /// end may not. If the removal of a member is not committed, the member may: perhaps no other has
  /// the entry that removes it (thesis §4.2.2).
  var mayCampaign: Bool {
    lost == nil && installing == nil
      && memberships.known.contains { $0.membership.isVoter(id) }
  }

  /// Consecutive elections that an unfit member skips. After that it campaigns all the same, since
  /// it may be the only member left that has every entry.
  private static let electionsWaived = 3

  /// Returns true if this member should campaign now. An unfit member skips the election and counts
  /// it.
  private mutating func isItsTurn() -> Bool {
    guard !isFit, patience < RaftNode.electionsWaived else { return true }
    patience += 1
    return false
  }

  /// Transfers the leadership of an unfit leader to the responsive voter with the longest matching
  /// log.
  private mutating func handOverIfUnfit() {
    guard !isFit, case .leader(let state) = role, state.transfer == nil else { return }
    let candidates = peers.filter { peer in
      memberships.current.membership.isVoter(peer)
        && state.progress[peer].map { $0.silentTicks < configuration.electionTicks } ?? false
    }
    let furthest = candidates.sorted().max { left, right in
      state.progress[left]?.match ?? .zero < state.progress[right]?.match ?? .zero
    }
    if let furthest { beginTransfer(to: furthest) }
  }

  private mutating func preCampaign() {
    failReads(unless: nil)
    role = .preCandidate(votes: [id: true])
    if quorum.verdict(on: [id: true]) == .won { return campaign(isTransfer: false) }
    for peer in peers {
      ready.messages.append(
        Message(from: id, to: peer, term: term.next, body: .preVoteRequest(last: log.last)))
    }
  }

  mutating func campaign(isTransfer: Bool) {
    failReads(unless: nil)
    term = term.next
    vote = id
    electionElapsed = 0
    drawElectionTimeout()
    role = .candidate(votes: [id: true])
    if quorum.verdict(on: [id: true]) == .won { return becomeLeader(isTermDurable: false) }
    // The candidate's vote for itself must be durable before the candidate asks for other votes.
    for peer in peers {
      promise(.voteRequest(last: log.last, isTransfer: isTransfer), to: peer)
    }
  }

  private mutating func becomeLeader(isTermDurable: Bool) {
    failReads(unless: nil)
    var progress: [MemberID: Progress] = [:]
    for peer in peers { progress[peer] = Progress(next: log.last.index.next) }
    electionElapsed = 0
    heartbeatElapsed = 0
    forwards = RememberedForwards()
    var state = LeaderState(progress: progress, isTermDurable: isTermDurable)
    for entry in log.slice(from: commit.next, through: .max, maximumBytes: .max) {
      state.uncommittedBytes += entry.payload.count
    }
    role = .leader(state)
    // Until this first entry of the term is committed, the leader commits no earlier entry (§3.6.2)
    // and answers no read (§6.4).
    if log.last == .origin, !configuration.founding.isEmpty {
      let founders = memberships.current.membership
      addToLog(.membership, founders.encoded(context: configuration.founding))
    } else {
      addToLog(.noOperation, [])
    }
    sendAppended()
  }

  /// Returns true if `message` should be handled. Adopts a higher term, and answers a sender whose
  /// term is too low.
  mutating func admit(_ message: Message) -> Bool {
    switch message.body {
    case .preVoteRequest: return true
    case .preVoteReply(granted: true): return message.term == term.next
    default: break
    }
    if message.term > term {
      if case .voteRequest(_, isTransfer: false) = message.body, isLeaderRecent { return false }
      becomeFollower(term: message.term, leader: nil)
    } else if message.term < term {
      // The answer carries the higher term, so that a leader of an earlier term steps down.
      switch message.body {
      case .append, .heartbeat, .installSnapshot:
        promise(
          .appendRejected(previous: .zero, hint: .origin, hasLost: false), to: message.from)
      case .voteRequest: promise(.voteReply(granted: false), to: message.from)
      default: break
      }
      return false
    }
    return true
  }

  /// True if this member leads, or has heard its leader within the shortest election timeout.
  ///
  /// Then candidates are ignored, since they would only disturb a working leader (thesis §4.2.3). A
  /// leader without a quorum steps down by itself, see `checkQuorum`.
  private var isLeaderRecent: Bool {
    isLeader || (leader != nil && electionElapsed < configuration.electionTicks)
  }

  mutating func answerPreVote(_ message: Message, last: SnapshotMark) {
    let isGranted = message.term > term && !isLeaderRecent && isUpToDate(last)
    // A grant promises nothing, so it does not wait for the disk. It carries the requested term.
    let answered = isGranted ? message.term : term
    ready.messages.append(
      Message(
        from: id, to: message.from, term: answered, body: .preVoteReply(granted: isGranted)))
  }

  mutating func answerVote(_ message: Message, last: SnapshotMark) {
    let mayVote = vote == message.from || (vote == nil && leader == nil)
    guard mayVote, isUpToDate(last) else {
      return promise(.voteReply(granted: false), to: message.from)
    }
    vote = message.from
    electionElapsed = 0
    promise(.voteReply(granted: true), to: message.from)
  }

  mutating func countPreVote(from member: MemberID, isGranted: Bool) {
    guard case .preCandidate(var votes) = role else { return }
    votes[member] = isGranted
    role = .preCandidate(votes: votes)
    switch quorum.verdict(on: votes) {
    case .won: if mayCampaign { campaign(isTransfer: false) }
    case .lost: becomeFollower(term: term, leader: nil)
    case .pending: break
    }
  }

  mutating func countVote(from member: MemberID, isGranted: Bool) {
    guard case .candidate(var votes) = role else { return }
    votes[member] = isGranted
    role = .candidate(votes: votes)
    switch quorum.verdict(on: votes) {
    case .won: becomeLeader(isTermDurable: true)
    case .lost: becomeFollower(term: term, leader: nil)
    case .pending: break
    }
  }

  /// Returns true if a log that ends at `candidate` is at least as new as this member's (thesis
  /// §3.6.1). Entries that this member's disk has lost count as if they were still there.
  private func isUpToDate(_ candidate: SnapshotMark) -> Bool {
    candidate.isUpToDate(with: log.last) && (lost.map(candidate.isUpToDate(with:)) ?? true)
  }

  // MARK: - Handing over

  /// Transfers leadership to `target`: once `target` has the whole log, the leader tells it to
  /// campaign at once.
  mutating func beginTransfer(to target: MemberID) {
    guard case .leader(var state) = role, target != id,
      memberships.current.membership.isVoter(target), state.transfer?.target != target
    else { return }
    state.transfer = Transfer(target: target)
    role = .leader(state)
    if state.progress[target]?.match == log.last.index {
      send(.timeoutNow, to: target)
    } else {
      sendAppend(to: target, evenIfEmpty: true)
    }
  }

  mutating func campaignForTransfer(from leader: MemberID) {
    guard mayCampaign, isFit, !isLeader, self.leader == leader else { return }
    campaign(isTransfer: true)
  }
}
