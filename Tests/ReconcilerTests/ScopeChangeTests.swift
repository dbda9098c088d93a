import RecordModel
import Records
import Synchronization
import Testing

@testable import Reconciler

/// Tests of `source set`.
struct ScopeChangeTests {
  /// The first narrows the source's prefix, and the second keeps it.
  private static let narrowings: [[String]] = [["/production/"], ["/production/", "/shared/"]]

  private func access(for identity: String) -> String {
    EnvironmentFixture.header + "roles: {reader: [{prefix: /staging/, access: read}]}\n"
      + "bindings: [{role: reader, identities: [\(identity)]}]\n"
  }

  @Test(arguments: narrowings) func narrowingTouchesNoKeyOrMark(entries: [String]) async throws {
    let repository = EnvironmentFixture(files: ["shared.yaml": "v: 0"])
    let main: ScopedSource = try await repository.started("main", only: ["/"])
    let author: CommitID = repository.commit(["production/api.yaml": "v: 1"])
    repository.commit(["staging/api.yaml": "v: '1'"])
    try await main.run()
    let before: [String: Int64] = main.target.keyRevisions
    try #require(main.target.marks == ["/staging/api/v": "string"])
    try await main.set(only: entries)
    #expect(try await main.problems() == [.scopePending])
    for _ in 0..<2 { try await main.run() }
    #expect(try await main.problems() == [.keysUnclaimed])
    #expect(try await main.status().unclaimed.contains("/staging/api/v"))
    #expect(try await main.author(of: "/production/api/v") == author)
    #expect(main.target.keyRevisions == before)
    repository.commit(["staging/api.yaml": nil])
    #expect(try await main.run().isTipLive)
    #expect(main.target.keyRevisions == before)
  }

