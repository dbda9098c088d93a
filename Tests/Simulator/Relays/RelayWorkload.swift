import Store

/// A tree of relays with clients, under writes, compactions, restores, broken streams and crashes.
///
/// This workload and those beside it check these invariants:
///
/// 1. A relay's keys at a revision are the cluster's keys at that revision.
/// 2. A watch gets exactly the cluster's changes, in order, and never goes back.
/// 3. A linearizable read never gets a state from before it began.
/// 4. A summary never counts an instance as ready that is not.
/// 5. After the faults, every relay and client catches up, and the summary shows all instances as
///    ready.
/// 6. No HTTP client or running relay goes back, except after a restore. A relay takes a stale
///    parent's keys if they are newer.
/// 7. A relay never discards its replica, and an empty cluster never replaces it.
/// 8. Only a canary's own requests answer a roll call. It keeps its identity across relays, can
///    tell a candidate from a live version, and its exit, crash or last rejection is reported as
///    such.
final class RelayWorkload {
  private static let faultySteps: Int = 3_000
  /// Steps without faults within which every relay and client must have caught up.
  private static let calmSteps: Int = 100_000

  private let seed: UInt64
  private var random: SeededRandom
  private let cluster: ModelCluster = ModelCluster()
  private var relays: [SimulatedRelay] = []
  private var clients: [RelayClient] = []
  private var pollers: [PollingClient] = []
  private let hasRestores: Bool
  private var violation: RelayViolation?
  private(set) var coverage: [String: Int] = [:]

  init(seed: UInt64) {
    self.seed = seed
    random = SeededRandom(seed: seed, purpose: "relays")
    hasRestores = random.happens(permille: 500)
    for _ in 0..<random.number(in: 1...5) {
      let parent: SimulatedRelay? = random.happens(permille: 700) ? random.pick(from: relays) : nil
      relays.append(
        SimulatedRelay(following: parent ?? cluster, historyBytes: random.spread(10_000, 1_000_000))
        {
          [unowned self] in coverage[$0, default: 0] += 1
        })
    }
    clients = (ModelCluster.ranges + [.single("/a/1")]).map { RelayClient(of: $0, in: cluster) }
    pollers = [false, true].map { PollingClient(of: cluster, sendsRevision: $0) }
  }

  /// A number that differs if the run does.
  var trace: UInt64 { random.next() }

  /// - Throws: `RelayViolation`.
  func run() throws {
    // Waiting readers and open streams refer to each other.
    defer { for relay in relays { relay.crash() } }
    for _ in 0..<RelayWorkload.faultySteps {
      if random.happens(permille: 40) { cluster.write(&random) }
      if random.happens(permille: 12) { disturb() }
      if random.happens(permille: 50) { try read() }
      try step()
    }
    try settle()
    try loseCluster()
    for fate in CanaryWorkload.Fate.allCases {
      var canary = CanaryWorkload(seed: seed, fate: fate)
      try canary.run()
    }
    coverage["versions withheld from HTTP clients"] = pollers.reduce(0) { $0 + $1.refusals }
    coverage["events through relays"] = clients.reduce(0) { $0 + $1.events }
    var summaries: SummaryWorkload = SummaryWorkload(seed: seed)
    try summaries.run()
    coverage["groups with unnamed instances"] = summaries.unnamed
  }

  private func step() throws {
    if random.happens(permille: 200) {
      try random.pick(from: clients)?.step(among: relays, &random)
    } else if let relay: SimulatedRelay = random.pick(from: relays) {
      let before: Replica? = relay.replica
      try relay.step(&random)
      if let before, before !== relay.replica { try check(relay.replica, replacing: before) }
      if random.happens(permille: 100) { random.pick(from: pollers)?.poll(relay) }
    }
    if let violation = violation ?? pollers[0].violation ?? pollers[1].violation { throw violation }
  }

