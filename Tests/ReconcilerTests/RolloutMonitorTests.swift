import ConfigModel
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
    let draws: [Draw] = (1...count).reversed().map(Draw.init)
    #expect(CanaryCensus.threshold(for: percent, of: draws, previous: nil) == Draw(selected))
  }

  @Test func narrowsAStepAfterTheFleetHasGrown() async throws {
    var fleet: Fleet = try Fleet(count: 0)
    try fleet.start(10)
    try await fleet.settle()
    try fleet.start(9)
    try await fleet.settle()
    #expect(try fleet.canaries == [9, 10])
    for lease in Int64(1)...8 { try fleet.start(lease) }
    try await fleet.settle()
    #expect(try fleet.canaries == [1])
  }

  @Test func skipsAStepWithoutCanariesButNotItsApproval() async throws {
    var fleet: Fleet = try Fleet(steps: [
      Fleet.step(100, under: "/staging/", approval: true),
      Fleet.step(100, labels: ["zone": "a"], approval: true), Fleet.step(1),
    ])
    try await fleet.run(seconds: 1)
    #expect(try (fleet.record.phase, fleet.record.step) == (.approval, 2))
    #expect(try fleet.canaries == [])
    try fleet.approve(1, step: 2)
    try await fleet.settle()
    #expect(try fleet.canaries == [1])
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

@Suite struct RolloutSignalTests {
  @Test func aRejectionWithdrawsAndRejectsItsCommitAtOnce() async throws {
    var fleet: Fleet = try Fleet(changes: [[Fleet.api], [web]])
    try fleet.start(20, following: [web])
    fleet.verdicts[20] = .rejected
    try await fleet.settle()
    #expect(try fleet.record.failure == .init(commit: Fleet.commit(2), signal: .rejected))
    #expect(try fleet.record.reason?.hasSuffix("too many replicas") == true)
    #expect(try fleet.keys(under: CandidateKeys.prefix) == [])
    let rejections: String = ReservedKeys.rejections(of: "acme")
    #expect(try fleet.keys(under: rejections) == [rejections + Fleet.commit(2).text])
    #expect(fleet.hasWokenLoop)
  }

  @Test func aCrashFailsAndItsMarkerIsDeleted() async throws {
    var fleet: Fleet = try Fleet()
    try await fleet.settle()
    fleet.crash(1)
    fleet.restartMonitor()
    try await fleet.settle()
    #expect(try fleet.record.failure?.signal == .crashed)
    #expect(try fleet.keys(under: ReservedKeys.consumers()).count == 9)
  }

  @Test func aReplacementMustRunForALease() async throws {
    var fleet: Fleet = try Fleet(steps: [Fleet.step(1)])
    try await fleet.run(seconds: 9)
    fleet.exit(1)
    try await fleet.run(seconds: Fleet.leaseSeconds - 1)
    #expect(try fleet.canaries == [2])
    #expect(try fleet.record.phase == .baking)
    try await fleet.run(seconds: 1)
    #expect(try fleet.record.phase == .passed)
  }

  @Test func aCandidateThatEndsEachCanaryCleanlyReachesOnlyThree() async throws {
    var fleet: Fleet = try Fleet()
    for lease: Int64 in 1...3 {
      try await fleet.run(seconds: 1)
      #expect(try fleet.canaries == [lease])
      fleet.exit(lease)
    }
    try await fleet.settle()
    #expect(try fleet.record.failure?.signal == .crashed)
    #expect(try fleet.record.reason?.hasPrefix("3 canaries of /production/api/ exited") == true)
    #expect(try fleet.canaries.isEmpty)
  }

  @Test func aDeploymentThatReplacesEveryCanaryFailsNothing() async throws {
    var fleet: Fleet = try Fleet(steps: [Fleet.step(1, bake: 30)])
    for first: Int64 in [1, 4, 7] {
      try await fleet.run(seconds: Fleet.leaseSeconds)
      for lease: Int64 in first..<first + 3 {
        fleet.exit(lease)
        try await fleet.run(seconds: 1)
      }
    }
    try await fleet.run(seconds: 10)
    #expect(try fleet.record.phase == .passed)
  }

  @Test func aDeadCanaryWhoseLeaseWasExtendedPassesNothing() async throws {
    var fleet: Fleet = try Fleet(steps: [Fleet.step(1)], count: 1)
    try await fleet.settle()
    fleet.dead = [1]
    try await fleet.run(seconds: 30)
    #expect(try fleet.record.phase == .stalled)
  }

  @Test func aReplacementThatDiesAfterTheBakeProvesNothing() async throws {
    var fleet: Fleet = try Fleet(steps: [Fleet.step(1)], count: 2)
    try await fleet.run(seconds: 9)
    fleet.exit(1)
    try await fleet.run(seconds: 2)
    fleet.dead = [2]
    try await fleet.run(seconds: 20)
    #expect(try fleet.record.phase == .stalled)
  }

  @Test func neitherRestartsNorReplacementsDiluteACrash() async throws {
    var fleet: Fleet = try Fleet(count: 2) { $0.maxFailedPercent = 50 }
    try fleet.start(11) {
      $0.instance = "i1"
      $0.canary?.draw = Draw(1)
    }
    try await fleet.settle()
    fleet.crash(1)
    try await fleet.settle()
    #expect(try fleet.record.failure?.signal == .crashed)
  }

  @Test func silenceStallsAndThenFails() async throws {
    var fleet: Fleet = try Fleet(count: 1) { $0.timeoutSeconds = 20 }
    fleet.verdicts[1] = .pending
    try await fleet.run(seconds: 14)
    #expect(try (fleet.record.phase, fleet.record.healthySeconds) == (.baking, 0))
    try await fleet.run(seconds: 1)
    #expect(try fleet.record.phase == .stalled)
    try await fleet.run(seconds: 5)
    #expect(try fleet.record.failure?.signal == .inconclusive)
  }

  @Test(arguments: [CandidateReport.Verdict.accepted, .pending, .rejected])
  func failuresAndSilenceShareTheAllowance(second: CandidateReport.Verdict) async throws {
    var fleet: Fleet = try Fleet(steps: [Fleet.step(100)], count: 2) { $0.maxFailedPercent = 50 }
    fleet.verdicts = [1: .rejected, 2: second]
    try await fleet.run(seconds: 15)
    let expected: RolloutRecord.Phase =
      second == .accepted ? .passed : second == .pending ? .stalled : .failed
    #expect(try fleet.record.phase == expected)
  }

  @Test func aCanaryThatRejectsEverythingBlamesNobody() async throws {
    var fleet: Fleet = try Fleet(count: 0)
    try fleet.start(1) { $0.rejected = $0.accepted }
    fleet.verdicts[1] = .rejected
    try await fleet.run(seconds: 15)
    #expect(try fleet.record.reason?.hasSuffix("rejects the live keys") == true)
    #expect(try fleet.record.phase == .stalled)
  }

  @Test(arguments: RolloutSettings.WithoutConsumers.allCases)
  func olderConsumersAreNoCanaries(rule: RolloutSettings.WithoutConsumers) async throws {
    var fleet: Fleet = try Fleet(count: 0) { $0.withoutConsumers = rule }
    try fleet.start(1) { $0.canary = nil }
    try await fleet.run(seconds: 1)
    #expect(try fleet.record.phase == (rule == .hold ? .stalled : .passed))
    #expect(try (fleet.record.reason?.contains("too old") == true) == (rule == .hold))
  }

  @Test func aBakeDoesNotEndBecauseItsCanariesHaveLeft() async throws {
    var fleet: Fleet = try Fleet(count: 1) { $0.withoutConsumers = .pass }
    try await fleet.settle()
    fleet.exit(1)
    try await fleet.run(seconds: 11)
    #expect(try (fleet.record.phase, fleet.record.step) == (.stalled, 1))
  }

  @Test(arguments: ["suspension", "head", "lease", "edit"])
  func withdrawsWithoutARejection(cause: String) async throws {
    var fleet: Fleet = try Fleet(count: 1)
    try await fleet.settle()
    switch cause {
    case "suspension":
      try fleet.put(
        SuspensionRecord(isSuspended: true, by: "", reason: "", time: ""),
        at: ReservedKeys.suspension(of: "acme"))
    case "head": fleet.target.put(ReservedKeys.head(of: "acme"), Fleet.commit(8).text)
    case "lease": fleet.target.expireLease(try #require(try fleet.record.lease))
    default: fleet.target.put(CandidateKeys.prefix + Fleet.api + "version", "+3")
    }
    try await fleet.settle()
    #expect(try fleet.stored == nil)
    #expect(try fleet.keys(under: CandidateKeys.prefix) == [])
    #expect(try fleet.keys(under: ReservedKeys.rejections(of: "acme")) == [])
    #expect(fleet.hasWokenLoop)
  }

  @Test func deletesTheCandidateThatAnOperatorHasLeft() async throws {
    var fleet: Fleet = try Fleet(count: 1)
    let failure = RolloutRecord.Failure(commit: Fleet.commit(1), signal: .aborted, by: "ada")
    try fleet.put(fleet.record.failed(failure, reason: "no"), at: ReservedKeys.rollout(of: "acme"))
    try await fleet.settle()
    #expect(try fleet.keys(under: CandidateKeys.prefix) == [])
  }

  @Test func aSourceOfBareKeysLeavesOtherCandidatesAlone() {
    let spans: [KeySpan] = CandidateKeys.spans(of: .bareRoot)
    let keys: [String] = ["", "-a/b", "/a/b", "0", "a/b"].filter { key in
      spans.contains { $0.contains(CandidateKeys.change(ofKey: Array(key.utf8))) }
    }
    #expect(keys == ["", "-a/b", "0", "a/b"])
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
    #expect(
      fleet.requests == [
        CheckRequest(name: "errors", folder: Fleet.api, canaries: ["i1"], baseline: ["i2", "i3"])
      ])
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
