import RecordModel
import Records
import Testing

@testable import Reconciler

/// Tests of sources whose `only` stays the same.
struct FilteredSourceTests {
  @Test func twoEnvironmentsShareACluster() async throws {
    let repository = EnvironmentFixture(files: ["shared.yaml": "host: db"])
    let target = ModelTarget()
    let staging: ScopedSource = try await repository.started("staging", in: target)
    #expect(target.content == ["/staging/api/v": "0"])
    let production: ScopedSource = try await repository.started("production", in: target)
    repository.commit(["staging/api.yaml": "host: ${/shared/host}", "production/api.yaml": "w: 1"])
    #expect(try await staging.run().prefix.inside == "/staging/")
    #expect(target.content == ["/staging/api/host": "db", "/production/api/v": "0"])
    try await production.run()
    #expect(target.content == ["/staging/api/host": "db", "/production/api/w": "1"])
  }

  @Test(arguments: [["/*/api/"], ["/production/", "/shared/"]])
  func entriesWithoutACommonPrefixTakeACluster(entries: [String]) async throws {
    let repository = EnvironmentFixture()
    let staging: ScopedSource = try await repository.started("staging")
    let other: ScopedSource = try repository.source("other", only: entries, in: staging.target)
    let error = await #expect(throws: ReconcileError.self) { try await other.run() }
    #expect(error?.description.contains("overlaps") == true)
    #expect(staging.target.content == ["/staging/api/v": "0"])
  }

  @Test func aCommitForAnotherEnvironmentIsLikeOneOfCode() async throws {
    let repository = EnvironmentFixture(settings: EnvironmentFixture.rollout)
    let staging: ScopedSource = try await repository.started("staging")
    let before: [String: Int64] = staging.target.keyRevisions
    let commit: CommitID = repository.commit(["production/api.yaml": "v: hunter2"])
    let report: ReconcileReport = try await staging.run()
    #expect(report.head == commit && report.rollout == nil)
    #expect(staging.target.keyRevisions == before)
    #expect(!staging.target.writtenText.contains("hunter2"))
    #expect(!staging.target.writtenText.contains("/production/api"))
  }

  @Test(arguments: ["/staging/", "/"]) func onlyAWholeSourcesRefusalQuotesAFile(entry: String)
    async throws
  {
    let repository = EnvironmentFixture()
    let source: ScopedSource = try await repository.started("main", only: [entry])
    repository.commit(["production/api.yaml": "v: ${/hunter2}"])
    let findings: [Diagnostic] = try #require(await source.run().tipFindings)
    var log: String = ""
    dump(findings, to: &log)
    #expect(log.contains("hunter2") == (entry == "/"))
    #expect(source.target.writtenText.contains("hunter2") == (entry == "/"))
  }

  @Test(arguments: [["/staging/"], ["/staging/", "/shared/"]])
  func driftOutsideTheEntriesIsLeftAlone(entries: [String]) async throws {
    let repository = EnvironmentFixture(files: ["production/web.yaml": "v: 0"])
    let staging: ScopedSource = try await repository.started("staging", only: entries)
    staging.target.put("/staging/api/v", "manual")
    staging.target.put("/production/api/v", "manual")
    let drift: DriftReport = try await staging.run().drift
    #expect(drift.corrected.map(\.path.text) == ["/staging/api/v"])
    #expect(drift.reported.isEmpty)
    #expect(staging.target.content == ["/staging/api/v": "0", "/production/api/v": "manual"])
  }

  @Test func aCandidateHasOnlyOwnKeys() async throws {
    let repository = EnvironmentFixture(settings: EnvironmentFixture.rollout)
    let staging: ScopedSource = try await repository.started(
      "staging", only: ["/staging/", "/shared/"])
    repository.commit(["staging/api.yaml": "v: 1", "production/api.yaml": "v: hunter2"])
    #expect(try await staging.run().rollout?.commits.flatMap(\.folders) == ["/staging/"])
    #expect(staging.target.keyRevisions[".candidate:/staging/api/v"] != nil)
    #expect(!staging.target.writtenText.contains("hunter2"))
    #expect(!staging.target.writtenText.contains("/production/api"))
  }

  @Test func onlyProductionNeedsItsChecks() async throws {
    let repository = EnvironmentFixture(settings: EnvironmentFixture.rollout)
    let staging: ScopedSource = try await repository.started("staging")
    let production: ScopedSource = try await repository.started("production")
    repository.commit([
      "configsync.yaml": EnvironmentFixture.header + EnvironmentFixture.rollout
        + "  overrides: {/production/: {checks: [errors]}}\n"
    ])
    #expect(try await staging.run().isTipLive)
    #expect(try await production.refusal() == [.configInvalid])
  }