  private func check(_ replica: Replica?, replacing last: Replica) throws {
    guard let replica else { throw RelayViolation(7, "a relay throws its replica away") }
    if replica.revision < last.revision, cluster.timelines.count == 1 {
      throw RelayViolation(
        6, "a relay at revision \(last.revision) goes back to \(replica.revision)")
    }
    if replica.cluster != last.cluster, replica.newest.byteCount == 0, last.newest.byteCount > 0 {
      throw RelayViolation(7, "an empty cluster replaces a relay's keys")
    }
  }

  /// Restarts relays from old files during an outage. Each must get the keys of its parent, if those are newer.
  private func loseCluster() throws {
    cluster.isDown = true
    for relay in relays {
      if random.happens(permille: 500) { relay.crash() } else { relay.timeOut() }
    }
    for _ in 0..<RelayWorkload.calmSteps {
      let isBehind: Bool = relays.contains { relay in
        guard let parent: Replica = (relay.upstream as? SimulatedRelay)?.replica else {
          return false
        }
        return relay.replica.map { $0.cluster == parent.cluster && $0.revision < parent.revision }
          ?? true
      }
      guard isBehind else { return }
      try step()
    }
    throw RelayViolation(6, "a relay keeps older keys than its parent has")
  }

  private func disturb() {
    guard let relay: SimulatedRelay = random.pick(from: relays) else { return }
    switch random.number(in: 1...14) {
    case 1, 2: relay.disconnect()
    case 3: relay.timeOut()
    case 4: relay.crash(maxBytes: random.happens(permille: 250) ? 400 : .max)
    case 5, 6, 7: relay.save()
    case 8, 9: cluster.compact(&random)
    case 10 where hasRestores:
      cluster.restore(&random)
      coverage["restores below relays", default: 0] += 1
    case 11 where hasRestores && random.happens(permille: 250): cluster.replace()
    case 12: relay.leaveHalfOpen()
    default: random.pick(from: clients)?.disconnect()
    }
  }

  /// Starts a linearizable read, and makes a serializable one at a recent revision.
  private func read() throws {
    guard let relay: SimulatedRelay = random.pick(from: relays) else { return }
    let timelines: Int = cluster.timelines.count
    let floor: Revision = cluster.current.revision
    relay.readLinearizably { [unowned self] replica in
      // A read that overlaps a restore may see either side of it.
      guard let replica, timelines == cluster.timelines.count else { return }
      coverage["linearizable reads at relays", default: 0] += 1
      guard replica.revision < floor || !isTrue(replica.newest, in: cluster.current) else { return }
      violation = RelayViolation(
        3, "a read that began at revision \(floor) gets an older or another state")
    }
    guard let replica: Replica = relay.replica else { return }
    let revision: Revision = Revision(replica.revision.rawValue - Int64(random.spread(0, 20)))
    guard let state: ReplicaState = replica.state(at: revision) else { return }
    guard
      cluster.timelines.contains(where: { $0.cluster == replica.cluster && isTrue(state, in: $0) })
    else {
      throw RelayViolation(1, "the keys at revision \(revision) are not those of the cluster")
    }
  }

  private func isTrue(_ state: ReplicaState, in timeline: ModelCluster.Timeline) -> Bool {
    ModelCluster.ranges.allSatisfy {
      timeline.items(in: $0, at: state.revision) == state.items(in: $0)
    }
  }

  private func settle() throws {
    for relay in relays where relay.maxBytes != .max { relay.crash() }
    for number in 0..<RelayWorkload.calmSteps {
      // A relay follows another history only once that has some of its keys.
      if number == RelayWorkload.faultySteps, hasRestores {
        cluster.write(&random, isRebuild: true)
      }
      if number.isMultiple(of: 200) {
        let areRelaysCurrent: Bool = relays.allSatisfy { relay in
          relay.replica.map {
            $0.revision == cluster.current.revision && isTrue($0.newest, in: cluster.current)
          } == true
        }
        if areRelaysCurrent, clients.allSatisfy(\.isCurrent), pollers.allSatisfy(\.isCurrent) {
          return
        }
        // These are the heartbeats.
        for relay in relays { relay.readLinearizably { _ in } }
      }
      try step()
    }
    throw RelayViolation(5, "a relay or a client does not catch up")
  }
}
