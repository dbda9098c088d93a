import RecordModel
import Synchronization
import Testing

@testable import Reconciler

private typealias Fleet = MonitoredFleet

private let web: String = "/production/web/"

@Suite struct RolloutSignalTests {
  @Test func aRejectedRetryWithdrawsAndRejectsItsCommitAtOnce() async throws {
    var fleet: Fleet = try Fleet(changes: [[web], [Fleet.api]])
    try fleet.start(20, following: [web])
    fleet.verdicts[20] = .rejected
    try await fleet.settle()
    #expect(try fleet.record.failure == .init(commit: Fleet.commit(1), signal: .rejected))
    #expect(try fleet.record.reason?.hasSuffix("too many replicas") == true)
    #expect(try fleet.keys(under: CandidateKeys.prefix) == [])
    let rejections: String = ReservedKeys.rejections(of: "acme")
    #expect(try fleet.keys(under: rejections) == [rejections + Fleet.commit(1).text])
    #expect(fleet.hasWokenLoop)
  }

  @Test func aReplacementMustRunForTheWholeBake() async throws {
    var fleet: Fleet = try Fleet(steps: [Fleet.step(1)])
    try await fleet.run(seconds: 9)
    fleet.exit(1)
    try await fleet.run(seconds: 9)
    #expect(try fleet.canaries == [2])
    #expect(try fleet.record.phase == .baking)
    try await fleet.run(seconds: 1)
    #expect(try fleet.record.phase == .passed)
  }

  @Test func aDeploymentThatReplacesEveryCanaryFailsNothing() async throws {
    var fleet: Fleet = try Fleet(steps: [Fleet.step(1, bake: 30)])
    for first: Int64 in [1, 4, 7] {
      try await fleet.run(seconds: Fleet.leaseSeconds)
      for lease: Int64 in first..<first + 3 {
        fleet.exit(lease)
        try fleet.start(lease + 100)
        try await fleet.run(seconds: 1)
      }
    }
    try await fleet.run(seconds: 30 + 4 * Fleet.leaseSeconds)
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
    try await fleet.run(seconds: 40)
    #expect(try fleet.record.phase == .stalled)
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
    let spans: [KeySpan] = CandidateKeys.spans(of: .bareRoot, except: DelegatedPrefixes())
    let keys: [String] = ["", "-a/b", "/a/b", "0", "a/b"].filter { key in
      spans.contains { $0.contains(CandidateKeys.change(ofKey: Array(key.utf8))) }
    }
    #expect(keys == ["", "-a/b", "0", "a/b"])
  }
}
