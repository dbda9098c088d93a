import Cluster
import Foundation
import Raft
import RaftLog
import Store

/// Result of one seed.
package struct SimulationResult: Sendable {
  /// First violation or error; nil if there is none.
  package var failure: String?
  /// Hash of all events. It is equal for two runs of a seed, even in different processes.
  package var trace: UInt64
  package var events: Int
  package var simulatedSeconds: Int
  package var answered: Int
  /// Number of times that each event worth a test has happened.
  package var coverage: [String: Int]
}

/// Simulation of one seed. It begins with random walks of the Raft core alone, and in some seeds with rollouts on
/// a model of the store, and with a tree of relays. Then members run under faults while clients use them. Finally the faults
/// end, and the records are checked.
package struct Simulation: Sendable {
  /// Maximum virtual time, in microseconds, until a cluster is at rest after the faults.
  fileprivate static let rest: VirtualTime = 120_000_000

  /// Virtual time, in microseconds, within which a healthy cluster certainly elects a leader.
  fileprivate static let election: VirtualTime = 20_000_000

  private let options: SimulationOptions

  package init(_ options: SimulationOptions) { self.options = options }

  /// - Parameter folder: directory for the states of members, removed afterwards.
  package func run(in folder: String) -> SimulationResult {
    // A killed run may have left files here, which the members would take for their own state.
    try? FileManager.default.removeItem(atPath: folder)
    let world = World(options, folder: folder)
    walk(world)
    if options.hasModelRollouts, world.failure == nil {
      let rollouts: SimulationResult = runRollouts()
      world.mix(rollouts.trace)
      for (event, times) in rollouts.coverage { world.checks.count(event, times: times) }
      if let failure: String = rollouts.failure { world.fail("on the model, \(failure)") }
    }
    if world.failure == nil { mixRelays(into: world) }
    if let failure = world.failure {
      return SimulationResult(
        failure: failure, trace: world.trace, events: 0, simulatedSeconds: 0, answered: 0,
        coverage: world.checks.coverage)
    }
    defer { try? FileManager.default.removeItem(atPath: folder) }
    let founders = (1...options.founders).map { number in
      Peer(id: MemberID(UInt64(number)), name: "m\(number)", urls: ["http://m\(number)"])
    }
    for peer in founders {
      world.add(
        world.tuned(
          ClusterConfiguration(
            clusterID: 1, id: peer.id, founders: founders, clientURLs: ["http://c\(peer.name)"],
            dataDirectory: "")))
    }
    for peer in founders { world.start(peer.id) }
    var run = Run(world)
    run.begin()
    world.run(until: VirtualTime(options.seconds) * 1_000_000)
    if world.failure == nil, world.events < options.eventLimit {
      run.settle(within: Simulation.rest)
    }
    return run.result()
  }

  /// Runs only the seed's rollouts on a model of the store.
  ///
  /// - Parameter log: gets a line for each revision, reload and fault.
  package func runRollouts(log: ((String) -> Void)? = nil) -> SimulationResult {
    let world: World = World(options, folder: "")
    RolloutWorkload.runOnModel(world, log: log)
    return SimulationResult(
      failure: world.failure, trace: world.trace, events: world.events,
      simulatedSeconds: Int(world.now / 1_000_000), answered: 0, coverage: world.checks.coverage)
  }

  /// Runs only the seed's tree of relays.
  package func runRelays() -> SimulationResult {
    let relays: RelayWorkload = RelayWorkload(seed: options.seed)
    var failure: String?
    do { try relays.run() } catch { failure = "\(error)" }
    return SimulationResult(
      failure: failure, trace: relays.trace, events: 0, simulatedSeconds: 0, answered: 0,
      coverage: relays.coverage)
  }

  private func mixRelays(into world: World) {
    let relays: SimulationResult = runRelays()
    world.mix(relays.trace)
    for (event, times) in relays.coverage { world.checks.count(event, times: times) }
    if let failure: String = relays.failure { world.fail(failure) }
  }

  private func walk(_ world: World) {
    for number in stride(from: 1, through: options.walks, by: 1) {
      var walk = RandomWalk(seed: options.seed, number: number)
      let outcome = walk.run()
      world.mix(outcome.trace)
      world.checks.count("steps of walks", times: outcome.steps)
      world.checks.count("reads of walks", times: outcome.answeredReads)
      guard let failure = outcome.failure else { continue }
      return world.fail("walk \(number), \(failure)")
    }
  }
}

