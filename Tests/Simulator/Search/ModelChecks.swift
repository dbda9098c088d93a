import Raft

/// Invariants of every state of a model, with the history that is needed to check them (thesis
/// figure 3.2, §6.4).
struct ModelChecks {
  private(set) var violation: String?
  /// Committed configurations in their order, beginning with that of the founders.
  private var memberships: [PlacedMembership] = []
  /// Entries that any member has applied, from index 1 on, with the term of the first member that
  /// applied each.
  private(set) var committed: [(entry: Entry, by: Term)] = []
  private var promises = RaftPromises()
  /// Highest index that any member has known to be committed. `askedAt` keeps its value from the
  /// start of each read.
  private(set) var highestCommit = LogIndex.zero
  private var askedAt: [UInt64: LogIndex] = [:]
  private var dropped: Set<UInt64> = []
  private var taken: [UInt64: LogIndex] = [:]
  private(set) var answeredReads = 0

  init(founders: PlacedMembership) { memberships = [founders] }

  var leaders: [Term: MemberID] { promises.leaders }

  /// Records a violation unless there is one already. Nil means that nothing is violated.
  mutating func fail(_ reason: String?) {
    if violation == nil { violation = reason }
  }

  // MARK: - Events

  mutating func turned(_ node: RaftNode) {
    if let found = node.violation { fail("\(node.id): \(found)") }
    highestCommit = max(highestCommit, node.commitIndex)
    checkMembership(of: node)
    guard node.leadsDurably else { return }
    fail(promises.leads(node.id, in: node.term))
    // Leader Completeness. A leader of an older term, which has not yet heard of the newer one, may
    // lack entries that were committed since.
    for (entry, term) in committed where entry.index > node.logBase && node.term > term {
      if node.term(at: entry.index) != entry.term {
        fail("leader \(node.id) of term \(node.term) lacks committed entry \(entry.index)")
      }
    }
  }

  /// Checks which configuration a member uses. If the newest one in its log is committed, it must
  /// be the newest that is committed at that point of the log. A member that has not yet received a
  /// configuration uses none.
  private mutating func checkMembership(of node: RaftNode) {
    let found = node.membership
    guard found.index <= node.commitIndex, Int(node.commitIndex.rawValue) <= committed.count else {
      return
    }
    let right = membership(at: node.commitIndex)
    if found != right, right.index > .zero {
      fail(
        "\(node.id) goes by the configuration of \(found.index), and \(right.index) is committed")
    }
  }

  mutating func sent(_ message: Message) { fail(promises.sent(message)) }

  mutating func note(_ ready: Ready, of id: MemberID) {
    for proposal in ready.dropped {
      dropped.insert(proposal.id)
      if let index = taken[proposal.id] {
        fail("proposal \(proposal.id) is reported as dropped, and was applied at \(index)")
      }
    }
    for (read, index) in ready.reads {
      answeredReads += 1
      let asked = askedAt[read.rawValue] ?? .zero
      if index < asked { fail("a read on \(id) is answered at \(index), asked for at \(asked)") }
    }
  }

  mutating func asked(_ read: UInt64) { askedAt[read] = highestCommit }

  mutating func durable(_ entry: Entry, after previous: Term?) {
    fail(promises.durable(entry, after: previous))
  }

  mutating func applied(_ entry: Entry, after last: LogIndex, by node: RaftNode) {
    if entry.index != last.next { fail("\(node.id) applies \(entry.index) after \(last)") }
    let known = Int(entry.index.rawValue) - 1
    if known < committed.count {
      if committed[known].entry != entry { fail("two entries are applied at \(entry.index)") }
      return
    }
    guard known == committed.count else {
      return fail("entry \(entry.index) is applied before the one before it")
    }
    committed.append((entry, node.term))
    if entry.kind == .membership, let found = Membership.decode(entry.payload) {
      memberships.append(PlacedMembership(index: entry.index, membership: found.membership))
    }
    guard let id = ModelChecks.proposal(of: entry) else { return }
    if let other = taken[id] { fail("proposal \(id) is applied at \(other) and \(entry.index)") }
    if dropped.contains(id) { fail("proposal \(id) is applied, and was reported as dropped") }
    taken[id] = entry.index
  }

  /// Returns the id of the proposal that an entry came from, or nil.
  private static func proposal(of entry: Entry) -> UInt64? {
    let bytes: [UInt8]
    switch entry.kind {
    case .command: bytes = entry.payload
    case .membership: bytes = Membership.decode(entry.payload)?.context ?? []
    case .noOperation: return nil
    }
    return bytes.count == 2 ? UInt64(bytes[0]) | UInt64(bytes[1]) << 8 : nil
  }

  /// Returns the configuration that holds for a member that has applied all entries through
  /// `index`.
  func membership(at index: LogIndex) -> PlacedMembership {
    memberships.last { $0.index <= index } ?? memberships[0]
  }

  var wasApplied: Int { committed.count }
  func isApplied(_ proposal: UInt64) -> Bool { taken[proposal] != nil }
}
