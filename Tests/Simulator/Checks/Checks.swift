import Cluster
import Raft
import RaftLog
import Store

/// Invariants that must hold after every event (Raft thesis figure 3.2, and their equivalents for
/// the store). `World` reports what the members do, and the first violation fails the seed.
// Unchecked: a simulation runs in one thread.
final class Checks: @unchecked Sendable {
  /// State of a member's `RaftNode` after its last turn.
  private struct Seen {
    var owner: Incarnation
    var term: Term
    var commit: LogIndex
    var last: SnapshotMark
    var stable: SnapshotMark
    var isLeader: Bool
  }

  private unowned let world: World
  let truth: Truth
  private var promises = RaftPromises()
  private var seen: [MemberID: Seen] = [:]
  private var applied: [MemberID: LogIndex] = [:]
  /// The former end of each log that lacked it at its member's last turn. A crash does not remove it.
  private var lostEnds: [MemberID: SnapshotMark] = [:]
  private(set) var nodes: [MemberID: RaftNode] = [:]
  /// Log indices of membership changes that were reported to the world before they were committed.
  private var pending: Set<LogIndex> = []
  private var highestCommit: LogIndex = .zero
  /// Times at which the clock of any member leapt.
  var leaps: [VirtualTime] = []
  /// Number of times that each event worth a test has happened. A simulation that tests nothing
  /// shows here.
  private(set) var coverage: [String: Int] = [:]

  init(_ world: World) {
    self.world = world
    truth = Truth(world)
  }

  func count(_ event: String, times: Int = 1) { coverage[event, default: 0] += times }

  /// The member that leads in the newest term; nil if no member believes that it leads.
  var leader: MemberID? {
    seen.values.filter(\.isLeader).max { $0.term < $1.term }.map { MemberID($0.owner.member) }
  }

  /// True if some log may hold a membership change that is not committed.
  var hasUncommittedChange: Bool { pending.contains { $0 > highestCommit } }

  private func require(_ condition: Bool, _ reason: @autoclosure () -> String) {
    if !condition { world.fail(reason()) }
  }

  private func keep(_ broken: String?) {
    if let broken { world.fail(broken) }
  }

  // MARK: - Raft

  func turned(_ owner: Incarnation, _ node: RaftNode) {
    let id = node.id
    if let violation = node.violation { world.fail("\(id): \(violation)") }
    let before = seen[id].flatMap { $0.owner == owner ? $0 : nil }
    if let before {
      require(node.term >= before.term, "the term of \(id) fell")
      require(node.commitIndex >= before.commit, "the commit index of \(id) fell")
      if before.isLeader, node.isLeader, before.term == node.term {
        require(
          node.last.isUpToDate(with: before.last), "leader \(id) has cut its own log")
      }
    }
    if before == nil, node.lost == nil, let end = lostEnds[id] {
      require(node.last.isUpToDate(with: end), "\(id) has forgotten that its log lost its end")
    }
    lostEnds[id] = node.lost
    checkLog(of: node, knownThrough: before?.stable)
    if node.leadsDurably { lead(node) }
    if node.isLeader, node.membership.index > node.commitIndex,
      pending.insert(node.membership.index).inserted
    {
      world.changePending?(id)
    }
    for entry in node.entries(from: LogIndex(max(1, node.logBase.rawValue)))
    where entry.index <= node.commitIndex && entry.index > (before?.commit ?? .zero) {
      truth.committed(entry, by: id, in: node.term)
    }
    seen[id] = Seen(
      owner: owner, term: node.term, commit: node.commitIndex, last: node.last,
      stable: SnapshotMark(
        index: node.stableIndex, term: node.term(at: node.stableIndex) ?? .zero),
      isLeader: node.isLeader)
    nodes[id] = node
    if node.stableIndex > .zero { world.members[id]?.hasLog = true }
    highestCommit = max(highestCommit, node.commitIndex)
    world.mix(node.term.rawValue)
    world.mix(node.commitIndex.rawValue)
    world.mix(node.last.index.rawValue)
  }

