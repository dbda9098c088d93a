import RecordModel
import Testing

@testable import Reconciler

/// Tests that a rollout never blocks a fix, and that nothing gets past it by accident.
struct RolloutEmergencyTests {
  @Test func oneSkipOverridesAFailureAndBothStayOnRecord() async throws {
    let gate = try await GateFixture()
    let failed: CommitID = gate.commit(["api": 1])
    try await gate.run()
    try await gate.fail(failed)
    #expect(try await gate.decide(.skip, failed).answer == .done)
    #expect(gate.live == "1 0 0")
    let events: [RolloutEvent] = try gate.target
      .items(under: Array((ReservedKeys.source("default") + "events/").utf8))
      .map { try ReservedKeys.decode(from: $0.value) }
    #expect(events.count == 2 && events.last?.reason == "urgent")
  }

  @Test func commitsThatShareARevisionFailTogether() async throws {
    let gate = try await GateFixture(["other.yaml": "v: 0"])
    let harmful: CommitID = gate.commit(files: [
      "production/api.yaml": "v: 1", "other.yaml": "v: 1",
    ])
    let last: CommitID = gate.commit(files: ["other.yaml": "v: 0"])
    try await gate.run()
    #expect(gate.batch == [last])
    try await gate.fail(last)
    let later: CommitID = gate.commit(["web": 1])
    try await gate.run()
    #expect(gate.candidate.isEmpty)
    #expect(gate.refused[harmful] == [.rolloutHeld] && gate.refused[later] == [.rolloutHeld])
    #expect(try await gate.decide(.retry, last).answer == .done)
    try await gate.pass()
    #expect(gate.live == "1 1 0" && gate.refused[harmful] == nil)
  }

  @Test func aSkippedFixNeverPublishesTheValueThatItReplaces() async throws {
    let gate = try await GateFixture()
    let bad: CommitID = gate.commit(["api": 1])
    try await gate.run()
    #expect(try await gate.decide(.skip, gate.commit(["api": 2])).answer == .done)
    #expect(gate.live == "2 0 0" && gate.applied(bad) == nil)
  }

  @Test(arguments: [false, true]) func anAbortSticksToItsValues(isAmended: Bool) async throws {
    let gate = try await GateFixture()
    let aborted: CommitID = gate.commit(files: ["production/api.yaml": "v: 1\nbuild: 1"])
    try await gate.run()
    try await gate.onCall.reject(aborted, of: "default", by: "ada", reason: "slow")
    try await gate.run()
    if isAmended { gate.source.change { $0.head = gate.first } }
    let later: CommitID = gate.commit(files: ["production/api.yaml": "v: 1\nbuild: 2"])
    try await gate.run()
    #expect(gate.refused[later] != nil && gate.candidate.isEmpty)
  }

  @Test(arguments: [
    ("leaf", "v: 1", "v: '1'", "v: 2"), ("leaf", "v: [1]", "v: [1, 2]", "v: [2]"),
    ("document", "v: 1", "v: 1\nt: 1", "v: 2\nt: 1"), ("raw", "v: 1", "# Note\r\nv: 1\r\n", "v: 2"),
  ])
  func anAbortSticksInAnotherForm(
    encoding: String, aborted: String, disguised: String, fixed: String
  ) async throws {
    let gate = try await GateFixture([
      "configsync.yaml": GateFixture.settings + "encode: \(encoding)"
    ])
    let commit: CommitID = gate.commit(files: ["production/api.yaml": aborted])
    try await gate.run()
    try await gate.onCall.reject(commit, of: "default", by: "ada", reason: "slow")
    let later: [CommitID] = [disguised, fixed].map {
      gate.commit(files: ["production/api.yaml": $0])
    }
    try await gate.run()
    #expect(gate.refused[later[0]] == [.rolloutHeld] && gate.batch == [later[1]])
  }

  @Test func aTeamsOwnStepsDelayNoEarlierCommit() async throws {
    let own: String = "  overrides: {/production/web/: {steps: [{percent: 1, bake: 1h}]}}\n"
    let gate = try await GateFixture(["configsync.yaml": GateFixture.settings + own])
    let commits: [CommitID] = [gate.commit(["api": 1]), gate.commit(["web": 1])]
    for (commit, bake) in zip(commits, [60, 3_600]) {
      #expect(try await gate.run().rollout?.settings.steps.map(\.bakeSeconds) == [bake])
      #expect(gate.batch == [commit])
      try await gate.pass()
    }
    #expect(gate.live == "1 1 0")
  }

  @Test func anUndefinedCheckDoesNotGoLive() async throws {
    let gate = try await GateFixture()
    let typo: CommitID = gate.commit(files: [
      "configsync.yaml": GateFixture.settings + "  checks: [erors]\n"
    ])
    try await gate.run()
    #expect(gate.refused[typo] == [.configInvalid])
  }

  @Test func aKeyThatMatchesAPatternAsAWholeIsStaged() {
    let settings = RolloutSettings(folders: ["/production/*/"], steps: [])
    #expect(settings.stagedFolder(of: Array("/production/a.conf".utf8)) == "/production/a.conf/")
    #expect(settings.stagedFolder(of: Array("/production".utf8)) == nil)
  }
}
