import Raft
import RaftLog

/// The decision whether a data directory may take part in Raft under its member's id.
///
/// Raft assumes that a member remembers its votes and entries. An empty directory can't tell a first
/// start from a lost disk, so it is pending: it exchanges no Raft message until other members, the
/// witnesses, have recorded its random id. Either of these admits it:
///
/// - A majority of the other voters has recorded it. Any two such majorities overlap, so a second
///   directory for the same member meets a witness that knows the first.
/// - A quorum of blank founders has recorded it, and no member is known to have a log. This is a
///   bootstrap. The absent founders may hold an earlier cluster, so such a directory talks only to
///   members that it knows to share its history.
///
/// `Documentation/internals/raft.md` has the argument and its limits.
struct Admission: Sendable {
  enum Standing: Hashable, Sendable {
    case pending
    case admitted
    /// The witness knows that this member's id has been used with another directory.
    case refused(witness: MemberID)
  }

  /// State of the claims to one witness.
  private struct Exchange {
    var isInFlight: Bool = false
    var attempts: Int = 0
    var ticksUntilRetry: Int = 0
    /// The latest response; nil before the first.
    var response: ClaimResponse?

    var testimony: Testimony? {
      if case .testimony(let testimony) = response { testimony } else { nil }
    }
  }

  let own: MemberID
  private(set) var registry: DirectoryRegistry
  private(set) var standing: Standing
  /// Members that were bootstrapped separately from this one.
  private(set) var diverged: Set<MemberID> = []
  private let founders: [MemberID]
  private let rule: BootstrapRule
  /// Upper bound of the pause between two claims to one witness.
  private let retryTicks: Int
  /// Members to ask besides those of the membership: contacts, and senders of dropped messages.
  private var candidates: Set<MemberID>
  private var exchanges: [MemberID: Exchange] = [:]
  /// True once any witness has shown that the cluster exists. That rules out a bootstrap.
  private var hasSeenLog: Bool = false

  /// - Parameter founders: the voters of the cluster to bootstrap; empty for a member that joins.
  init(
    own: MemberID, registry: DirectoryRegistry, standing: Standing, founders: [MemberID],
    contacts: [MemberID], rule: BootstrapRule, retryTicks: Int
  ) {
    self.own = own
    self.registry = registry
    self.standing = standing
    self.founders = founders
    self.rule = rule
    self.retryTicks = retryTicks
    self.candidates = Set(contacts)
    decide()
  }

  /// The members with which Raft messages may be exchanged.
  var gate: PeerGate {
    guard standing == .admitted else { return .only([]) }
    return registry.origin == .cluster ? .everyone : .only(Set(registry.directories.keys))
  }

  /// The witnesses whose last claim went unanswered, ascending.
  var unreachable: [MemberID] {
    exchanges.filter { $0.value.response == .unreachable }.keys.sorted()
  }

  // MARK: - Claimant

  /// Notes a member whose message the gate has dropped, so that the next tick asks it.
  mutating func noteSender(_ member: MemberID) {
    if candidates.count < DirectoryRegistry.entryLimit { candidates.insert(member) }
  }

  /// Handles a connection from another member with this cluster's id, even one that was meant for
  /// another member id. A sole founder that has never added a member can't have peers, so it must
  /// have bootstrapped in place of one that lost its disk.
  mutating func noteConnection(from member: MemberID, membership: Membership) {
    guard standing == .admitted, registry.origin == .bootstrap, registry.directories.count == 1,
      membership.all == [own], member != own
    else { return }
    standing = .refused(witness: member)
  }

  /// Returns the claims to send now. The caller reports each response to `receive`.
  mutating func tick(membership: Membership) -> [DirectoryClaim] {
    var claims: [DirectoryClaim] = []
    for witness in takeWitnesses(membership: membership) {
      var exchange: Exchange = exchanges[witness] ?? Exchange()
      exchange.ticksUntilRetry = max(0, exchange.ticksUntilRetry - 1)
      if !exchange.isInFlight, exchange.ticksUntilRetry == 0 {
        exchange.isInFlight = true
        claims.append(
          DirectoryClaim(
            from: own, to: witness, isPending: standing == .pending,
            directories: registry.directories))
      }
      exchanges[witness] = exchange
    }
    return claims
  }

  /// Handles the response to a claim.
  mutating func receive(_ response: ClaimResponse, to claim: DirectoryClaim) {
    var exchange: Exchange = exchanges[claim.to] ?? Exchange()
    exchange.isInFlight = false
    exchange.attempts += 1
    exchange.ticksUntilRetry = min(exchange.attempts, retryTicks)
    exchange.response = response
    exchanges[claim.to] = exchange
    // A response to a pending claim says nothing about the history of an admitted member: since
    // the claim was sent, this member may have published its name, or bootstrapped with others.
    guard standing == (claim.isPending ? .pending : .admitted) else { return }
    if let testimony = exchange.testimony { take(testimony, from: claim.to) }
    decide()
  }

