import RecordModel
import Testing

@testable import Reconciler

private typealias Fleet = MonitoredFleet

private let web: String = "/production/web/"

@Suite struct RolloutEvidenceTests {
  @Test func theRecordNamesTheCanaryThatProvedTheStep() async throws {
    var fleet = try Fleet(steps: [Fleet.step(20)])
    try await fleet.run(seconds: 5)
    #expect(try fleet.record.prefixes[0].canaries?.map(\.instance) == ["i1", "i2"])
    fleet.exit(1)
    try await fleet.run(seconds: 5)
    #expect(try (fleet.record.phase, fleet.record.prefixes[0].provenBy) == (.passed, "i2"))
  }

  @Test func anotherServicesLabelsPassNoStep() async throws {
    var fleet = try Fleet(steps: [Fleet.step(100, labels: ["ring": "0"]), Fleet.step(100)])
    try fleet.start(20, following: [web], labels: ["ring": "0"])
    try await fleet.run(seconds: 1)
    #expect(try (fleet.record.phase, fleet.canaries) == (.stalled, []))
  }

  @Test(arguments: [
    (["/a/", "/a/", "/b/", "/b/"], [1, 3]), (["/overrides/", ""], [1, 2]),
    (["/1/", "/2/", "/3/"], [1]),
  ])
  func eachServiceOfASharedPrefixGetsACanary(others: [String], canaries: [Int64]) async throws {
    var fleet = try Fleet(steps: [Fleet.step(1)], count: 0)
    for (lease, other) in zip(Int64(1)..., others) {
      try fleet.start(lease, following: [Fleet.api, other].filter { !$0.isEmpty })
    }
    try await fleet.run(seconds: 10)
    #expect(try (fleet.record.phase, fleet.canaries) == (.passed, canaries))
  }

  @Test func instancesThatShareANameAreNotAllSelected() async throws {
    var fleet = try Fleet(count: 0)
    for lease: Int64 in 1...4 { try fleet.start(lease) { $0.canary?.draw = Draw(7) } }
    try await fleet.run(seconds: 1)
    #expect(try (fleet.record.phase, fleet.canaries) == (.stalled, []))
    #expect(try fleet.record.reason?.contains("--instance") == true)
  }

  @Test func aLaterCommitWithoutCanariesLeavesTheBatch() async throws {
    var fleet = try Fleet(steps: [Fleet.step(1)], changes: [[Fleet.api], [web]], count: 1)
    try await fleet.run(seconds: 26)
    #expect(try fleet.record.phase == .passed)
    #expect(try fleet.record.commits.map(\.commit) == [Fleet.commit(1)])
  }

  @Test func aLaterCommitThatFailsCostsAnEarlierOneNoTime() async throws {
    var fleet = try Fleet(steps: [Fleet.step(1)], changes: [[Fleet.api], [web]], count: 1)
    try fleet.start(20, following: [web])
    try await fleet.run(seconds: 5)
    fleet.verdicts[20] = .rejected
    try await fleet.settle()
    let failed: RolloutRecord? = try fleet.read(ReservedKeys.failedRollout(of: "acme"))
    #expect(failed?.failure == .init(commit: Fleet.commit(2), signal: .rejected))
    let rejections: String = ReservedKeys.rejections(of: "acme")
    #expect(try fleet.keys(under: rejections) == [rejections + Fleet.commit(2).text])
    #expect(try fleet.canaries == [1] && fleet.hasWokenLoop)
    try await fleet.run(seconds: 5)
    #expect(
      try (fleet.record.phase, fleet.record.commits.map(\.commit)) == (.passed, [Fleet.commit(1)]))
  }

  @Test func aLaterCommitsSetbackLeavesTheBatchWithIt() async throws {
    var fleet = try Fleet(steps: [Fleet.step(1)], changes: [[Fleet.api], [web]], count: 1)
    try fleet.start(20, following: [web])
    try await fleet.run(seconds: 5)
    try fleet.crash(20)
    try await fleet.run(seconds: 120)
    #expect(
      try (fleet.record.phase, fleet.record.commits.map(\.commit)) == (.passed, [Fleet.commit(1)]))
  }

  @Test func anApprovedCommitDoesNotWaitForTheNextApproval() async throws {
    var fleet = try Fleet(
      steps: [Fleet.step(1, approval: true)], changes: [[Fleet.api], [web]], count: 1)
    try fleet.start(20, following: [web])
    try await fleet.run(seconds: 10)
    try fleet.approve(1, step: 1)
    try await fleet.run(seconds: 16)
    #expect(
      try (fleet.record.phase, fleet.record.commits.count, fleet.canaries) == (.passed, 1, [1]))
  }
}
