import RecordModel
import Synchronization
import Testing

@testable import Reconciler

private typealias Fleet = MonitoredFleet

private let web: String = "/production/web/"

@Suite struct RolloutStepTests {
  @Test func widensStepByStepAndPasses() async throws {
    var fleet: Fleet = try Fleet()
    try await fleet.run(seconds: 9)
    #expect(try fleet.canaries == [1])
    try await fleet.run(seconds: 1)
    #expect(try fleet.canaries == [1, 2, 3, 4, 5])
    try await fleet.run(seconds: 9)
    #expect(try fleet.record.phase == .baking)
    #expect(!fleet.hasWokenLoop)
    try await fleet.run(seconds: 1)
    #expect(try fleet.record.phase == .passed)
    #expect(fleet.hasWokenLoop)
    #expect(try fleet.canaries.count == 5)
  }

  @Test func bakesAtLeastAsLongAsALease() async throws {
    var fleet: Fleet = try Fleet(steps: [Fleet.step(1, bake: 0)])
    try await fleet.run(seconds: Fleet.leaseSeconds - 1)
    #expect(try fleet.record.phase == .baking)
    try await fleet.run(seconds: 1)
    #expect(try fleet.record.phase == .passed)
  }

  @Test(arguments: [(1.0, 10, 1), (1, 101, 2), (7, 100, 7), (0.1, 1000, 1), (99.9, 10, 10)])
  func roundsSharesUp(percent: Double, count: UInt64, selected: UInt64) {
    let instances: [CanaryCensus.Instance] = (1...count).reversed().map {
      var record = ConsumerRecord(instance: "", prefix: "/")
      record.canary = CanaryProfile(name: "", draw: Draw($0), labels: [:], leaseSeconds: 1)
      return CanaryCensus.Instance([.init(id: Int64($0), of: record)])
    }
    let choice = CanaryChoice(for: Fleet.step(percent), among: instances, after: nil)
    #expect(choice.entry.threshold == Draw(selected))
  }

  @Test func theOldRecordOfARestartedInstanceWidensNoStep() async throws {
    var fleet: Fleet = try Fleet(steps: [Fleet.step(50)], count: 2)
    try fleet.start(12) {
      $0.instance = "i2"
      $0.canary?.draw = Draw(2)
    }
    try await fleet.settle()
    #expect(try fleet.canaries == [1])
  }

  @Test func narrowsAStepAfterTheFleetHasGrown() async throws {
    var fleet: Fleet = try Fleet(count: 0)
    try fleet.start(10)
    try await fleet.run(seconds: 1)
    try fleet.start(9)
    try await fleet.settle()
    #expect(try fleet.canaries == [9, 10])
    for lease in Int64(1)...8 { try fleet.start(lease) }
    try await fleet.settle()
    #expect(try fleet.canaries == [10], "the longest-running canary stays")
  }

  @Test func skipsAStepWithoutCanariesButNotItsApproval() async throws {
    var fleet: Fleet = try Fleet(steps: [
      Fleet.step(100, under: "/staging/", approval: true),
      Fleet.step(100, labels: ["zone": "a"], approval: true), Fleet.step(1),
    ]) { $0.withoutConsumers = .pass }
    try fleet.start(20, following: [web], labels: ["zone": "a"])
    try await fleet.run(seconds: 1)
    #expect(try (fleet.record.phase, fleet.record.step) == (.approval, 2))
    #expect(try fleet.canaries == [])
    try fleet.approve(1, step: 2)
    try await fleet.settle()
    #expect(try fleet.canaries == [1])
  }

  @Test(arguments: RolloutSettings.WithoutConsumers.allCases)
  func aLabelThatNobodyHasSkipsNoStep(rule: RolloutSettings.WithoutConsumers) async throws {
    var fleet: Fleet = try Fleet(
      steps: [Fleet.step(1, labels: ["zone": "A"]), Fleet.step(100)], count: 2
    ) { $0.withoutConsumers = rule }
    try await fleet.run(seconds: 1)
    #expect(try fleet.canaries == (rule == .hold ? [] : [1, 2]))
    guard rule == .hold else { return }
    #expect(try fleet.record.reason == "no running consumer has the labels of step 1: zone=A")
    try fleet.start(3, labels: ["zone": "A"])
    try await fleet.run(seconds: 1)
    #expect(try (fleet.canaries, fleet.record.phase) == ([3], .baking))
  }

  @Test func approvesEachCommitForTheStepThatWasSeen() async throws {
    var fleet: Fleet = try Fleet(
      steps: [Fleet.step(1, bake: 4, approval: true)], changes: [[Fleet.api], [web]], count: 1
    ) { $0.timeoutSeconds = 1 }
    try fleet.start(20, following: [web])
    try fleet.approve(1, step: 1)
    try await fleet.run(seconds: 8)
    #expect(try fleet.decision?.answer == .refused)
    for (commit, step, answer) in [(1, 2, RolloutDecision.Answer.refused), (1, 1, .done)] {
      try fleet.approve(commit, step: step)
      try await fleet.settle()
      #expect(try fleet.decision?.answer == answer)
      #expect(try fleet.record.phase == .approval)
    }
    try fleet.approve(2, step: 1)
    try await fleet.settle()
    #expect(try fleet.record.phase == .passed)
    try fleet.approve(2, step: 1)
    try await fleet.settle()
    #expect(try fleet.decision?.answer == .refused)
  }

  @Test func neverSelectsAnInstanceThatWouldSeeTwoCommits() async throws {
    var fleet: Fleet = try Fleet(changes: [[Fleet.api], [web]], count: 0)
    try fleet.start(1, following: [Fleet.api, web])
    try fleet.start(2, following: [Fleet.api, "/production/"])
    try fleet.start(3)
    try await fleet.run(seconds: 1)
    #expect(try fleet.canaries == [3])
    #expect(try fleet.record.reason?.contains("another commit of the batch") == true)
  }