/// Workloads of one seed and their records.
private struct Run {
  let world: World
  private let history = ClientHistory()
  private let leases = LeaseHistory()
  private var watchers: [WatchWorkload] = []
  private var reconciler: ReconcilerWorkload?
  private var rollouts: RolloutWorkload?
  private let faults: FaultSchedule

  init(_ world: World) {
    self.world = world
    faults = FaultSchedule(world)
  }

  mutating func begin() {
    faults.begin()
    beginFloods()
    for number in 1...world.options.clients {
      let client = ClientWorkload(world, number: number, history: history)
      Task(executorPreference: world.executor) {
        var client = client
        await client.run()
      }
    }
    for number in stride(from: 1, through: world.options.leaseHolders, by: 1) {
      let holder = LeaseWorkload(world, number: number, history: leases)
      Task(executorPreference: world.executor) {
        var holder = holder
        await holder.run()
      }
    }
    if world.options.compactEveryMilliseconds > 0 {
      let compactor = CompactionWorkload(world)
      Task(executorPreference: world.executor) {
        var compactor = compactor
        await compactor.run()
      }
    }
    for number in 0..<world.options.watchers {
      let watcher = WatchWorkload(world, number: number)
      watchers.append(watcher)
      Task(executorPreference: world.executor) { await watcher.run() }
    }
    if world.options.has(.membership) || world.options.has(.joint) || world.options.has(.transfer) {
      let operators = MembershipWorkload(world)
      Task(executorPreference: world.executor) {
        var operators = operators
        await operators.run()
      }
    }
    if world.options.has(.wipes) {
      let losses = LostDiskWorkload(world)
      Task(executorPreference: world.executor) {
        var losses = losses
        await losses.run()
      }
    }
    beginReconcilers()
  }

  private mutating func beginReconcilers() {
    if world.options.hasRollouts {
      let workload: RolloutWorkload = RolloutWorkload(onMembersOf: world)
      rollouts = workload
      Task(executorPreference: world.executor) { await workload.run() }
    }
    guard world.options.hasReconciler else { return }
    let workload = ReconcilerWorkload(world)
    reconciler = workload
    Task(executorPreference: world.executor) { await workload.run() }
    for number in 1...2 {
      Task(executorPreference: world.executor) { await workload.follow(number) }
    }
  }

  private func beginFloods() {
    let (world, history) = (world, history)
    var clients = 1000
    world.flood = { host in
      guard let member = host.member else { return }
      for _ in 0..<(2 + clients % 9) {
        clients += 1
        let client = ClientWorkload(world, number: clients, history: history)
        Task(executorPreference: world.executor) {
          var client = client
          await client.writeOnce(to: member)
        }
      }
    }
  }

  /// Ends the faults. A leader must emerge, all members must hold the same state, and all promises
  /// must have been kept.
  func settle(within pause: VirtualTime) {
    world.heal()
    // The workload has a time limit of its own.
    if let rollouts { wait(until: .max, "the rollouts never end") { rollouts.isDone } }
    let deadline = world.now + pause
    guard wait(until: deadline, "no rest after the faults", { world.isAtRest }) else { return }
    askEveryone(until: deadline)
    reconcile(until: deadline)
    let end = VirtualTime(2 * LeaseWorkload.longestTTL) * 1_000_000 + Simulation.election
    let truth = world.checks.truth
    wait(until: world.now + end, "a lease never ends") { truth.leases.living == 0 }
    world.checks.count("expired leases", times: truth.leases.count(.expired))
    world.checks.count("late expiries", times: truth.leases.expiredTwice)
    world.checks.count("revoked leases", times: truth.leases.count(.revoked))
    guard wait(until: deadline, "no rest after the last requests", { world.isAtRest }) else {
      return
    }
    // A slow request may change keys while the simulation waits for a watcher. Watchers that ended
    // before need not know that change, so each has a last revision of its own.
    let seen = watchers.map { watcher in
      let last = world.newestRevision
      wait(until: deadline, "a watch never catches up") { watcher.hasSeen(through: last) }
      watcher.end()
      return last
    }
    // Members go on comparing their states, so one of them may be an entry ahead for a moment.
    guard wait(until: world.now + Simulation.rest, "no rest at the end", { world.isAtRest }) else {
      return
    }
    judge(watchedThrough: seen)
  }

