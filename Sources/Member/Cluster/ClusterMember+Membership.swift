import Raft
import Store
import Synchronization

/// Changes of the cluster's membership, as etcd's Cluster service offers them.
extension ClusterMember {
  /// Returns all members. A member that has never started has no name and no client URLs.
  package func members() throws -> [MemberDescription] {
    let learners = try store.membership().map { try PlacedMembership($0).membership.learners }
    return try store.members().map { member in
      MemberDescription(
        id: member.id, name: member.name, peerURLs: member.peerURLs,
        clientURLs: member.clientURLs,
        isLearner: learners?.contains(MemberID(member.id)) ?? false)
    }
  }

  /// Returns true if this member has applied its own removal, which is final.
  package func isRemoved() throws -> Bool {
    try store.removedMembers().contains(configuration.id.rawValue)
  }

  /// Adds a member under a new id. The member may start once this returns.
  ///
  /// - Throws: `ClusterError.membership` if the change is refused, `.timedOut` if the outcome is
  ///   unknown.
  package func addMember(
    peerURLs: [String], as role: JoiningRole
  ) async throws -> MemberDescription {
    let urls = Set(peerURLs).sorted()
    try await readBarrier()
    let known = try members()
    guard !urls.isEmpty else { throw ClusterError.membership(.invalidURLs) }
    guard known.allSatisfy({ Set($0.peerURLs).isDisjoint(with: urls) }) else {
      throw ClusterError.membership(.urlsInUse)
    }
    if role == .learner, known.count(where: \.isLearner) >= configuration.limits.learners {
      throw ClusterError.membership(.tooManyLearners)
    }
    let id = try freshMemberID(avoiding: known.map(\.id))
    let change: MembershipChange =
      role == .learner ? .addLearner(MemberID(id)) : .addVoter(MemberID(id))
    _ = try await propose(.memberChange(.add(id: id, peerURLs: urls)), changing: change)
    return MemberDescription(
      id: id, name: "", peerURLs: urls, clientURLs: [], isLearner: role == .learner)
  }

  /// Removes a member for good: its id is never used again.
  package func removeMember(_ id: UInt64) async throws {
    try await checkKnown(id)
    _ = try await propose(.memberChange(.remove(id: id)), changing: .remove(MemberID(id)))
  }

  /// Makes a voter of a learner that has caught up.
  package func promoteMember(_ id: UInt64) async throws {
    try await checkKnown(id)
    _ = try await propose(.memberChange(.promote(id: id)), changing: .promote(MemberID(id)))
  }

  /// Gives the vote of a member to a learner that has caught up, and removes the member for good.
  ///
  /// Both happen in one joint change, so no moment needs a larger majority than before.
  ///
  /// - Throws: `ClusterError.timedOut` if the change has begun and its end is not known yet. The leader
  ///   completes it.
  package func replaceMember(_ old: UInt64, by new: UInt64) async throws {
    try await checkKnown(old)
    try await checkKnown(new)
    _ = try await propose(
      .memberChange(.promote(id: new)),
      changing: .exchange(MemberID(old), for: MemberID(new)))
    for _ in 0..<configuration.requestTicks {
      if try store.removedMembers().contains(old) { return }
      try await environment.clock.sleep(for: configuration.heartbeatInterval)
    }
    throw ClusterError.timedOut(leaderKnown: status.leadership.leader != nil)
  }

  /// Changes the URLs at which other members reach a member.
  package func updateMember(_ id: UInt64, peerURLs: [String]) async throws {
    let urls = Set(peerURLs).sorted()
    try await checkKnown(id)
    guard !urls.isEmpty else { throw ClusterError.membership(.invalidURLs) }
    let others = try members().filter { $0.id != id }
    guard others.allSatisfy({ Set($0.peerURLs).isDisjoint(with: urls) }) else {
      throw ClusterError.membership(.urlsInUse)
    }
    _ = try await propose(.memberChange(.relocate(id: id, peerURLs: urls)))
  }

