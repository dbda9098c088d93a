import Reconciler
import RecordModel
import Store

/// Two reconcilers that roll out a growing branch to a few instances, while all of them crash, pause
/// and lose their connections.
// Unchecked: a simulation runs in one thread.
final class RolloutWorkload: @unchecked Sendable {
  /// Factor by which processes run faster than members, whose faults last for seconds only.
  private static let speedBesideMembers: Int = 2
  /// Limit of the time after the faults until all rollouts have ended.
  private static let patience: Duration = .seconds(600)

  let stage: RolloutStage
  private var random: SeededRandom
  private var reconcilers: [SimulatedProcess?] = [nil, nil]
  private var consumers: [(process: SimulatedProcess, consumer: SimulatedConsumer)?]
  private let doorbells: [Doorbell] = [Doorbell(), Doorbell()]
  private let election: SimulatedElection?
  private var checkIsDownUntil: Duration = .zero
  private(set) var isDone: Bool = false

  private init(_ stage: RolloutStage) {
    self.stage = stage
    random = SeededRandom(seed: stage.world.options.seed, purpose: "rollout workload")
    consumers = stage.instances.map { _ in nil }
    election = random.happens(permille: 750) ? SimulatedElection() : nil
    stage.ledger.observe = { [unowned stage] in stage.checks.observe($0) }
  }

  /// Creates a workload whose store is the world's cluster.
  convenience init(onMembersOf world: World) {
    let ledger: KeyLedger = KeyLedger()
    self.init(
      RolloutStage(
        world, store: SimulatedTarget(world, number: 3), ledger: ledger,
        speed: RolloutWorkload.speedBesideMembers))
    world.checks.truth.observe = {
      ledger.apply($0.events.map(KeyLedger.Change.init), at: $0.revision.rawValue)
    }
  }

  /// Runs the rollouts of a seed on a `ModelStore`, which costs a small fraction of members.
  static func runOnModel(_ world: World, log: ((String) -> Void)? = nil) {
    let store: ModelStore = ModelStore(world)
    let workload: RolloutWorkload = RolloutWorkload(
      RolloutStage(world, store: store, ledger: store.ledger, speed: 1))
    workload.stage.checks.log = log.map { log in { log("\(world.now / 1000) ms: \($0)") } }
    Task(executorPreference: world.executor) { await workload.run() }
    world.run(until: VirtualTime(world.options.seconds * 2) * 1_000_000)
    world.heal()
    world.run(until: .max) { workload.isDone }
    guard workload.isDone else { return world.fail("the processes never end") }
    world.discardEvents()
  }

  /// Runs all processes until the faults have ended and no rollout is left.
  func run() async {
    await withDiscardingTaskGroup { group in
      for number in reconcilers.indices { group.addTask { await self.keepReconciler(number) } }
      for number in consumers.indices { group.addTask { await self.keepConsumer(number) } }
      group.addTask { await self.commit() }
      group.addTask { await self.injectFaults() }
      group.addTask { await SimulatedOperator(self.stage).run() }
      await finish()
      group.cancelAll()
    }
    stage.ledger.observe = nil
    isDone = true
  }

  // MARK: - Processes

  private func keepReconciler(_ number: Int) async {
    repeat {
      let process: SimulatedProcess = SimulatedProcess(on: stage, name: "reconciler \(number)")
      reconcilers[number] = process
      var reconciler: SourceReconciler = SourceReconciler(
        source: SimulatedRepository(cloning: stage.branch.repository),
        target: ProcessTarget(process: process, stage: stage), clock: process.clock)
      reconciler.rollout.selectionTTL = .seconds(random.pick(from: [6, 12]) ?? 30)
      reconciler.rollout.checks["errors"] = RolloutCheck(delay: .seconds(1), interval: .seconds(4))
      {
        await self.evaluate($0, in: process)
      }
      var options: ReconcileOptions = ReconcileOptions()
      options.name = RolloutStage.source
      options.history = .full
      var loop: ReconcileLoop = ReconcileLoop(
        reconciler, options: options, interval: .seconds(30), doorbell: doorbells[number],
        lease: election?.lease(of: process, on: stage))
      loop.spread = { 1 }
      await process.run { [loop, stage] in
        await loop.run(on: process.timers, finished: { _, _ in }) { outcome in
          stage.checks.log?("reconciler \(number): \(outcome)")
        }
      }
    } while await restarts()
  }

  private func keepConsumer(_ number: Int) async {
    repeat {
      let process: SimulatedProcess = SimulatedProcess(on: stage, name: "consumer \(number)")
      let consumer = SimulatedConsumer(stage.instances[number], in: process, on: stage)
      consumers[number] = (process, consumer)
      await process.run { await consumer.run() }
      stage.checks.log?("i\(number) ends")
    } while await restarts()
  }

