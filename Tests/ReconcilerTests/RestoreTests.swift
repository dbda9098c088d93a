import OrderedCollections
import RecordModel
import Records
import Synchronization
import Testing

@testable import Reconciler

/// Tests of a source whose store is restored from a backup.
struct RestoreTests {
  private var source: ScriptedSource = ScriptedSource()
  private let target: ModelTarget = ModelTarget()
  private var onCall: SourceOperator { SourceOperator(target, clock: fixedClock()) }
  private static let files: [String: String] = [
    "configsync.yaml": "apiVersion: configsync/v1\npolicies: [.rules/*.jsonnet]\n",
    ".rules/steps.jsonnet": """
    function(config, previous)
      if '/a/n' in previous && config.a.n > previous.a.n + 1 then [{key: '/a/n', message: 'too fast'}] else []
    """,
  ]

  private mutating func commit(_ number: Int, _ other: String = "good", by author: String = "a@b")
    -> CommitID
  {
    let files: [String: String] = ["a.yaml": "n: \(number)", "b.yaml": "m: \(other)"]
    return source.commit(files.merging(RestoreTests.files) { $1 }, by: author)
  }

  private func run() async throws -> ReconcileReport {
    try await reconciler(source, target).run(ReconcileOptions())
  }

  /// Applies a first commit, restores the store, and returns the revision at which it begins.
  private mutating func restore() async throws -> Int64 {
    _ = commit(1)
    _ = try await run()
    target.state.withLock { $0.restoredRevision = $0.revision }
    return target.revision
  }

  @Test mutating func aRestoredSourceWaitsAndThenCatchesUpInOneStep() async throws {
    _ = try await restore()
    _ = commit(2, "bad")
    _ = commit(3, "bad", by: "grace@b")
    let fixed: CommitID = commit(3)
    let rejected: CommitID = commit(4)
    #expect(try await run().suspension?.reason.contains("restored from a backup") == true)
    #expect(try await run().applied == 0 && target.content["/a/n"] == "1")

    try await onCall.reject(rejected, of: "default", by: "ada", reason: "again")
    try await onCall.setSuspended(false, of: "default", by: "ada", reason: "checked")
    let report: ReconcileReport = try await run()
    #expect(
      report.applied == 1 && report.head == fixed, "each step is validated, and one is applied")
    #expect(target.content == ["/a/n": "3", "/b/m": "good"])
    let record: CommitRecord? = try await StateReader(target: target, source: "default")
      .record(of: fixed)
    #expect(record?.credits?.map(\.facts.author.email) == ["grace@b"])

