import RecordModel
import Records
import Synchronization
import Testing

@testable import Reconciler

/// Tests of holds, reverts and operators' decisions.
struct HoldTests {
  @Test func aFailureHoldsLaterCommitsUntilARevertCarriesThem() async throws {
    let gate: GateFixture = try await GateFixture()
    let bad: CommitID = gate.commit(["api": 1])
    try await gate.run()
    try await gate.fail(bad)
    let held: CommitID = gate.commit(["web": 1], by: "grace@b")
    let unstaged: CommitID = gate.commit(files: ["dev/api.yaml": "v: 1"])
    gate.restart()
    try await gate.run()
    #expect(
      gate.refused == [bad: [.commitRejected], held: [.rolloutHeld], unstaged: [.rolloutHeld]])
    #expect(gate.record?.phase == .failed && gate.head == gate.first)

    let revert: CommitID = gate.commit(["api": 0])
    try await gate.run()
    #expect(
      gate.batch == [revert] && gate.candidate == ["/production/web/v": "+1", "/dev/api/v": "+1"])
    try await gate.pass()
    #expect(gate.live == "0 1 0")
    #expect(gate.applied(revert)?.credits?.contains { $0.facts.author.email == "grace@b" } == true)
  }

  @Test func aFailureInABatchRestartsEarlierCommitsAndHoldsLaterOnes() async throws {
    let gate: GateFixture = try await GateFixture()
    let commits: [CommitID] = [
      gate.commit(["api": 1]), gate.commit(["web": 1]), gate.commit(["db": 1]),
    ]
    try await gate.run()
    try await gate.fail(commits[1])
    #expect(gate.batch == [commits[0]] && gate.refused[commits[2]] == [.rolloutHeld])
    try await gate.pass()
    #expect(gate.live == "1 0 0" && gate.refused[commits[2]] == [.rolloutHeld])
    #expect(
      try await gate.run().rollout?.failure?.commit == commits[1], "the failure stays visible")

    let fix: CommitID = gate.commit(["web": 2])
    try await gate.run()
    #expect(gate.batch == [fix])
    #expect(gate.stored(ReservedKeys.failedRollout(of: "default")) as RolloutRecord? == nil)
  }

  @Test func aRetryOfTheFailedCommitNeedsNoNewOne() async throws {
    let gate: GateFixture = try await GateFixture()
    let failed: CommitID = gate.commit(["api": 1])
    try await gate.run()
    #expect(try await gate.decide(.retry, failed).answer == .refused, "nothing has failed")
    let held: CommitID = gate.commit(["web": 1])
    try await gate.fail(failed)
    #expect(try await gate.decide(.retry, failed).answer == .done)
    #expect(gate.batch == [failed, held] && gate.rejection(of: failed) == nil)
    #expect(gate.refusal(of: failed) == nil && gate.refusal(of: held) == nil)
    try await gate.fail(failed)
    #expect(gate.refusal(of: held)?.findings.map(\.code) == ["rollout.held"])
  }

  @Test func aRetryOfAFixInAnotherKeyTriesBothTogether() async throws {
    let gate: GateFixture = try await GateFixture()
    let failed: CommitID = gate.commit(["api": 1])
    try await gate.run()
    let fix: CommitID = gate.commit(files: ["production/api.yaml": "v: 1\nw: 1"])
    try await gate.fail(failed)
    #expect(try await gate.decide(.skip, fix).answer == .refused)
    #expect(try await gate.decide(.retry, fix).answer == .done)
    gate.restart()
    try await gate.run()
    #expect(gate.batch == [fix] && gate.candidate.count == 2 && gate.rejection(of: failed) != nil)
    #expect(try await gate.decide(.skip, fix).answer == .refused, "it carries the failed change")
    try await gate.pass()
    #expect(gate.head == fix && gate.applied(failed) == nil)
  }

  @Test func aSkipIsRecordedAndTakesEarlierCommitsOnlyOnRequest() async throws {
    let gate: GateFixture = try await GateFixture()
    let commits: [CommitID] = ["v: 1", "v: 1\nw: 2", "v: 1\nw: 2\nx: 3"].map {
      gate.commit(files: ["production/api.yaml": $0])
    }
    try await gate.run()
    #expect(try await gate.decide(.skip, commits[1]).refusal?.contains("--with-earlier") == true)
    #expect(gate.live == "0 0 0")
    #expect(try await gate.decide(.skip, commits[1], withEarlier: true).answer == .done)
    #expect(gate.head == commits[1] && gate.batch == [commits[2]])
    let first: StoreTransaction? = gate.target.state.withLock(\.transactions).first { transaction in
      transaction.puts.contains { $0.value.elementsEqual(commits[0].text.utf8) }
    }
    #expect(
      first?.deletedRanges.isEmpty == false, "no canary lays the first commit over the second")
    let outcome: RolloutOutcome? = gate.applied(commits[0])?.rollout
    #expect(outcome?.result == .skipped && outcome?.by == "ada" && outcome?.reason == "urgent")
    #expect(try await gate.decide(.skip, commits[0]).answer == .refused)
  }

  @Test func aSkipInABatchLeavesTheLaterCommitsUnproven() async throws {
    let gate: GateFixture = try await GateFixture()
    let commits: [CommitID] = [gate.commit(["api": 1]), gate.commit(["web": 1])]
    try await gate.run()
    #expect(try await gate.decide(.skip, commits[0]).answer == .done)
    #expect(gate.live == "1 0 0" && gate.batch == [commits[1]] && gate.record?.skip == nil)
  }

  @Test(arguments: [false, true])
  func aRevertDuringTheBakeKeepsTheChangeFromGoingLive(hasPassed: Bool) async throws {
    let gate: GateFixture = try await GateFixture()
    let bad: CommitID = gate.commit(["api": 1])
    try await gate.run()
    if hasPassed { try await gate.markPassed() }
    let between: CommitID = gate.commit(files: ["dev/api.yaml": "v: 1"])
    let revert: CommitID = gate.commit(["api": 0])
    try await gate.run()
    #expect(gate.head == revert && gate.record == nil && gate.candidate.isEmpty)
    #expect(gate.applied(bad) == nil && gate.applied(between) == nil)
    #expect(gate.rejection(of: bad)?.reason.contains(revert.short) == true)
    #expect(gate.live == "0 0 0" && gate.target.content["/dev/api/v"] == "1")
  }

  @Test func aRevertOfAWaitingCommitLeavesTheRolloutAlone() async throws {
    let gate: GateFixture = try await GateFixture()
    gate.commit(["api": 1])
    try await gate.run()
    let attempt: Int64? = gate.record?.attempt
    let reverted: CommitID = gate.commit(["web": 1, "db": 1])
    let partial: CommitID = gate.commit(["web": 0])
    try await gate.run()
    #expect(gate.record?.attempt == attempt && gate.rejection(of: reverted) != nil)
    try await gate.pass()
    #expect(
      gate.batch == [partial] && gate.live == "1 0 0", "the rest of the commit is still unproven")
  }

  @Test func aWayBackIsAppliedAtOnceButItsRevertIsStaged() async throws {
    let gate: GateFixture = try await GateFixture()
    gate.commit(["api": 1])
    try await gate.run()
    try await gate.pass()
    gate.commit(["web": 1])
    try await gate.run()
    try await gate.pass()
    let back: CommitID = gate.commit(["api": 0])
    gate.restart()
    try await gate.run()
    #expect(gate.live == "0 1 0" && gate.applied(back)?.rollout?.result == .reverted)
    let again: CommitID = gate.commit(["api": 1])
    try await gate.run()
    #expect(gate.batch == [again] && gate.live == "0 1 0")
  }

  @Test func aWayBackCarriesNoUnprovenChange() async throws {
    let gate: GateFixture = try await GateFixture()
    gate.commit(["api": 1])
    try await gate.run()
    try await gate.pass()
    let unproven: CommitID = gate.commit(["web": 1])
    gate.commit(["api": 0])
    try await gate.run()
    #expect(gate.live == "1 0 0" && gate.batch.first == unproven)
    let whole: CommitID = gate.commit(["web": 0])
    try await gate.run()
    #expect(gate.head == whole && gate.live == "0 0 0" && gate.applied(unproven) == nil)
    #expect(gate.record == nil && gate.candidate.isEmpty)
  }

  @Test func aStateThatWasNeverLiveAsAWholeIsStaged() async throws {
    let gate: GateFixture = try await GateFixture(["production/api.yaml": "v: 0\nw: 0"])
    gate.commit(files: ["production/api.yaml": "v: 1\nw: 1"])
    try await gate.run()
    try await gate.pass()
    let mixed: CommitID = gate.commit(files: ["production/api.yaml": "v: 0\nw: 1"])
    try await gate.run()
    #expect(gate.batch == [mixed])
    try await gate.fail(mixed)
    let back: CommitID = gate.commit(files: ["production/api.yaml": "v: 0\nw: 0"])
    try await gate.run()
    #expect(gate.head == back && gate.record == nil, "no hold stops a way back")
  }

  @Test(arguments: [(1, 86_400, true), (1, 86_401, false), (10, 0, true), (11, 0, false)])
  func onlyRecentStatesAreWaysBack(changes: Int, seconds: Int64, isWayBack: Bool) async throws {
    let gate: GateFixture = try await GateFixture()
    for value in 1...changes {
      gate.commit(["api": value])
      try await gate.run()
      try await gate.pass()
    }
    gate.time.seconds.withLock { $0 += seconds }
    let revert: CommitID = gate.commit(["api": 0])
    try await gate.run()
    #expect((gate.head == revert) == isWayBack)
  }

  @Test func aCommitThatRevokesAccessCannotStageTheValueThatItHides() async throws {
    func access(for user: String) -> String {
      "apiVersion: configsync/v1\nroles: {api: [{prefix: /production/api/, access: read}]}\n"
        + "bindings: [{role: api, identities: [\(user)]}]\n"
    }
    let gate: GateFixture = try await GateFixture(["access.yaml": access(for: "bob")])
    #expect(gate.head == gate.first)
    let commit: CommitID = gate.commit(files: [
      "access.yaml": access(for: "eve"), "production/api.yaml": "v: 1",
    ])
    try await gate.run()
    #expect(gate.refused[commit] == [.configInvalid] && gate.candidate.isEmpty)
  }

  /// Mixes good commits, bad commits and reverts, and fails each bad value that reaches the candidate.
  @Test(arguments: 1...3 as ClosedRange<UInt64>)
  func noBadValueGoesLiveAndEveryGoodOneDoes(seed: UInt64) async throws {
    let gate: GateFixture = try await GateFixture()
    var state: UInt64 = seed
    func draw(_ count: Int) -> Int {
      state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
      return Int(state >> 33) % count
    }
    func conclude() async throws {
      guard let record = gate.record, record.phase == .baking else { return }
      guard let key = gate.candidate.filter({ $0.value.hasPrefix("+-") }).keys.min() else {
        return try await gate.pass()
      }
      try await gate.fail(try #require(record.commit(changing: Array(key.utf8))).commit)
    }
    let services: [String] = ["api", "web", "db"]
    var good: [String: Int] = ["api": 0, "web": 0, "db": 0]
    for step in 1...20 {
      let service: String = services[draw(3)]
      switch draw(6) {
      case 0: gate.commit([service: -step])
      case 1: gate.commit([service: good[service] ?? 0])
      case 2: gate.restart()
      case 3: try await conclude()
      default:
        good[service] = step
        gate.commit([service: step])
      }
      if draw(2) == 0 { try await gate.run() }
      #expect(!gate.live.contains("-"))
    }
    let last: CommitID = gate.commit(good)
    try await gate.run()
    for _ in 0..<40 where gate.head != last {
      try await conclude()
      #expect(!gate.live.contains("-"))
    }
    #expect(gate.head == last && gate.record == nil && gate.candidate.isEmpty)
  }
}