  /// Runs the world until `isDone`, and looks after the members as an operator does. If that takes
  /// too long, records a failure and returns false.
  @discardableResult
  private func wait(
    until deadline: VirtualTime, _ problem: String, _ isDone: () -> Bool
  ) -> Bool {
    while world.failure == nil, !isDone() {
      guard world.now < deadline else {
        world.fail("\(problem): \(world.rest)")
        return false
      }
      world.run(until: min(deadline, world.now + 500_000), orUntil: isDone)
      world.startUnknownMembers()
      if world.isAtRest { world.retireRemovedMembers() }
    }
    return world.failure == nil
  }

  /// Checks that a healthy cluster accepts a write on every member.
  private func askEveryone(until deadline: VirtualTime) {
    for id in world.belonging {
      guard let member = world.members[id], member.isUp, !member.isLearner else { continue }
      let done = Flag()
      Task(executorPreference: world.executor) {
        // A disk operation that was slow when the faults ended may still cost the leader its term,
        // so a failed write is repeated.
        for attempt in 1...3 {
          do {
            _ = try await member.member?.propose(
              .put(PutRequest(Key("final"), .set(Array("\(id) \(attempt)".utf8)))))
            break
          } catch ClusterError.dropped, ClusterError.overloaded {
            // A member may refuse a write while it is busy, as long as it says so.
            break
          } catch {
            if attempt == 3 {
              world.fail("a healthy cluster refuses a write from \(id): \(error)")
            }
          }
        }
        done.isSet = true
      }
      wait(until: deadline, "a healthy cluster never answers \(id)") { done.isSet }
    }
  }

  private func reconcile(until deadline: VirtualTime) {
    guard let reconciler, world.failure == nil else { return }
    let done = Flag()
    Task(executorPreference: world.executor) {
      if let problem = await reconciler.finish() { world.fail(problem) }
      done.isSet = true
    }
    wait(until: deadline, "the reconciler never ends in a healthy cluster") { done.isSet }
  }

  private func judge(watchedThrough seen: [Revision]) {
    guard world.failure == nil else { return }
    let truth = world.checks.truth
    if let problem = history.verdict(truth) { world.fail(problem) }
    let halfAnElection =
      world.options.heartbeatMilliseconds * world.options.electionTicks * 1000 / 2
    let clocks = LeaseHistory.Clocks(
      driftPermille: world.options.driftPermille, leaps: world.checks.leaps,
      countedOfLeap: VirtualTime(halfAnElection))
    if let problem = leases.verdict(truth, clocks) { world.fail(problem) }
    for (watcher, last) in zip(watchers, seen) {
      if let problem = watcher.verdict(truth, through: last) { world.fail(problem) }
    }
    if let problem = reconciler?.verdict(truth) { world.fail(problem) }
    if let problem = world.differences { world.fail(problem) }
    if let problem: String = TailCorruption(world: world).verdict() { world.fail(problem) }
  }

  func result() -> SimulationResult {
    world.end()
    return SimulationResult(
      failure: world.failure, trace: world.trace, events: world.events,
      simulatedSeconds: Int(world.now / 1_000_000), answered: history.answered,
      coverage: world.checks.coverage)
  }
}

// Unchecked: a simulation runs in one thread.
private final class Flag: @unchecked Sendable { var isSet = false }
