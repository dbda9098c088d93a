import Cluster
import Foundation
import Raft

/// Answer of a snapshot's receiver to its sender, which is given only once.
// Unchecked: a simulation runs in one thread.
final class StreamAnswer: @unchecked Sendable {
  private var body: ((Bool) -> Void)?

  init(_ body: @escaping (Bool) -> Void) { self.body = body }

  var isGiven: Bool { body == nil }

  func give(_ isWhole: Bool) {
    let body = body
    self.body = nil
    body?(isWhole)
  }
}

/// Simulated world of members, clients, time, network and disks. All events happen in one thread,
/// in an order that depends only on the seed.
// Unchecked: a simulation runs in one thread, but closures for production code must be sendable.
final class World: @unchecked Sendable {
  let options: SimulationOptions
  let executor = SimulatedExecutor()
  let folder: String
  private(set) var now: VirtualTime = 0
  private var queue = EventQueue()
  private(set) var events = 0
  private(set) var trace: UInt64 = 0xcbf2_9ce4_8422_2325
  private(set) var failure: String?
  private(set) var members: [MemberID: SimulatedMember] = [:]
  private(set) lazy var network = SimulatedNetwork(self, options)
  private(set) lazy var checks = Checks(self)
  /// Time at which each simulated thread of each member finishes its work.
  private var busyUntil: [String: VirtualTime] = [:]
  private var timing: SeededRandom
  /// True once no more faults happen. The cluster then has to come to rest.
  private(set) var isHealing = false
  /// Sends many writes to a member at once.
  var flood: ((SimulatedMember) -> Void)?
  /// Injects a last fault just before all faults end.
  var beforeHealing: (() -> Void)?
  /// Called with a leader that has a membership change in its log which is not committed yet.
  var changePending: ((MemberID) -> Void)?
  /// True while an operator changes the membership.
  var isOperating = false
  /// True from the loss of a disk until its member has been replaced.
  var isRecovering: Bool = false

  init(_ options: SimulationOptions, folder: String) {
    self.options = options
    self.folder = folder
    timing = SeededRandom(seed: options.seed, purpose: "timing")
  }

  // MARK: - Time

  func after(
    _ pause: VirtualTime, owner: Incarnation?, _ name: StaticString,
    _ action: @escaping () -> Void
  ) {
    queue.add(at: now + pause, owner: owner, name: name, action)
  }

  /// Runs events until `deadline`, until `isDone`, or until a failure or the event limit.
  func run(until deadline: VirtualTime, orUntil isDone: () -> Bool = { false }) {
    executor.drain()
    while failure == nil, events < options.eventLimit, !isDone() {
      guard let next = queue.nextTime, next <= deadline, let item = queue.take() else {
        now = max(now, deadline)
        return
      }
      now = max(now, item.time)
      if let owner = item.owner {
        guard isAlive(owner) else { continue }
        let resumes = members[MemberID(owner.member)]?.pausedUntil ?? 0
        if resumes > now {
          queue.add(at: resumes, owner: owner, name: item.name, item.action)
          continue
        }
      }
      events += 1
      note(item)
      item.action()
      executor.drain()
    }
  }

  private func note(_ item: EventQueue.Item) {
    mix(now)
    mix(item.owner.map { $0.member &* 31 &+ UInt64($0.number) } ?? 0)
    item.name.withUTF8Buffer { for byte in $0 { mix(UInt64(byte)) } }
  }

  /// Adds a value to the trace. Two runs of a seed must have the same trace.
  func mix(_ value: UInt64) {
    trace = (trace ^ value) &* 0x100_0000_01b3
    trace ^= trace >> 29
  }

  /// Drops all future events, and with them all that they refer to.
  func discardEvents() { queue = EventQueue() }

  func fail(_ reason: String) {
    if failure == nil { failure = "at \(now) µs, event \(events): \(reason)" }
  }

  // MARK: - Members

  var ids: [MemberID] { members.keys.sorted() }
  var up: [SimulatedMember] { ids.compactMap { members[$0] }.filter(\.isUp) }

  /// The member that leads in the newest term.
  var leader: MemberID? { checks.leader }

  func isAlive(_ owner: Incarnation) -> Bool {
    guard let member = members[MemberID(owner.member)] else { return false }
    return member.incarnation == owner && (member.isUp || member.isStarting)
  }

  @discardableResult
  func add(_ configuration: ClusterConfiguration) -> SimulatedMember {
    let member = SimulatedMember(self, configuration, folder: folder)
    members[configuration.id] = member
    return member
  }

  func start(_ id: MemberID) {
    guard failure == nil, let member = members[id], !member.isUp, !member.isRetired else { return }
    do {
      try member.start()
    } catch {
      checks.refusedToStart(id, error)
    }
  }

  func crash(_ id: MemberID, losingPower: Bool, downFor pause: VirtualTime) {
    guard let member = members[id] else { return }
    member.crash(losingPower: losingPower)
    after(pause, owner: nil, "restart") { [self] in start(id) }
  }