    _ = commit(3, "one")
    _ = commit(4, "one")
    #expect(try await run().applied == 2, "later commits are applied one by one")
  }

  @Test mutating func anOperatorCanAskForAReplay() async throws {
    _ = try await restore()
    _ = commit(2)
    _ = commit(3)
    try await onCall.setSuspended(false, of: "default", by: "ada", reason: "r", catchUp: .byReplay)
    #expect(try await run().applied == 2)
  }

  @Test mutating func commitsAfterTheResumptionAreNotSkipped() async throws {
    _ = try await restore()
    try await SourceOperator(target, clock: fixedClock(at: -1))
      .setSuspended(false, of: "default", by: "ada", reason: "r")
    _ = commit(2)
    _ = commit(3)
    #expect(try await run().applied == 2)
  }

  @Test mutating func aDaemonGivesARestoredStoreItsRejectionsBack() async throws {
    let shared = SharedSource()
    let daemon = SourceReconciler(source: shared, target: target, clock: fixedClock())
    var options = ReconcileOptions()
    options.isRepeated = true
    _ = commit(1)
    _ = try await run()
    try await onCall.setSuspended(true, of: "default", by: "ada", reason: "review")
    var backup: ModelTarget.State = target.state.withLock { $0 }
    backup.restoredRevision = backup.revision
    try await onCall.reject(commit(2), of: "default", by: "ada", reason: "harmful")
    shared.change { $0 = source }
    _ = try await daemon.run(options)

    target.state.withLock { $0 = backup }
    let suspension: SuspensionRecord = try #require(try await daemon.run(options).suspension)
    #expect(suspension.isAfterRestore == true && suspension.reason.hasSuffix("ada: review"))
    try await onCall.setSuspended(false, of: "default", by: "ada", reason: "checked")
    #expect(try await run().applied == 0 && target.content["/a/n"] == "1")
  }

  @Test mutating func anEmptyStoreDoesNotPublishWhatOwnersRefused() async throws {
    var files: [String: String] = [
      "configsync.yaml": "apiVersion: configsync/v1\nowners: {/a/: [ada@b]}\n", "a.yaml": "n: 1",
    ]
    _ = source.commit(files, by: "ada@b")
    files["a.yaml"] = "n: 2"
    _ = source.commit(files, by: "bob@b")
    files["b.yaml"] = "m: 1"
    _ = source.commit(files, by: "ada@b")
    #expect(try await run().refused == 2 && target.content == ["/a/n": "1"])
  }

  @Test mutating func anEtcdWithAnotherIDNeedsNoSurvivor() async throws {
    target.state.withLock { $0.etcdCluster = 1 }
    _ = commit(1)
    _ = try await run()
    target.state.withLock { $0.etcdCluster = 2 }
    _ = commit(2)
    _ = commit(3)
    #expect(try await run().suspension?.isAfterRestore == true)
    try await onCall.setSuspended(false, of: "default", by: "ada", reason: "checked")
    #expect(try await run().applied == 1 && target.content["/a/n"] == "3")
  }

  @Test(arguments: [false, true]) func theLastLiveCommitReturnsWithoutARollout(isRebuilt: Bool)
    async throws
  {
    let gate = try await GateFixture()
    var backup: ModelTarget.State = gate.target.state.withLock { $0 }
    backup.restoredRevision = backup.revision
    gate.commit(["api": 1])
    try await gate.run()
    try await gate.pass()
    let untried: CommitID = gate.commit(["web": 1])
    gate.target.state.withLock { $0 = isRebuilt ? ModelTarget.State() : backup }
    try await gate.run()
    try await gate.onCall.setSuspended(false, of: "default", by: "ada", reason: "checked")
    try await gate.run()
    #expect(gate.live == "1 0 0" && gate.batch == [untried])
  }

  @Test func aRebuildDuringASuspensionHoldsConsumersUntilTheSourceResumes() async throws {
    let gate = try await GateFixture()
    let reader = StateReader(target: gate.target, source: "default")
    try await gate.onCall.setSuspended(true, of: "default", by: "ada", reason: "overriding a key")
    try await gate.run()
    gate.target.state.withLock { $0 = ModelTarget.State() }
    try await gate.run()
    let rebuilt: ActualState = try await reader.read()
    #expect(rebuilt.headRecord?.holdsConsumers == true && rebuilt.restore == .waiting)
    try await gate.onCall.setSuspended(false, of: "default", by: "ada", reason: "fixed")
    try await gate.run()
    #expect(try await reader.read().restore == nil)
  }

  @Test func aBranchThatLostTheLastLiveCommitEndsNoRestore() async throws {
    let gate = try await GateFixture()
    var backup: ModelTarget.State = gate.target.state.withLock { $0 }
    backup.restoredRevision = backup.revision
    var branch = ScriptedSource()
    gate.source.change { branch = $0 }
    gate.commit(files: ["dev/api.yaml": "v: 1"])
    try await gate.run()
    gate.target.state.withLock { $0 = backup }
    try await gate.run()
    gate.source.change { $0 = branch }
    try await gate.onCall.setSuspended(false, of: "default", by: "ada", reason: "checked")
    await #expect(throws: ReconcileError.self) { try await gate.run() }
  }

  @Test func aCatchUpDoesNotStopShortOfARevertBehindABrokenCommit() async throws {
    let gate = try await GateFixture([
      "configsync.yaml": "apiVersion: configsync/v1\nrollbacks: always"
    ])
    gate.target.state.withLock { $0.restoredRevision = $0.revision }
    gate.restart()
    gate.commit(["api": 1])
    gate.commit(["api": 2])
    gate.commit(files: ["dev/api.yaml": "v: ["])
    let revert: CommitID = gate.commit(["api": 1])
    gate.source.change { $0.commits[revert]?.subject = "Revert \"s\"" }
    try await gate.onCall.setSuspended(false, of: "default", by: "ada", reason: "checked")
    #expect(try await gate.run().revisions.count == 1 && gate.live == "1 0 0")
    gate.commit(files: ["dev/api.yaml": "v: 1"])
    #expect(try await gate.run().applied == 1 && gate.live == "1 0 0")
  }

  @Test func aStandbyThatRebuildsLearnsOfTheCommitThatItMissed() async throws {
    let gate = try await GateFixture()
    let standby = SourceReconciler(source: gate.source, target: gate.target, clock: gate.clock)
    try await standby.watchForRestore(gate.options)
    gate.commit(["api": 1])
    try await gate.run()
    try await gate.pass()
    gate.commit(["web": 1])
    gate.time.seconds.withLock { $0 += 60 }
    gate.target.state.withLock { $0 = ModelTarget.State() }
    _ = try await standby.run(gate.options)
    #expect(
      try await StateReader(target: gate.target, source: "default").read().restore == .waiting)
    try await gate.reconciler.watchForRestore(gate.options)
    _ = try await standby.run(gate.options)
    #expect(gate.live == "1 0 0")
  }

  @Test func aReconcilerThatWasDownRebuildsWithoutAValueThatWasCorrectedSince() async throws {
    let gate = try await GateFixture(["dev/api.yaml": "v: bad"])
    let standby = SourceReconciler(source: gate.source, target: gate.target, clock: gate.clock)
    try await standby.watchForRestore(gate.options)
    let fix: CommitID = gate.commit(files: ["dev/api.yaml": "v: good"])
    try await gate.run()
    let untried: CommitID = gate.commit(["web": 1])
    gate.target.state.withLock { $0 = ModelTarget.State() }
    _ = try await standby.run(gate.options)
    #expect(gate.head == fix && gate.batch == [untried])
    #expect(gate.applied(try #require(gate.first)) == nil)
  }

  @Test func aRestoredRevertDoesNotCarryTheCommitsThatItPassed() async throws {
    let gate = try await GateFixture([
      "configsync.yaml": "apiVersion: configsync/v1\nrollbacks: always"
    ])
    gate.commit(["api": 1])
    try await gate.run()
    var backup: ModelTarget.State = gate.target.state.withLock { $0 }
    backup.restoredRevision = backup.revision
    let broken: CommitID = gate.commit(files: ["dev/api.yaml": "v: ["])
    let revert: CommitID = gate.commit(["api": 0])
    gate.source.change { $0.commits[revert]?.subject = "Revert \"s\"" }
    try await gate.run()
    gate.target.state.withLock { $0 = backup }
    try await gate.run()
    try await gate.onCall.setSuspended(false, of: "default", by: "ada", reason: "checked")
    try await gate.run()
    let records: RecordReader = StateReader(target: gate.target, source: "default").records
    #expect(gate.live == "0 0 0")
    #expect(try await records.outcome(of: broken.text, in: "default") == .refused)
  }

  @Test(arguments: [false, true]) func aPushFixesACatchUpWhoseSecretIsLost(isRebuilt: Bool)
    async throws
  {
    let shared = SharedSource()
    let isLost = Mutex<Bool>(false)
    var secrets = SecretAccess { all, _ in
      all.map { _ in
        isLost.withLock { $0 }
          ? .failure(SecretFailure(.inaccessible, "gone"))
          : .success(OpenedSecret(Plaintext([49]), version: "1"))
      }
    }
    secrets.allowsUnencrypted = true
    let daemon = SourceReconciler(
      source: shared, target: target, clock: fixedClock(), secrets: secrets)
    var options = ReconcileOptions()
    options.isRepeated = true
    func push(_ text: String) async throws {
      shared.change { _ = $0.commit(["a.yaml": text]) }
      _ = try await daemon.run(options)
    }
    try await push("n: 1")
    var backup: ModelTarget.State = target.state.withLock { $0 }
    backup.restoredRevision = backup.revision
    try await push("n: 2\npassword: !from file:password")
    isLost.withLock { $0 = true }
    target.state.withLock { $0 = isRebuilt ? ModelTarget.State() : backup }
    _ = try await daemon.run(options)
    if !isRebuilt {
      try await SourceOperator(target, clock: fixedClock(at: -1)).setSuspended(
        false, of: "default", by: "ada", reason: "checked")
    }
    _ = try await daemon.run(options)
    #expect(target.content["/a/n"] == (isRebuilt ? nil : "1"))
    try await push("n: 3")
    #expect(target.content == ["/a/n": "3"])
  }

  @Test func aRebuildStopsAtABranchThatLacksTheLiveCommit() async throws {
    let gate = try await GateFixture()
    var branch = ScriptedSource()
    gate.source.change { branch = $0 }
    gate.commit(files: ["dev/api.yaml": "v: 1"])
    try await gate.run()
    gate.source.change { $0 = branch }
    gate.target.state.withLock { $0 = ModelTarget.State() }
    await #expect(throws: ReconcileError.self) { try await gate.run() }
    #expect(gate.head == nil)
  }

  /// A restore of etcd leaves no trace in the store.
  @Test mutating func aDaemonNoticesThatTheStoreWentBack() async throws {
    let shared: SharedSource = SharedSource()
    let daemon: SourceReconciler = SourceReconciler(
      source: shared, target: target, clock: fixedClock())
    var options: ReconcileOptions = ReconcileOptions()
    options.isRepeated = true
    _ = commit(1)
    shared.change { $0 = source }
    _ = try await daemon.run(options)
    let backup: ModelTarget.State = target.state.withLock { $0 }
    _ = commit(2)
    shared.change { $0 = source }
    #expect(try await daemon.run(options).applied == 1)

    target.state.withLock { $0 = backup }
    #expect(try await daemon.run(options).suspension != nil && target.content["/a/n"] == "1")
    try await onCall.setSuspended(false, of: "default", by: "ada", reason: "checked")
    #expect(try await daemon.run(options).applied == 1)
  }
}