  private mutating func takeWitnesses(membership: Membership) -> [MemberID] {
    var wanted: Set<MemberID> = candidates.union(membership.all)
    switch standing {
    case .pending:
      wanted.formUnion(exchanges.values.flatMap { $0.testimony?.state.membership.all ?? [] })
    case .admitted where registry.origin == .bootstrap:
      wanted.subtract(registry.directories.keys)
      candidates = []
    case .admitted, .refused:
      return []
    }
    return wanted.subtracting([own]).sorted()
  }

  private mutating func take(_ testimony: Testimony, from witness: MemberID) {
    hasSeenLog = hasSeenLog || !testimony.state.isBlank
    switch testimony.verdict {
    case .identityUsed: standing = .refused(witness: witness)
    case .otherHistory: diverged.insert(witness)
    case .recorded, .unknownMember:
      diverged.remove(witness)
      // A pending member learns all entries, so that it becomes a good witness itself.
      for (member, directory) in testimony.directories.sorted(by: { $0.key < $1.key })
      where registry.directories[member] == nil && (standing == .pending || member == witness) {
        record(directory, of: member, membership: testimony.state.membership)
      }
    }
  }

  private mutating func decide() {
    guard standing == .pending else { return }
    if isRecordedByMajority {
      registry.origin = .cluster
      standing = .admitted
    } else if mayBootstrap {
      registry.origin = .bootstrap
      standing = .admitted
    }
  }

  /// True if a majority of the other voters has recorded this directory, by the membership of the
  /// witness with the latest log. A pending witness does not count: it may have lost its disk too.
  private var isRecordedByMajority: Bool {
    let witnesses: [MemberID: Testimony] = exchanges.compactMapValues(\.testimony)
      .filter { !$0.value.isPending && !$0.value.state.isBlank }
    let latest: WitnessState? = witnesses.max { left, right in
      (left.value.state.term, left.value.state.lastIndex, left.key)
        < (right.value.state.term, right.value.state.lastIndex, right.key)
    }?.value.state
    guard let membership = latest?.membership, membership.contains(own) else { return false }
    func hasMajority(of voters: [MemberID]) -> Bool {
      let others: [MemberID] = voters.filter { $0 != own }
      let recorded: Int = others.count { voter in
        exchanges[voter]?.testimony.map { $0.verdict == .recorded && !$0.isPending } ?? false
      }
      return 2 * recorded > others.count
    }
    return hasMajority(of: membership.voters)
      && (!membership.isJoint || hasMajority(of: membership.outgoing))
  }

  private var mayBootstrap: Bool {
    let others: [MemberID] = founders.filter { $0 != own }
    // Every founder gets a chance to object, even if a quorum has already agreed.
    guard founders.contains(own), !hasSeenLog,
      others.allSatisfy({ exchanges[$0]?.response != nil })
    else { return false }
    let present: Int = 1 + others.count { exchanges[$0]?.testimony?.verdict == .recorded }
    return rule == .all ? present == founders.count : 2 * present > founders.count
  }

  // MARK: - Witness

  /// Returns the response to another member's claim. It may leave only once `registry` is durable.
  ///
  /// - Parameter started: the members that have published their names in the replicated state.
  mutating func witness(
    _ claim: DirectoryClaim, state: WitnessState, started: Set<MemberID>
  ) -> Testimony {
    let verdict: Testimony.Verdict = verdict(on: claim, state: state, started: started)
    if verdict == .recorded, let directory = claim.directories[claim.from] {
      record(directory, of: claim.from, membership: state.membership)
    }
    if standing == .pending { noteSender(claim.from) }
    if exchanges[claim.from]?.response == .unreachable {
      exchanges[claim.from]?.ticksUntilRetry = 0
    }
    return Testimony(
      verdict: verdict, isPending: standing != .admitted, state: state,
      directories: registry.directories)
  }

  private func verdict(
    on claim: DirectoryClaim, state: WitnessState, started: Set<MemberID>
  ) -> Testimony.Verdict {
    let known: DirectoryID? = registry.directories[claim.from]
    let knowsAnother: Bool = known != nil && known != claim.directories[claim.from]
    let isUsed: Bool = knowsAnother || started.contains(claim.from)
    if claim.isPending {
      if isUsed { return .identityUsed }
    } else if !sharesHistory(with: claim) {
      if !state.isBlank { return isUsed ? .identityUsed : .otherHistory }
      if knowsAnother { return .otherHistory }
    }
    return state.membership.contains(claim.from) ? .recorded : .unknownMember
  }

  /// Returns true if both registries know the same directory. Directory ids are random, and spread
  /// only from member to member.
  private func sharesHistory(with claim: DirectoryClaim) -> Bool {
    claim.directories.contains { $0.value != .unknown && registry.directories[$0.key] == $0.value }
  }

  private mutating func record(
    _ directory: DirectoryID, of member: MemberID, membership: Membership
  ) {
    registry.directories[member] = directory
    guard registry.directories.count > DirectoryRegistry.entryLimit,
      let removed = registry.directories.keys.filter({ $0 != own && !membership.contains($0) })
        .min()
    else { return }
    registry.directories[removed] = nil
  }
}

/// The members with which this one may exchange Raft messages.
enum PeerGate: Hashable, Sendable {
  case everyone
  case only(Set<MemberID>)

  func allows(_ member: MemberID) -> Bool {
    switch self {
    case .everyone: true
    case .only(let members): members.contains(member)
    }
  }
}
