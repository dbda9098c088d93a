import Reconciler
import RecordModel

/// The setting of a seed's rollouts, which all of its processes share.
// Unchecked: a simulation runs in one thread.
final class RolloutStage: @unchecked Sendable {
  static let source: String = "acme"

  let world: World
  /// Factor by which the processes' time runs faster than the world's.
  let speed: Int
  let driftPermille: Int
  let settings: RolloutSettings
  let instances: [SimulatedInstance]
  let branch: RolloutBranch
  let ledger: KeyLedger
  let store: any ConfigTarget
  private(set) lazy var checks: RolloutChecks = RolloutChecks(self)

  init(_ world: World, store: any ConfigTarget, ledger: KeyLedger, speed: Int) {
    var random: SeededRandom = SeededRandom(seed: world.options.seed, purpose: "rollout stage")
    self.world = world
    self.store = store
    self.ledger = ledger
    self.speed = speed
    driftPermille = world.options.has(.drift) ? world.options.driftPermille : 0
    settings = RolloutStage.drawSettings(&random)
    instances = RolloutStage.drawInstances(&random)
    branch = RolloutBranch(seed: world.options.seed, settings: settings)
  }

  /// The true time, at the speed of the processes.
  var now: Duration { .microseconds(Int(world.now) * speed) }

  func sleep(for pause: Duration) async throws {
    try await SimulatedClock(world: world, owner: nil, driftPermille: 0)
      .sleep(for: pause / speed + .microseconds(1))
  }

  func after(_ pause: Duration, _ action: @escaping () -> Void) {
    world.after(VirtualTime((pause / speed).microseconds), owner: nil, "rollout", action)
  }

  func count(_ event: String) { world.checks.count("rollout " + event) }

  private static func drawSettings(_ random: inout SeededRandom) -> RolloutSettings {
    let count: Int = random.pick(from: [1, 1, 1, 2, 2, 3]) ?? 1
    let steps: [RolloutSettings.Step] = (1...count).map { number in
      var step: RolloutSettings.Step = RolloutSettings.Step(
        percent: random.pick(from: number == 1 ? [1, 1, 50] : [1, 50, 100]) ?? 1,
        bakeSeconds: random.pick(from: [0, 1, 2, 3, 6]) ?? 1)
      step.approval = random.happens(permille: 200)
      // The last step reaches every folder.
      guard number < count else { return step }
      step.under = random.pick(from: [nil, "/staging/", "/production/"]) ?? nil
      if random.happens(permille: 300) { step.labels = ["zone": "a"] }
      return step
    }
    var settings: RolloutSettings = RolloutSettings(
      folders: ["/staging/*/", "/production/*/"], steps: steps)
    settings.checks = random.happens(permille: 300) ? ["errors"] : []
    settings.maxFailedPercent = random.pick(from: [1, 1, 50]) ?? 1
    settings.timeoutSeconds = random.number(in: 6...12)
    settings.withoutConsumers = random.happens(permille: 250) ? .pass : .hold
    return settings
  }

  private static func drawInstances(_ random: inout SeededRandom) -> [SimulatedInstance] {
    var followed: [[String]] = RolloutBranch.stagedFolders.map { [$0] }
    let further: [[String]] = [
      ["/production/a/"], ["/production/a/"], ["/production/a/", "/production/b/"],
      ["/production/"],
    ]
    for _ in 0..<random.number(in: 0...3) {
      followed += random.pick(from: further).map { [$0] } ?? []
    }
    let leaseSeconds: Int = random.number(in: 2...4)
    return followed.enumerated().map { number, prefixes in
      let profile: CanaryProfile = CanaryProfile(
        name: "i\(number)", draw: Draw(random.next()),
        labels: ["zone": random.happens(permille: 500) ? "a" : "b"], leaseSeconds: leaseSeconds)
      return SimulatedInstance(
        profile: profile, prefixes: prefixes, isBroken: random.happens(permille: 30))
    }
  }
}
