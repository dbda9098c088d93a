import RecordModel
import Records
import Synchronization
import Testing

@testable import Reconciler

/// Tests of staging, batches, promotion and withdrawal.
struct GateTests {
  @Test func aForegroundRolloutEndsIfTheStoreRefusesTheMonitor() async throws {
    let gate: GateFixture = try await GateFixture()
    try gate.addConsumer("api-1", of: "/production/api/")
    gate.commit(["api": 1])
    let first: ReconcileReport = try await gate.run()
    gate.target.state.withLock { $0.maximumOperations = 0 }
    do {
      _ = try await gate.reconciler.finishRollouts(
        after: first, gate.options, on: ContinuousClock(), progress: { _, _ in },
        finished: { _, _ in })
      Issue.record("the rollout ended without an error")
    } catch ReconcileError.target(let failure) {
      #expect(failure.cause == .tooManyOperations)
    }
    #expect(gate.live == "0 0 0")
  }

  @Test func aStagedCommitGoesLiveOnlyAfterItHasPassed() async throws {
    let gate: GateFixture = try await GateFixture()
    #expect(gate.live == "0 0 0" && gate.record == nil, "the first sync is not staged")
    let commit: CommitID = gate.commit(files: [
      "production/api.yaml": "w: '1'", "dev/api.yaml": "v: 1",
    ])
    #expect(try await gate.run().rollout?.commits.map(\.folders) == [["/production/api/"]])
    #expect(
      gate.candidate == ["/production/api/v": "-", "/production/api/w": "s1", "/dev/api/v": "+1"])
    let revision: Int64 = gate.target.revision
    try await gate.run()
    gate.restart()
    try await gate.run()
    #expect(gate.target.revision == revision && gate.target.content["/dev/api/v"] == "0")