  @Test func writesManySelectionsWithinTheLimitOfEtcd() async throws {
    let folders: [String] = (1...130).map { "/production/s\($0)/" }
    var fleet: Fleet = try Fleet(changes: [folders], count: 0)
    fleet.target.state.withLock { $0.maximumOperations = 128 }
    try fleet.start(1, following: folders)
    fleet.dead = [1]
    try await fleet.settle()
    #expect(try fleet.keys(under: CandidateKeys.prefix).count == 260)
  }

  @Test func aSuccessorContinuesFromTheSavedTime() async throws {
    var fleet: Fleet = try Fleet(steps: [Fleet.step(1)], count: 1)
    try await fleet.run(seconds: 5)
    let selection: StoredItem? = try fleet.target.item(CandidateKeys.selection(for: Fleet.api))
    fleet.skip(seconds: 3_600)
    fleet.restartMonitor(selectionTTL: .seconds(60))
    try await fleet.run(seconds: 4)
    #expect(try fleet.record.healthySeconds == 9)
    #expect(try fleet.target.item(CandidateKeys.selection(for: Fleet.api)) == selection)
    try await fleet.run(seconds: 1)
    #expect(try fleet.record.phase == .passed)
  }

  @Test func unobservedTimeDoesNotCount() async throws {
    var fleet: Fleet = try Fleet(count: 1)
    try await fleet.run(seconds: 2)
    fleet.skip(seconds: 600)
    try await fleet.settle()
    #expect(try fleet.record.healthySeconds == 2)
  }

  @Test func changesOfTheQueueCostNoBakeTime() async throws {
    var fleet: Fleet = try Fleet(steps: [Fleet.step(1, bake: 60)], count: 1)
    for length in 1...30 {
      try await fleet.run(seconds: 2)
      var record: RolloutRecord = try fleet.record
      record.queueLength = length
      try fleet.put(record, at: ReservedKeys.rollout(of: "acme"))
    }
    #expect(try fleet.record.phase == .passed)
  }
}

@Suite struct RolloutCheckTests {
  private func fleet(bake: Int = 10, delay: Int = 0, approval: Bool = false) throws -> Fleet {
    try Fleet(
      steps: [Fleet.step(1, bake: bake, approval: approval)], count: 3, delay: .seconds(delay)
    ) { $0.checks = ["errors"] }
  }

  @Test func waitsForADelayThatIsLongerThanTheBake() async throws {
    var fleet: Fleet = try fleet(bake: 4, delay: 8)
    try await fleet.run(seconds: 7)
    #expect(try fleet.record.phase == .baking)
    try await fleet.run(seconds: 1)
    #expect(try fleet.record.phase == .passed)
    var request = CheckRequest(
      name: "errors", folder: Fleet.api, canaries: ["i1"], baseline: ["i2", "i3"])
    request.added = ["i1"]
    request.former = ["i1", "i2", "i3"]
    request.stepSeconds = 8
    request.coversAllPrograms = true
    #expect(fleet.requests == [request])
  }

  @Test func theBaselineHasOlderInstancesAndThoseThatShareAName() async throws {
    var fleet: Fleet = try Fleet(count: 1) { $0.checks = ["errors"] }
    try fleet.start(2) { $0.canary?.name = "i1" }
    try fleet.start(3) {
      $0.instance = "old:4711"
      $0.canary = nil
    }
    try await fleet.settle()
    #expect(fleet.requests.map(\.baseline) == [["i1", "old"]])
  }

  @Test func readsOnceMoreAfterTheBake() async throws {
    var fleet: Fleet = try fleet()
    try await fleet.run(seconds: 9)
    fleet.result = .exceeded
    try await fleet.run(seconds: 1)
    #expect(try fleet.record.phase == .baking)
  }

  @Test func threeStrikesFailAcrossAnOutageAFailoverAndAnApproval() async throws {
    var fleet: Fleet = try fleet(bake: 4, approval: true)
    try await fleet.run(seconds: 4)
    #expect(try fleet.record.phase == .approval)
    for result in [CheckReading.Result.exceeded, .exceeded, .ok, .exceeded, .exceeded, .unknown] {
      fleet.result = result
      try await fleet.run(seconds: 3)
      #expect(try fleet.record.failure == nil)
    }
    fleet.result = .exceeded
    fleet.restartMonitor()
    try await fleet.settle()
    #expect(try fleet.record.failure?.signal == .check)
  }

  @Test(arguments: [CheckReading.Result.unknown, .waiting, nil])
  func missingDataCountsNoTime(result: CheckReading.Result?) async throws {
    var fleet: Fleet = try fleet()
    fleet.result = result
    try await fleet.run(seconds: result == nil ? 61 : 11)
    #expect(try (fleet.record.phase, fleet.record.healthySeconds) == (.stalled, 0))
  }

  @Test func resumesWithData() async throws {
    var fleet: Fleet = try fleet()
    fleet.result = .unknown
    try await fleet.run(seconds: 2)
    fleet.result = .ok
    try await fleet.run(seconds: 10)
    #expect(try (fleet.record.phase, fleet.record.stalledSeconds) == (.baking, 0))
    try await fleet.run(seconds: 1)
    #expect(try fleet.record.phase == .passed)
  }

  @Test func anUndefinedCheckStalls() async throws {
    var fleet: Fleet = try Fleet(count: 1) { $0.checks = ["latency"] }
    try await fleet.run(seconds: 11)
    #expect(try (fleet.record.phase, fleet.record.healthySeconds) == (.stalled, 0))
    #expect(try fleet.record.reason?.contains("not defined") == true)
  }
}