  /// Checks Log Matching: if two logs have an entry with the same index and term, then that entry
  /// and the one before it are equal in both.
  private func checkLog(of node: RaftNode, knownThrough known: SnapshotMark?) {
    var from = node.logBase.next
    if let known, node.term(at: known.index) == known.term { from = max(from, known.index.next) }
    // An entry that is only in memory may still be lost, and another one may take its place.
    for entry in node.entries(from: from) where entry.index <= node.stableIndex {
      keep(promises.durable(entry, after: node.term(at: entry.index.previous)))
    }
  }

  /// Checks Election Safety and Leader Completeness.
  private func lead(_ node: RaftNode) {
    let id = node.id
    let isKnown = promises.leaders[node.term] == id
    keep(promises.leads(id, in: node.term))
    if isKnown { return }
    count("leaders")
    // A leader of an older term may lack entries that a later leader has committed.
    for (index, entry) in truth.committedEntries
    where index > node.logBase && truth.committedTerms[index] ?? .zero < node.term {
      require(
        node.term(at: index) == entry.term,
        "leader \(id) of term \(node.term) lacks committed entry \(index)/\(entry.term)")
    }
  }

  /// Checks the promises that a message makes, such as a vote.
  func sent(_ message: Message) {
    keep(promises.sent(message))
    require(
      world.members[message.from]?.hasLostIdentity != true,
      "\(message.from) has lost its disk, and takes part under its old id")
    if case .appendRejected(_, _, hasLost: true) = message.body { count("repairs") }
  }

  // MARK: - The state machine

  func applied(
    _ owner: Incarnation, _ entries: [Entry], _ commands: [AppliedCommand],
    position: StorePosition
  ) {
    let id = MemberID(owner.member)
    if let first = entries.first, let before = applied[id] {
      require(first.index == before.next, "\(id) applies \(first.index) after \(before)")
    }
    for entry in entries {
      truth.applied(entry, by: id)
      if entry.kind == .command, Command.isIntegrityCheck(entry.payload) { count("state checks") }
    }
    for command in commands {
      truth.applied(command, by: id)
      // The simulation damages no state database and raises no alarm. So an alarm means that
      // members differ although their digests agree, or that a hash depends on more than the state.
      require(!command.changesAlarms, "members are said to differ, as of what \(id) applies")
    }
    if let last = entries.last {
      applied[id] = last.index
      truth.reached(last.index, digest: position.digest, by: id)
    }
    world.mix(position.digest)
  }

  /// Forgets the positions of a crashed member, since a restart may take its state back.
  func crashed(_ id: MemberID) {
    applied[id] = nil
    seen[id]?.isLeader = false
    nodes[id] = nil
    count("crashes")
  }

  func wiped(_ id: MemberID) { lostEnds[id] = nil }

  func installed(_ mark: SnapshotMark, on owner: Incarnation) {
    applied[MemberID(owner.member)] = mark.index
    count("snapshots")
  }

  // MARK: - Starting

  /// Returns whether a disk error is a bug of the program and no simulated fault: the program
  /// opened a file that does not exist (ENOENT), or created one that exists (EEXIST).
  static func isMistaken(_ error: any Error) -> Bool {
    guard case LogError.io(_, _, let code) = error else { return false }
    return code == 2 || code == 17
  }

  func refusedToStart(_ id: MemberID, _ error: any Error) {
    world.members[id]?.crash(losingPower: false)
    switch error {
    case LogError.io where !Checks.isMistaken(error):
      world.after(500_000, owner: nil, "restart") { [world] in world.start(id) }
    case is StartError where world.members[id]?.wasWiped == true:
      count("refused directories")
    case LogError.damaged where world.members[id]?.disk.injected ?? 0 > 1,
      is StartError where world.members[id]?.disk.injected ?? 0 > 1:
      // After several faults a log can't tell what it has lost. An operator would replace the
      // member.
      count("unreadable logs")
      world.members[id]?.isRetired = true
    default:
      let faults = world.members[id]?.disk.injected ?? 0
      world.fail("\(id) refuses to start after \(faults) faults of its disk: \(error)")
    }
  }
}