  @Test func aRollbackOfBothEnvironmentsCountsInEach() async throws {
    let repository = EnvironmentFixture(settings: "owners: {/: [a@b]}\nonCall: [ola@b]\n")
    let sources: [ScopedSource] = [
      try await repository.started("staging"), try await repository.started("production"),
    ]
    for (value, author) in [(1, "a@b"), (0, "ola@b")] {
      repository.commit(
        ["staging/api.yaml": "v: \(value)", "production/api.yaml": "v: \(value)"], by: author)
      for source in sources {
        #expect(try await source.refusal() == [])
        #expect(source.target.content == ["/\(source.name)/api/v": "\(value)"])
      }
    }
    repository.commit(["production/api.yaml": "v: 2"], by: "ola@b")
    #expect(try await sources[0].refusal() == [])
    #expect(try await sources[1].refusal() == [.ownerDenied])
  }

  @Test func stagingsChangesDontAddUpBehindAFailedRollout() async throws {
    let repository = EnvironmentFixture(
      settings: "prune: {maxDeletes: 1}\n" + EnvironmentFixture.rollout,
      files: ["staging/a.yaml": "v: 0", "staging/b.yaml": "v: 0"])
    let production: ScopedSource = try await repository.started("production")
    let harmful: CommitID = repository.commit(["production/api.yaml": "v: 1"])
    try await production.run()
    #expect(try await production.onCall.reject(harmful, of: "production", by: "ada", reason: "bad"))
    for file in ["staging/a.yaml", "staging/b.yaml"] {
      repository.commit([file: nil])
      #expect(try await production.refusal() == [.rolloutHeld])
    }
    let fix: CommitID = repository.commit(["production/api.yaml": "v: 0"])
    #expect(try await production.run().head == fix)
  }

  @Test func emptyingAnEntryNeedsConsent() async throws {
    let repository = EnvironmentFixture()
    let production: ScopedSource = try await repository.started("production")
    repository.commit(["production/api.yaml": nil, "prod/api.yaml": "v: 0"])
    #expect(try await production.refusal() == [.pruneEmpty])
    #expect(production.target.content == ["/production/api/v": "0"])
    repository.commit([:], saying: "Retire production [allow-prune]")
    #expect(try await production.refusal() == [])
    #expect(production.target.content.isEmpty)
    #expect(try await production.problems() == [.prefixUnmatched])
  }

  @Test(arguments: [
    (["/staging/"], false), (["/production/"], true), (["/*/api/"], true), (["/"], true),
  ])
  func aFreezeHoldsEachSourceWithKeysUnderIt(entries: [String], isHeld: Bool) async throws {
    let repository = EnvironmentFixture()
    let source: ScopedSource = try await repository.started("main", only: entries)
    repository.commit([
      "configsync.yaml": EnvironmentFixture.header
        + "freeze: [{cron: '0 4 * * *', duration: 1h, under: [/production/]}]\n"
    ])
    try #require(await source.run().isTipLive)
    repository.commit(["staging/api.yaml": "v: 1"])
    let report: ReconcileReport = try await source.run()
    #expect((report.freeze != nil) == isHeld)
    #expect(report.isTipLive != isHeld)
  }

  @Test(arguments: [
    nil, SourceScope(only: KeyFilter(stored: ["/production/"])),
    SourceScope(only: KeyFilter(stored: ["/staging/"]), ignoresAccess: true),
  ])
  func aRunWithAnotherScopeStops(scope: SourceScope?) async throws {
    let repository = EnvironmentFixture()
    let staging: ScopedSource = try await repository.started("staging")
    repository.commit(["staging/api.yaml": "v: 1"])
    staging.options.scope = scope
    await #expect(
      throws: ReconcileError.otherScope(
        source: "staging", recorded: "--only /staging/", given: (scope ?? .whole).flags)
    ) { try await staging.run() }
    #expect(staging.target.content == ["/staging/api/v": "0"])
  }

  @Test func aPlanUsesTheRecordedScope() async throws {
    let repository = EnvironmentFixture()
    let staging: ScopedSource = try await repository.started("staging")
    repository.commit(["staging/api.yaml": "v: 1", "production/api.yaml": "v: 1"])
    var options = ReconcileOptions(name: "staging")
    for scope in [nil, staging.options.scope] {
      options.scope = scope
      #expect(try await staging.reconciler.plan(options).changes.map(\.key) == ["/staging/api/v"])
    }
    options.scope = .whole
    await #expect(
      throws: ReconcileError.otherScope(
        source: "staging", recorded: "--only /staging/", given: "--only /")
    ) { try await staging.reconciler.plan(options) }
  }

  @Test func aPlanWithoutARecordUsesTheGivenScope() async throws {
    let repository = EnvironmentFixture()
    let base: CommitID = repository.commit([:])
    repository.commit(["staging/api.yaml": "v: 1", "production/api.yaml": "v: 1"])
    let staging: ScopedSource = try repository.source("staging", only: ["/staging/"])
    var options = ReconcileOptions(name: "staging")
    #expect(try await staging.reconciler.plan(options).changes.count == 2)
    options.scope = staging.options.scope
    #expect(try await staging.reconciler.plan(options).changes.map(\.key) == ["/staging/api/v"])
    let offline: ReconcilePlan = try await staging.reconciler.plan(options, after: LiveFiles(base))
    #expect(offline.changes.map(\.key) == ["/staging/api/v"])
  }
}