  /// Hands leadership to a voter, and returns once that voter leads.
  ///
  /// - Throws: `ClusterError.notLeader` if this member does not lead; `.timedOut` if the voter did
  ///   not take over in time.
  package func moveLeader(to id: UInt64) async throws {
    let target = MemberID(id)
    guard status.leadership.leader == configuration.id else { throw ClusterError.notLeader }
    guard status.membership.isVoter(target) else {
      throw ClusterError.membership(.badTransferee)
    }
    guard target != configuration.id else { return }
    inbox.post(.raft(.transferRequested(to: target)))
    for _ in 0..<configuration.requestTicks {
      try await environment.clock.sleep(for: configuration.heartbeatInterval)
      if status.leadership.leader == target { return }
    }
    throw ClusterError.timedOut(leaderKnown: status.leadership.leader != nil)
  }

  /// Hands leadership to any other voter if this member leads, and gives up if none takes over
  /// soon. Without this, a cluster whose leader stops has no leader for an election timeout.
  package func handOverLeadership() async {
    let own = configuration.id
    for target in status.membership.voters.sorted() where target != own {
      guard status.leadership.leader == own else { return }
      inbox.post(.raft(.transferRequested(to: target)))
      for _ in 0..<configuration.electionTicks where status.leadership.leader == own {
        do { try await environment.clock.sleep(for: configuration.heartbeatInterval) } catch {
          return
        }
      }
    }
  }

  private func checkKnown(_ id: UInt64) async throws {
    try await readBarrier()
    guard try members().contains(where: { $0.id == id }) else {
      throw ClusterError.membership(.unknownMember)
    }
  }

  /// Returns a random id that no present or removed member has. It is drawn before the proposal,
  /// since applying must be deterministic.
  private func freshMemberID(avoiding known: [UInt64]) throws -> UInt64 {
    let taken = try store.removedMembers().union(known)
    while true {
      let id = numbers.nextRandom()
      if id != 0, !taken.contains(id) { return id }
    }
  }

  /// Reads the members from the store. It runs on the apply thread, since the loop must not wait
  /// for the database.
  func refreshRoll() {
    do {
      let read = (try store.members(), try store.removedMembers())
      roll.withLock { $0 = read }
    } catch {
      failStop(error)
    }
  }

  // MARK: - For the transport

  package func wasRemoved() { removed() }

  /// Returns the members that this member has read from its store or log. While it knows only the
  /// contacts of its configuration, which may be outdated, the list is empty.
  package func roster() -> [Peer] {
    published.withLock { $0.roster }
  }

  /// Returns the members named by the store or by entries that are not applied yet. If the store
  /// names none, `isHearsay` is true and the contacts of the configuration are included.
  func peers(
    pending: [Entry]
  ) throws -> (peers: [Peer], removed: Set<MemberID>, isHearsay: Bool) {
    var peers: [MemberID: Peer] = [:]
    let (known, former) = roll.withLock { $0 }
    if known.isEmpty {
      for contact in configuration.contacts { peers[contact.id] = contact }
    }
    for member in known {
      let id = MemberID(member.id)
      peers[id] = Peer(id: id, name: member.name, urls: member.peerURLs)
    }
    for entry in pending where entry.kind == .membership {
      guard let context = Membership.decode(entry.payload)?.context, !context.isEmpty,
        case .memberChange(let change) = try Command(decoding: context).action
      else { continue }
      for added in change.added {
        let id = MemberID(added.id)
        peers[id] = Peer(id: id, name: peers[id]?.name ?? "", urls: added.peerURLs)
      }
    }
    let removed = Set(former.map { MemberID($0) })
    return (peers.values.sorted { $0.id < $1.id }, removed, known.isEmpty)
  }
}

package enum JoiningRole: Hashable, Sendable {
  case voter
  /// Receives the log, and has no vote until it is promoted.
  case learner
}