  /// Waits until a process that has ended is started again. Returns false at the end of the seed.
  private func restarts() async -> Bool {
    await pause(milliseconds: random.spread(200, stage.world.isHealing ? 2000 : 12_000))
  }

  private func pause(milliseconds: Int) async -> Bool {
    (try? await stage.sleep(for: .milliseconds(milliseconds))) != nil
  }

  /// Takes a reading, which exceeds the maximum while the folder's candidate has a slow value.
  private func evaluate(_ request: CheckRequest, in process: SimulatedProcess) async -> CheckReading
  {
    let result: CheckReading.Result? = try? await process.request {
      guard stage.now >= checkIsDownUntil, !request.canaries.isEmpty else { return .unknown }
      let isSlow: Bool = stage.ledger.items(under: CandidateKeys.prefix + request.folder).contains {
        RolloutBranch.Defect(value: Array($0.value.dropFirst()).text) == .slow
      }
      return isSlow ? .exceeded : .ok
    }
    return CheckReading(name: request.name, folder: request.folder, result: result ?? .unknown)
  }

  // MARK: - Commits and faults

  private func commit() async {
    while await pause(milliseconds: random.spread(1000, 16_000)), !stage.world.isHealing {
      // The commits of the first sync are never staged.
      guard stage.checks.head != nil else { continue }
      for _ in 1...(random.pick(from: [1, 1, 1, 1, 3]) ?? 1) {
        stage.branch.addRandomCommit()
        let tip: RolloutBranch.Commit = stage.branch.tip
        stage.checks.log?("push commit \(tip.number + 1): \(tip.keys.sortedText)")
      }
      // The other reconciler may not have these commits when it takes over.
      random.pick(from: doorbells)?.ring(.source)
    }
  }

  private func injectFaults() async {
    let options: SimulationOptions = stage.world.options
    while await pause(
      milliseconds: random.number(in: 1...options.crashEveryMilliseconds + 1000)),
      !stage.world.isHealing
    {
      let consumer = random.pick(from: consumers) ?? nil
      let process: SimulatedProcess? =
        random.happens(permille: 650) ? random.pick(from: reconcilers) ?? nil : consumer?.process
      let end: Duration = stage.now + .milliseconds(random.spread(500, 20_000))
      let faults: [Fault] = [.crashes, .midWrite, .pauses, .partitions, .leaps, .powerLoss]
      let fault: Fault? = random.pick(from: faults.filter(options.has) + [nil]) ?? nil
      stage.checks.log?("fault \(fault?.rawValue ?? "exit") of \(process?.name ?? "") until \(end)")
      switch fault {
      case .crashes: process?.kill()
      case .midWrite: process?.responsesUntilDeath = random.number(in: 0...30)
      case .pauses: process?.pausedUntil = end
      case .partitions: process?.isolatedUntil = end
      case .leaps: process?.leapSeconds += Int64(random.number(in: -3600...3600))
      case .powerLoss:
        (stage.store as? ModelStore)?.fail(for: .milliseconds(options.downMilliseconds))
      default:
        if random.happens(permille: 700) {
          consumer?.consumer.stop()
        } else {
          checkIsDownUntil = end
        }
      }
    }
  }

  /// Waits for the end of the faults, and checks invariant 8. In some seeds, a harmless commit must
  /// then go live, so no hold or failure may block the source.
  private func finish() async {
    while !stage.world.isHealing { guard await pause(milliseconds: 1000) else { return } }
    await waitForRest()
    guard random.happens(permille: 200), !stage.instances.contains(where: \.isBroken) else {
      return
    }
    // A step whose labels no instance of a service has stalls every rollout of that service.
    let areLabelsKnown: Bool = stage.settings.steps.allSatisfy { step in
      let labeled = stage.instances.filter { $0.profile.has(labels: step.labels) }.map(\.prefixes)
      return !labeled.isEmpty
        && stage.instances.allSatisfy { instance in
          !instance.prefixes.contains { $0.hasPrefix(step.under ?? "/") }
            || labeled.contains(instance.prefixes)
        }
    }
    guard areLabelsKnown || stage.settings.withoutConsumers == .pass else { return }
    // A fault that began earlier may still fail such a commit.
    for _ in 1...6 {
      stage.branch.replaceAllValues()
      stage.checks.log?("push commit \(stage.branch.tip.number + 1)")
      await waitForRest()
      if stage.checks.head?.id == stage.branch.tip.id, stage.checks.record == nil { return }
    }
    stage.checks.fail(8, "no harmless commit goes live")
  }

  private func waitForRest() async {
    let deadline: Duration = stage.now + RolloutWorkload.patience
    for doorbell in doorbells { doorbell.ring(.source) }
    while let problem: String = stage.checks.unfinished, await pause(milliseconds: 500) {
      guard stage.now < deadline else { return stage.checks.fail(8, problem) }
    }
  }
}