    try await gate.pass()
    #expect(gate.head == commit && gate.record == nil && gate.candidate.isEmpty)
    #expect(gate.target.revision == revision + 2, "one transaction applies it and ends the rollout")
    #expect(gate.applied(commit)?.rollout?.result == .passed)
    #expect(gate.applied(commit)?.rollout?.before == gate.first)
  }

  @Test func unstagedChangesAndNewFoldersGoLiveAtOnceButNeverOvertake() async throws {
    let gate: GateFixture = try await GateFixture()
    let early: CommitID = gate.commit(files: [
      "dev/api.yaml": "v: 1", "production/new.yaml": "v: 1",
    ])
    let staged: CommitID = gate.commit(["api": 1])
    try await gate.run()
    let late: CommitID = gate.commit(files: ["dev/api.yaml": "v: 2"])
    try await gate.run()
    #expect(gate.head == early && gate.applied(early)?.rollout == nil)
    #expect(gate.batch == [staged] && gate.record?.queue.map(\.commit) == [late])
    try await gate.pass()
    #expect(gate.head == late && gate.record == nil)
  }

  @Test(arguments: [
    ("v: '0'", ["/production/api/v": "s0"]),
    ("v: 0\nm: {'0': a}", ["/production/api/m/0": "+a", "/production/api/m//": "m"]),
  ])
  func typesAreStagedLikeValues(file: String, candidate: [String: String]) async throws {
    let gate: GateFixture = try await GateFixture()
    gate.commit(files: ["production/api.yaml": file])
    try await gate.run()
    #expect(gate.candidate == candidate && gate.head == gate.first)
  }

  @Test(arguments: [
    "apiVersion: configsync/v1\n",
    GateFixture.settings.replacing("/production/*/", with: "/dev/*/"),
    "apiVersion: configsync/v1\nprefix: /moved\n",
  ])
  func aCommitCannotWeakenItsOwnGate(settings: String) async throws {
    let gate: GateFixture = try await GateFixture([
      "configsync.yaml": GateFixture.settings + "overwritten: apply\n"
    ])
    let weakening: CommitID = gate.commit(files: [
      "configsync.yaml": settings, "production/api.yaml": "v: 1",
    ])
    gate.commit(["web": 1])
    try await gate.run()
    #expect(gate.batch == [weakening] && gate.live == "0 0 0")
    try await gate.fail(weakening)
    #expect(gate.head == gate.first && gate.batch.isEmpty)
  }

  @Test func overwritingTheKeysOfAnotherClientIsStaged() async throws {
    let gate: GateFixture = try await GateFixture()
    gate.target.put("/production/legacy/v", "0")
    let commit: CommitID = gate.commit(["legacy": 1])
    try await gate.run()
    #expect(gate.batch == [commit] && gate.target.content["/production/legacy/v"] == "0")
  }

  @Test func anOldCloneAppliesWhatHasPassedAndKeepsFailures() async throws {
    let gate: GateFixture = try await GateFixture()
    let commits: [CommitID] = [gate.commit(["api": 1]), gate.commit(["web": 1])]
    try await gate.run()
    try await gate.markPassed()
    gate.source.change { $0.head = commits[0] }
    gate.options.isRepeated = false
    #expect(try await gate.run().rollout == nil)
    #expect(gate.live == "1 0 0" && gate.batch == [commits[1]])
    try await gate.fail(commits[1])
    #expect(gate.record?.phase == .failed)
    #expect(try await gate.decide(.retry, commits[1]).answer == nil)
  }

  @Test func disablingTypeMarksIsStaged() async throws {
    let gate: GateFixture = try await GateFixture(["production/api.yaml": "v: '0'"])
    gate.commit(files: ["configsync.yaml": GateFixture.settings + "types: false\n"])
    try await gate.run()
    #expect(gate.candidate == ["/production/api/v": "+0"])
  }

  @Test func theReconcilersSettingsReplaceTheRepositorys() async throws {
    let gate: GateFixture = try await GateFixture(["configsync.yaml": "apiVersion: configsync/v1\n"]
    )
    gate.rollout.settings = RolloutSettings(
      folders: ["/dev/"], steps: [RolloutSettings.Step(percent: 1, bakeSeconds: 1)])
    let commit: CommitID = gate.commit(files: ["dev/api.yaml": "v: 1"])
    try await gate.run()
    #expect(gate.batch == [commit])
    gate.rollout.settings = nil
    gate.restart()
    try await gate.run()
    #expect(gate.head == commit && gate.record == nil && gate.candidate.isEmpty)
  }

  @Test func aRefusedCommitDisturbsNothingAndItsChangesAreStagedWithTheNext() async throws {
    let gate: GateFixture = try await GateFixture()
    let staged: CommitID = gate.commit(["db": 1])
    try await gate.run()
    let attempt: Int64? = gate.record?.attempt
    let broken: CommitID = gate.commit(files: [
      "production/api.yaml": "v: 1", "dev/api.yaml": "v: [",
    ])
    let fix: CommitID = gate.commit(files: ["dev/api.yaml": "v: 0"])
    try await gate.run()
    #expect(
      gate.record?.attempt == attempt && gate.batch == [staged] && gate.refusal(of: broken) != nil)
    try await gate.pass()
    #expect(
      gate.batch == [fix] && gate.candidate == ["/production/api/v": "+1"] && gate.live == "0 0 1")
    #expect(try await gate.decide(.skip, fix).answer == .refused, "it carries an earlier commit")
  }

  @Test func aMergeIsStagedWithEverythingThatItBrings() async throws {
    let gate: GateFixture = try await GateFixture()
    let side: CommitID = gate.commit(["api": 1])
    var merge: CommitID?
    gate.source.change { merge = $0.commit(gate.files, parents: [gate.first!, side]) }
    try await gate.run()
    #expect(gate.batch == [merge] && gate.live == "0 0 0")
  }

  @Test func aCorrectedValueNeverGoesLive() async throws {
    let gate = try await GateFixture()
    let typo: CommitID = gate.commit(["api": 100])
    try await gate.run()
    let fix: CommitID = gate.commit(["api": 10])
    try await gate.run()
    #expect(gate.batch == [fix])
    try await gate.pass()
    #expect(gate.live == "10 0 0" && gate.applied(typo) == nil)
  }

  @Test func aBatchEndsWhereTwoCommitsMeet() async throws {
    let gate: GateFixture = try await GateFixture()
    let commits: [CommitID] = [
      gate.commit(["api": 1]), gate.commit(files: ["dev/api.yaml": "v: 1"]),
      gate.commit(["web": 1]),
      gate.commit(files: ["production/api.yaml": "v: 1\nw: 2"]), gate.commit(["db": 1]),
    ]
    try await gate.run()
    #expect(gate.batch == Array(commits[..<3]) && gate.record?.queueLength == 2)
    #expect(gate.record?.commit(changing: Array("/dev/api/v".utf8))?.commit == commits[1])

    try gate.addConsumer("both", of: "/production/api/", "/production/db/")
    try await gate.pass()
    #expect(gate.live == "1 1 0" && gate.batch == [commits[3]], "one instance follows both folders")
    #expect(commits[..<3].map { gate.applied($0)?.rollout?.result } == [.passed, nil, .passed])
  }

  @Test func aBatchShrinksToTheSizeOfATransaction() async throws {
    let gate: GateFixture = try await GateFixture()
    let commits: [CommitID] = ["api", "web", "db"].map {
      gate.commit(files: ["production/\($0).yaml": "v: 1\nw: 1"])
    }
    gate.target.state.withLock { $0.maximumOperations = 7 }
    try await gate.run()
    #expect(gate.batch == Array(commits[..<2]) && gate.candidate.count == 4)
  }

  @Test(arguments: 0..<6, [false, true])
  func aLostRequestNeitherLosesNorRepeatsACommit(position: Int, isApplied: Bool) async throws {
    let gate: GateFixture = try await GateFixture()
    let commits: [CommitID] = [gate.commit(["api": 1]), gate.commit(["web": 1])]
    let faults: [ModelTarget.Fault] = [isApplied ? .loseAfter : .loseBefore]
    for round in 0..<8 where gate.head != commits[1] {
      if round == position / 2 {
        gate.target.state.withLock { $0.faults = faults + (position % 2 == 0 ? [] : faults) }
      }
      _ = try? await gate.run()
      gate.target.state.withLock { $0.faults = [] }
      #expect(gate.live == "0 0 0" || gate.applied(commits[0])?.rollout?.result == .passed)
      if gate.record?.phase == .baking { try await gate.markPassed() }
    }
    #expect(gate.live == "1 1 0" && gate.record == nil && gate.candidate.isEmpty)
    #expect(commits.allSatisfy { gate.applied($0)?.earlier == nil })
  }

  @Test(arguments: [".candidate:/production/api/v", ".candidate:/production/api/other", ""])
  func anEditedCandidateProvesNothing(key: String) async throws {
    let gate: GateFixture = try await GateFixture()
    let commit: CommitID = gate.commit(["api": 1])
    try await gate.run()
    let attempt: Int64? = gate.record?.attempt
    if key.isEmpty {
      gate.target.remove(".candidate:/production/api/v")
    } else {
      gate.target.put(key, "+0")
    }
    try await gate.pass()
    #expect(gate.live == "0 0 0" && gate.batch == [commit] && gate.record?.attempt != attempt)
    #expect(gate.candidate == ["/production/api/v": "+1"] && gate.record?.phase == .baking)
  }

  @Test func aSuspensionWithdrawsEvenIfNoRunSeesIt() async throws {
    let gate: GateFixture = try await GateFixture()
    let commit: CommitID = gate.commit(["api": 1])
    try await gate.run()
    try await gate.onCall.setSuspended(true, of: "default", by: "ada", reason: "r")
    #expect(try await gate.decide(.skip, commit).refusal == "the source is suspended")
    #expect(gate.record == nil && gate.candidate.isEmpty && gate.rejection(of: commit) == nil)
    try await gate.onCall.setSuspended(false, of: "default", by: "ada", reason: "r")
    try await gate.run()
    try await gate.onCall.setSuspended(true, of: "default", by: "ada", reason: "r")
    try await gate.onCall.setSuspended(false, of: "default", by: "ada", reason: "r")
    try await gate.pass()
    #expect(gate.live == "0 0 0" && gate.record?.phase == .baking)
  }

  @Test func aFreezeWithdrawsAndItsOverrideSkipsNoRollout() async throws {
    let freeze: String = "freeze: [{cron: '0 0 * * *', duration: 1h, timezone: UTC}]\n"
    let gate: GateFixture = try await GateFixture(["configsync.yaml": GateFixture.settings + freeze]
    )
    let commit: CommitID = gate.commit(["api": 1])
    try await gate.run()
    gate.time.seconds.withLock { $0 = 12 * 86_400 }
    try await gate.pass()
    #expect(gate.record == nil && gate.candidate.isEmpty && gate.live == "0 0 0")

    gate.options.freezeOverride = CommitRecord.Override(by: "ada", reason: "incident")
    try await gate.run()
    gate.options.freezeOverride = nil
    gate.commit(files: ["dev/api.yaml": "v: 1"])
    try await gate.run()
    #expect(
      gate.batch == [commit] && gate.live == "0 0 0", "a daemon leaves the operator's rollout alone"
    )
    try await gate.pass()
    #expect(gate.head == commit && gate.applied(commit)?.freezeOverride?.by == "ada")
  }

  @Test func driftIsCorrectedToTheLiveCommit() async throws {
    let gate: GateFixture = try await GateFixture()
    let commit: CommitID = gate.commit(["api": 1])
    try await gate.run()
    gate.target.put("/production/api/v", "1")
    try await gate.run()
    #expect(gate.live == "0 0 0" && gate.batch == [commit])
  }

  @Test func aForcePushWithdrawsButAnOldCloneDoesNot() async throws {
    let gate: GateFixture = try await GateFixture()
    let commit: CommitID = gate.commit(["api": 1])
    try await gate.run()
    gate.source.change { $0.head = gate.first }
    gate.options.isRepeated = false
    try await gate.run()
    #expect(gate.batch == [commit])
    gate.options.isRepeated = true
    try await gate.pass()
    #expect(gate.record == nil && gate.candidate.isEmpty && gate.live == "0 0 0")
  }

  @Test func aLoopFetchesBeforeItWithdrawsACommitThatItLacks() async throws {
    let gate: GateFixture = try await GateFixture()
    let commit: CommitID = gate.commit(["api": 1])
    try await gate.run()
    let attempt: Int64? = gate.record?.attempt
    gate.source.change { $0.head = gate.first }
    gate.source.onRefresh.withLock { [source = gate.source] in
      $0 = { source.change { $0.head = commit } }
    }
    #expect(try await gate.decide(.skip, commit).answer == nil)
    #expect(gate.record?.attempt == attempt)
    try await gate.run()
    #expect(gate.head == commit)
  }

  @Test func anAcceptedRewriteIsStaged() async throws {
    let gate: GateFixture = try await GateFixture()
    gate.commit(["web": 1])
    try await gate.run()
    gate.source.change { $0.head = nil }
    let rewritten: CommitID = gate.commit(["api": 1])
    gate.options.confirmedHead = gate.first
    await #expect(throws: ReconcileError.self) { try await gate.run() }
    #expect(gate.record == nil && gate.candidate.isEmpty)

    gate.options.acceptsRewrite = true
    try await gate.run()
    let later: CommitID = gate.commit(["db": 1])
    try await gate.run()
    #expect(gate.batch == [rewritten] && gate.live == "0 0 0")
    try await gate.pass()
    #expect(gate.live == "1 1 0" && gate.batch == [later])
  }

  @Test func theCatchUpAfterARestoreIsStagedAndHoldsIfItFails() async throws {
    let gate: GateFixture = try await GateFixture()
    gate.commit(["api": 1])
    try await gate.run()
    try await gate.markPassed()
    gate.target.state.withLock { $0.restoredRevision = $0.revision }
    gate.restart()
    let last: CommitID = gate.commit(["web": 1])
    #expect(try await gate.run().suspension != nil && gate.record == nil && gate.candidate.isEmpty)
    try await gate.onCall.setSuspended(false, of: "default", by: "ada", reason: "r")
    try await gate.run()
    #expect(gate.batch == [last] && gate.candidate.count == 2 && gate.live == "0 0 0")
    try await gate.fail(last)
    #expect(gate.batch.isEmpty && gate.live == "0 0 0")
    #expect(try await gate.decide(.retry, last).answer == .done)
    try await gate.pass()
    #expect(gate.live == "1 1 0")
  }

  @Test func aPlanListsItsRolloutsAndSkipsNoneWhenApplied() async throws {
    let gate: GateFixture = try await GateFixture()
    let commits: [CommitID] = [
      gate.commit(["api": 1]), gate.commit(["web": 1]),
      gate.commit(files: ["production/api.yaml": "v: 1\nw: 2"]),
    ]
    gate.options.isRepeated = false
    let revision: Int64 = gate.target.revision
    let plan: ReconcilePlan = try await gate.reconciler.plan(gate.options)
    #expect(
      plan.rollouts?.map { $0.commits.map(\.commit) } == [Array(commits[..<2]), [commits[2]]])
    #expect(
      plan.changes.map(\.key) == ["/production/api/v", "/production/api/w", "/production/web/v"])
    #expect(gate.target.revision == revision)
    #expect(try await gate.reconciler.apply(plan, gate.options).applied == 0)
    #expect(gate.batch == Array(commits[..<2]) && gate.live == "0 0 0")
    #expect(try await gate.reconciler.plan(gate.options) == plan)
  }

  @Test func aPollReadsNoTreeOfAWaitingCommit() async throws {
    let gate: GateFixture = try await GateFixture()
    for count in 1...5 {
      gate.commit(files: [
        "production/api.yaml": "v: 0" + (1...count).map { "\nk\($0): 1" }.joined()
      ])
    }
    try await gate.run()
    gate.options.looksForDrift = false
    gate.source.treeReads.withLock { $0 = 0 }
    try await gate.run()
    #expect(gate.source.treeReads.withLock { $0 } == 0 && gate.record?.queueLength == 4)
  }

  @Test func removingTheSourceRemovesItsCandidate() async throws {
    let gate: GateFixture = try await GateFixture()
    gate.commit(["api": 1])
    try await gate.run()
    _ = try await gate.onCall.remove("default", keepingKeys: true, by: "ada", reason: "r")
    #expect(gate.candidate.isEmpty && gate.record == nil && gate.live == "0 0 0")
  }
}