  @Test func aRunWithTheFormerScopeStops() async throws {
    let repository = EnvironmentFixture()
    let main: ScopedSource = try await repository.started("main", only: ["/"])
    try await main.set(only: ["/production/"])
    repository.commit(["staging/api.yaml": "v: 1"])
    main.options.scope = nil
    await #expect(
      throws: ReconcileError.otherScope(
        source: "main", recorded: "--only /production/", given: "--only /")
    ) { try await main.run() }
    #expect(main.target.content["/staging/api/v"] == "0")
  }

  @Test func deletingTheRemovedKeysEndsTheReport() async throws {
    let main: ScopedSource = try await EnvironmentFixture().started("main", only: ["/"])
    try await main.set(only: ["/production/"])
    try await main.run()
    main.target.remove("/staging/api/v")
    try await main.run()
    #expect(main.target.content == ["/production/api/v": "0"])
    #expect(try await main.problems() == [])
  }

  @Test(arguments: [["/staging/", "/production/"], ["/"]])
  func wideningAddsTheLiveCommitsKeys(entries: [String]) async throws {
    let repository = EnvironmentFixture()
    let staging: ScopedSource = try await repository.started("staging")
    let author: CommitID = repository.commit(["production/api.yaml": "v: 1"])
    repository.commit(["staging/api.yaml": "v: 2"])
    try await staging.run()
    let revision: Int64? = staging.target.keyRevisions["/staging/api/v"]
    try await staging.set(only: entries)
    let plan: ReconcilePlan = try await staging.reconciler.plan(ReconcileOptions(name: "staging"))
    #expect(plan.changes.map(\.key) == ["/production/api/v"])
    try await staging.run()
    #expect(staging.target.content == ["/staging/api/v": "2", "/production/api/v": "1"])
    #expect(staging.target.keyRevisions["/staging/api/v"] == revision)
    #expect(try await staging.author(of: "/production/api/v") == author)
    #expect(try await staging.problems() == [])
  }

  @Test func aSecondSourceTakesOverTheRemovedKeys() async throws {
    let repository = EnvironmentFixture()
    let main: ScopedSource = try await repository.started("main", only: ["/"])
    let author: CommitID = repository.commit(["staging/api.yaml": "v: 1\nw: 1"])
    repository.commit(["production/api.yaml": "v: 1"])
    try await main.run()
    let before: [String: String] = main.target.content
    try await main.set(only: ["/production/"])
    try await main.run()
    let staging: ScopedSource = try await repository.started("staging", in: main.target)
    #expect(main.target.content == before)
    #expect(try await staging.author(of: "/staging/api/v") == author)
    #expect(try await main.problems() + staging.problems() == [])
    repository.commit(["staging/api.yaml": "v: 2"])
    for source in [main, staging, main] { try await source.run() }
    #expect(main.target.content == ["/staging/api/v": "2", "/production/api/v": "1"])
  }

  @Test func aTakeoverDoesNotPublishARejectedCommit() async throws {
    let repository = EnvironmentFixture()
    let main: ScopedSource = try await repository.started("main", only: ["/"])
    let harmful: CommitID = repository.commit(["staging/api.yaml": "v: 666"])
    try await main.onCall.reject(harmful, of: "main", by: "ada", reason: "harmful")
    try await main.set(only: ["/production/"])
    try await main.run()
    let staging: ScopedSource = try repository.source(
      "staging", only: ["/staging/"], in: main.target)
    #expect(try await staging.refusal() == [.commitRejected])
    #expect(main.target.content["/staging/api/v"] == "0")
    repository.commit(["staging/api.yaml": "v: 1"])
    #expect(try await staging.run().isTipLive)
  }

  @Test func aChangeOfScopeLeavesManualWritesToTheDriftSetting() async throws {
    let repository = EnvironmentFixture()
    let main: ScopedSource = try await repository.started("main", only: ["/production/"])
    main.options.drift = .report
    let hotfix = StoreTransaction(puts: [(Array("/production/api/v".utf8), Array("99".utf8))])
    _ = try main.target.commit(hotfix)
    try await main.set(only: ["/"])
    try await main.run()
    #expect(main.target.content == ["/staging/api/v": "0", "/production/api/v": "99"])
  }

  @Test func aSourceThatDelegatesCanBeWidenedAgain() async throws {
    let repository = EnvironmentFixture(settings: "delegate: [/team/]\n")
    let main: ScopedSource = try await repository.started("main", only: ["/production/"])
    let other = EnvironmentFixture(settings: "prefix: /team\n")
    _ = try await other.started("team", only: ["/"], in: main.target)
    try await main.set(only: ["/"])
    try await main.run()
    #expect(main.target.content["/staging/api/v"] == "0")
    #expect(main.target.content["/team/staging/api/v"] == "0")
  }

  @Test(arguments: narrowings, [false, true])
  func removingANarrowedSourceLeavesTheRemovedKeys(entries: [String], isApplied: Bool) async throws
  {
    let repository = EnvironmentFixture(files: [
      "staging/api.yaml": "v: '0'", "production/api.yaml": "v: '0'",
    ])
    let main: ScopedSource = try await repository.started("main", only: ["/"])
    try await main.set(only: entries)
    if isApplied { try await main.run() }
    #expect(
      try await main.onCall.remove("main", keepingKeys: false, by: "ada", reason: "gone") == 1)
    #expect(main.target.content == ["/staging/api/v": "0"])
    #expect(main.target.marks == ["/staging/api/v": "string"])
  }

  @Test func aChangeWaitsDuringASuspension() async throws {
    let repository = EnvironmentFixture()
    let main: ScopedSource = try await repository.started("main", only: ["/"])
    try await main.onCall.setSuspended(true, of: "main", by: "ada", reason: "split")
    try await main.set(only: ["/production/"])
    repository.commit(["staging/api.yaml": "v: 1", "production/api.yaml": "v: 1"])
    try await main.run()
    #expect(try await main.status().pendingScope != nil)
    #expect(main.target.content == ["/staging/api/v": "0", "/production/api/v": "0"])
    try await main.onCall.setSuspended(false, of: "main", by: "ada", reason: "done")
    try await main.run()
    #expect(try await main.status().pendingScope == nil)
    #expect(main.target.content == ["/staging/api/v": "0", "/production/api/v": "1"])
  }

  @Test func aChangeKeepsARollbackThatIsAheadOfTheBranch() async throws {
    let repository = EnvironmentFixture(settings: "rollbacks: always\n")
    let main: ScopedSource = try await repository.started("main", only: ["/"])
    repository.commit(["production/api.yaml": "v: 1"], saying: "Harmful")
    try await main.run()
    repository.commit(["typo.yaml": "v: ["])
    repository.commit(["production/api.yaml": "v: 0"], saying: "Revert \"Harmful\"")
    try #require(await main.run().files?.isAhead == true)
    let before: [String: Int64] = main.target.keyRevisions
    try await main.set(only: ["/production/"])
    #expect(try await main.run().files?.isAhead == true)
    #expect(try await main.status().pendingScope == nil)
    let repair: CommitID = repository.commit(["typo.yaml": nil, "staging/api.yaml": "v: 2"])
    #expect(try await main.run().head == repair)
    #expect(main.target.content == ["/staging/api/v": "0", "/production/api/v": "0"])
    #expect(main.target.keyRevisions == before)
  }

  @Test func aChangeIsRefusedUntilARolloutHasEnded() async throws {
    let repository = EnvironmentFixture(settings: EnvironmentFixture.rollout)
    let main: ScopedSource = try await repository.started("main", only: ["/"])
    let staged: CommitID = repository.commit(["production/api.yaml": "v: 1"])
    try await main.run()
    let error = await #expect(throws: ReconcileError.self) {
      try await main.set(only: ["/production/"])
    }
    #expect(error?.description.contains("a rollout is in progress") == true)
    #expect(try await main.status().pendingScope == nil)
    try await main.onCall.reject(staged, of: "main", by: "ada", reason: "bad")
    try await main.run()
    try await main.set(only: ["/production/"])
    #expect(try await main.run().prefix.inside == "/production/")
    #expect(main.target.content == ["/staging/api/v": "0", "/production/api/v": "0"])
  }

  @Test(arguments: [["/"], ["/staging/api/"], ["/*/api/"], ["/production/", "/shared/"]])
  func aChangeIsRefusedIfThePrefixWouldOverlap(entries: [String]) async throws {
    let repository = EnvironmentFixture()
    let staging: ScopedSource = try await repository.started("staging")
    let production: ScopedSource = try await repository.started("production", in: staging.target)
    let revision: Int64 = staging.target.revision
    let error = await #expect(throws: ReconcileError.self) {
      try await production.set(only: entries)
    }
    #expect(error?.description.contains("of source 'staging'") == true)
    #expect(staging.target.revision == revision)
  }

  @Test func aSourceWithoutCommitsHasNoScopeToChange() async throws {
    let main: ScopedSource = try EnvironmentFixture().source("main", only: ["/"])
    await #expect(throws: ReconcileError.self) { try await main.set(only: ["/production/"]) }
    #expect(main.target.writtenText.isEmpty)
  }

  @Test func aSourceThatIgnoresAccessCreatesNoRole() async throws {
    let repository = EnvironmentFixture(files: ["access.yaml": access(for: "alice")])
    let production: ScopedSource = try repository.source("production", only: ["/production/"])
    production.options.scope?.ignoresAccess = true
    for _ in 0..<2 { #expect(try await production.run().isTipLive) }
    #expect(production.target.state.withLock(\.access).roles.isEmpty)
    // The default is all of access.yaml, even its grants on other sources' keys.
    let other: ScopedSource = try await repository.started("production")
    #expect(other.target.state.withLock(\.access).members["reader"] == ["alice"])
  }

  @Test func ignoringAccessLeavesTheRolesToAnotherSource() async throws {
    let repository = EnvironmentFixture(files: ["access.yaml": access(for: "alice")])
    let main: ScopedSource = try await repository.started("main", only: ["/"])
    var stored: StoredAccess { main.target.state.withLock(\.access) }
    let before: StoredAccess = stored
    try await main.set(only: ["/production/"], ignoresAccess: true)
    try await main.run()
    repository.commit(["access.yaml": access(for: "bob")])
    #expect(try await main.run().isTipLive)
    #expect(stored.roles == before.roles && stored.members["reader"] == ["alice"])
    repository.commit(["access.yaml": access(for: "alice")])
    let staging: ScopedSource = try await repository.started("staging", in: main.target)
    repository.commit(["access.yaml": access(for: "bob")])
    #expect(try await staging.run().isTipLive)
    #expect(stored.members["reader"] == ["bob"])
    _ = try await main.onCall.remove("main", keepingKeys: false, by: "ada", reason: "gone")
    #expect(stored.members["reader"] == ["bob"])
    repository.commit(["access.yaml": nil])
    try await staging.run()
    #expect(stored.roles["reader"] == nil)
  }
}