  /// Ends a member's process after its disk has failed, and starts it again later.
  func diskFailed(_ owner: Incarnation, _ error: any Error) {
    guard isAlive(owner) else { return }
    let id = MemberID(owner.member)
    if Checks.isMistaken(error) { return fail("\(id) ends: \(error)") }
    let pause = VirtualTime(timing.number(in: 10_000...1_000_000))
    // The crash is an event of its own, since the member itself has called this function.
    queue.add(at: now, owner: owner, name: "the disk failed") { [self] in
      crash(
        id, losingPower: options.has(.powerLoss) && timing.happens(permille: 500), downFor: pause)
    }
  }

  /// Ends the process of a member whose data directory the others have refused.
  func directoryRefused(_ owner: Incarnation) {
    let id = MemberID(owner.member)
    guard isAlive(owner), let refusal = members[id]?.member?.refusal else { return }
    queue.add(at: now, owner: owner, name: "the directory was refused") { [self] in
      checks.refusedToStart(id, refusal)
    }
  }

  func enqueue(_ work: @escaping @Sendable () -> Void, on label: String, of owner: Incarnation) {
    let key = "\(owner.member)-\(owner.number)-\(label)"
    let start = max(now, busyUntil[key] ?? 0)
    let end = start + workTime(label)
    busyUntil[key] = end
    queue.add(at: end, owner: owner, name: "work", work)
  }

  private func workTime(_ label: String) -> VirtualTime {
    let isLog = label.hasSuffix("log")
    let usual = isLog ? options.syncMicroseconds : options.applyMicroseconds
    if !isHealing, options.has(.slowDisk), timing.happens(permille: isLog ? 5 : 20) {
      return VirtualTime(timing.number(in: 1...2_000_000))
    }
    return VirtualTime(timing.number(in: usual / 2...usual * 2))
  }

  // MARK: - Delivery to members

  func deliver(_ message: Message) {
    deliver(from: message.from, to: message.to) { $0.received([message]) }
  }

  func deliver(_ message: LeaseMessage) {
    deliver(from: message.from, to: message.to) { $0.received(message) }
  }

  func deliver(_ claim: DirectoryClaim, respond: @escaping @Sendable (Testimony) -> Void) {
    deliver(from: claim.from, to: claim.to) { $0.received(claim, respond: respond) }
  }

  private func deliver(
    from sender: MemberID, to id: MemberID, _ hand: @escaping (ClusterMember) -> Void
  ) {
    guard let receiver = members[id], receiver.isUp, !receiver.refused.contains(sender) else {
      return
    }
    guard receiver.pausedUntil <= now else {
      if receiver.losesWhilePaused { return }
      let resumes = receiver.pausedUntil - now
      return after(resumes, owner: receiver.incarnation, "deliver after a pause") { [self] in
        if let member = members[id]?.member { hand(member) }
      }
    }
    if let member = receiver.member { hand(member) }
  }

  func reportUnreachable(_ peer: MemberID, to id: MemberID) {
    guard let member = members[id], member.isUp else { return }
    after(1000, owner: member.incarnation, "unreachable") { [self] in
      members[id]?.member?.unreachable(peer)
    }
  }

  /// Copies a snapshot to its receiver. Returns false if the receiver is down or refuses the
  /// sender, or if the copy fails.
  func arrive(
    _ snapshot: OutgoingSnapshot, from sender: MemberID, _ completion: @escaping (Bool) -> Void
  ) -> Bool {
    guard let receiver = members[snapshot.to], let member = receiver.member,
      !receiver.refused.contains(sender)
    else { return false }
    let path = member.incomingSnapshotPath(from: sender)
    do {
      try FileManager.default.copyItem(atPath: snapshot.path, toPath: path)
    } catch {
      return false
    }
    let answer = StreamAnswer { isWhole in
      if isWhole { receiver.keptSnapshot() }
      completion(isWhole)
    }
    // If the receiver's process ends, its connections end too, and the sender is told.
    receiver.keep(answer)
    member.receivedSnapshot(
      from: sender, term: snapshot.term, mark: snapshot.mark, path: path
    ) { answer.give($0) }
    return true
  }

  func noteRemoved(_ removed: Set<MemberID>, by owner: Incarnation) {
    guard isAlive(owner) else { return }
    members[MemberID(owner.member)]?.refused = removed
  }

  // MARK: - Phases

  /// Ends all faults. Members that are down start, and all messages arrive.
  func heal() {
    beforeHealing?()
    isHealing = true
    network.isHealed = true
    for id in ids {
      guard let member = members[id] else { continue }
      member.pausedUntil = 0
      member.disk.faults = DiskFaults()
      member.disk.isFull = false
      member.disk.operationsUntilDeath = nil
      if !member.isUp { start(id) }
    }
  }

  /// Starts members that belong to the cluster but were never started, since the answer to their
  /// addition was lost. An operator would find them in the list of members.
  func startUnknownMembers() {
    for node in ids.compactMap({ checks.nodes[$0] }) {
      for id in node.membership.membership.all where members[id] == nil { join(id) }
    }
  }

  /// Ends the processes of removed members for good, as an operator does once the cluster is
  /// healthy.
  func retireRemovedMembers() {
    let belonging = belonging
    for id in ids where !belonging.contains(id) {
      members[id]?.crash(losingPower: false)
      members[id]?.isRetired = true
    }
  }

  /// Ends every process, so that no task of this world continues.
  func end() {
    isHealing = true
    for id in ids { members[id]?.crash(losingPower: false) }
    executor.drain()
  }
}
