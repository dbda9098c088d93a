import OrderedCollections
import RecordModel
import Synchronization
import Testing

@testable import Reconciler

/// Tests that a refused commit is validated again if, and only if, something that matters changes.
struct BacklogCacheTests {
  private static let header: String = "apiVersion: configsync/v1\n"

  @Test func anOutageDoesNotHideTheRevertBehindIt() async throws {
    let fixture = try await Fixture()
    fixture.outside.secret.withLock {
      $0 = .failure(SecretFailure(.unavailable, "the service is down"))
    }
    let secret: String = "password: !from file:password\n"
    try fixture.commit(["a.yaml": "x: 2\n"])
    try fixture.commit(["a.yaml": "x: 2\n", "b.yaml": secret])
    try fixture.commit(["a.yaml": "x: 1\n", "b.yaml": secret])
    let revision: Int64 = fixture.target.revision
    await #expect(throws: ReconcileError.self) { try await fixture.poll() }
    #expect(fixture.target.revision == revision)
  }

  /// A reconciler with a valid first commit, and the state outside it that tests change.
  private final class Fixture: Sendable {
    final class Outside: Sendable {
      let now = Mutex<Int64>(0)
      let secret = Mutex<Result<OpenedSecret, SecretFailure>>(
        .failure(SecretFailure(.inaccessible, "there is no such secret")))
    }

    let source: SharedSource = SharedSource()
    let target: ModelTarget = ModelTarget()
    let outside: Outside = Outside()
    let reconciler: SourceReconciler

    init(_ files: [String: String] = [:]) async throws {
      let clock = ReconcilerClock(
        now: { [outside] in outside.now.withLock { $0 } }, offset: { _, _ in 0 })
      var secrets = SecretAccess { [outside] secrets, _ in
        secrets.map { _ in outside.secret.withLock { $0 } }
      }
      secrets.allowsUnencrypted = true
      reconciler = SourceReconciler(source: source, target: target, clock: clock, secrets: secrets)
      try commit(files.merging(["a.yaml": "x: 1\n"]) { $1 })
      try #require(try await poll().applied == 1)
    }

    @discardableResult
    func commit(_ files: [String: String]) throws -> CommitID {
      source.change { _ = $0.commit(files) }
      return try source.tip()
    }

    func poll(requiringSignatures: Bool = false) async throws -> ReconcileReport {
      var options = ReconcileOptions(requiresSignatures: requiringSignatures)
      options.name = "default"
      options.looksForDrift = false
      return try await reconciler.run(options)
    }

    /// Checks that the tip is refused, and that the next poll gives the same result without reading
    /// a tree.
    func expectCachedRefusal(requiringSignatures: Bool = false) async throws {
      let first: ReconcileReport = try await poll(requiringSignatures: requiringSignatures)
      try #require(first.tipFindings != nil)
      let reads: Int = source.treeReads.withLock { $0 }
      let second: ReconcileReport = try await poll(requiringSignatures: requiringSignatures)
      #expect(second.tipFindings == first.tipFindings)
      #expect(second.refused == first.refused)
      #expect(source.treeReads.withLock { $0 } == reads)
    }
  }

  @Test(arguments: ["a.yaml", "configsync.yaml"])
  func anIdlePollValidatesNothing(broken file: String) async throws {
    let fixture = try await Fixture()
    for number in 0..<5 { try fixture.commit([file: "x: [\(number)\n"]) }
    try await fixture.expectCachedRefusal()
    try fixture.commit(["a.yaml": "x: 2\n"])
    #expect(try await fixture.poll().applied == 1)
    #expect(fixture.target.content == ["/a/x": "2"])
  }

  @Test func trustingASignerAppliesAnEarlierCommit() async throws {
    let fixture = try await Fixture()
    let signed: CommitID = try fixture.commit(["a.yaml": "x: 2\n"])
    try fixture.commit(["a.yaml": "x: [\n"])
    try await fixture.expectCachedRefusal(requiringSignatures: true)
    let signer = Signer(key: "ssh:SHA256:a", addresses: ["a@b"])
    fixture.source.change { $0.commits[signed]?.signature = .trusted(signer) }
    #expect(try await fixture.poll(requiringSignatures: true).head == signed)
  }

  @Test func otherOptionsValidateAgain() async throws {
    let fixture = try await Fixture()
    try fixture.commit(["a.yaml": "x: 2\n"])
    try await fixture.expectCachedRefusal(requiringSignatures: true)
    #expect(try await fixture.poll().applied == 1)
  }

  @Test func aSecretThatAppearsAppliesTheCommit() async throws {
    let fixture = try await Fixture()
    try fixture.commit(["a.yaml": "x: !from vault:secret/database#password\n"])
    try await fixture.expectCachedRefusal()
    let secret = OpenedSecret(Plaintext(Array("word".utf8)), version: "1")
    fixture.outside.secret.withLock { $0 = .success(secret) }
    #expect(try await fixture.poll().applied == 1)
  }

  @Test func deletingAConflictingRoleAppliesTheCommit() async throws {
    let fixture = try await Fixture()
    fixture.target.state.withLock { state in
      for change in [.addUser("eve"), .addRole("pay"), .giveRole("pay", to: "eve")]
        as [AccessChange]
      {
        state.access.apply(change)
      }
    }
    let roles: String = "roles: {pay: [{prefix: /pay/, access: read}]}\nbindings: []\n"
    try fixture.commit(["a.yaml": "x: 2\n", "access.yaml": Self.header + roles])
    try await fixture.expectCachedRefusal()
    fixture.target.state.withLock { $0.access.apply(.deleteRole("pay")) }
    #expect(try await fixture.poll().applied == 1)
  }

  @Test func removingAnOverlappingSourceAppliesTheCommit() async throws {
    let fixture = try await Fixture(["configsync.yaml": Self.header + "prefix: /one/\n"])
    let files: [String: String] = [
      "configsync.yaml": Self.header + "prefix: /two/\n", "a.yaml": "x: 2\n",
    ]
    var other = ScriptedSource(salt: "1")
    _ = other.commit(files)
    _ = try await reconciler(other, fixture.target).run(ReconcileOptions(name: "other"))
    try fixture.commit(files)
    try await fixture.expectCachedRefusal()
    fixture.target.remove(ReservedKeys.head(of: "other"))
    #expect(try await fixture.poll().applied == 1)
  }

  @Test func rejectionsAndFreezesAreNotCached() async throws {
    let freeze: String = "freeze:\n  - {cron: '0 12 * * *', duration: 1h, timezone: UTC}\n"
    let fixture = try await Fixture(["configsync.yaml": Self.header + freeze])
    let broken: CommitID = try fixture.commit(["a.yaml": "x: [\n"])
    try await fixture.expectCachedRefusal()
    _ = try await SourceOperator(fixture.target, clock: fixedClock())
      .reject(broken, of: "default", by: "Ada", reason: "wrong")
    #expect(try await fixture.poll().tipFindings?.map(\.code) == [.commitRejected])
    fixture.outside.now.withLock { $0 = 12 * 3600 }
    #expect(try await fixture.poll().freeze != nil)
  }

  @Test func theCacheKeepsItsByteLimit() throws {
    let cache = BacklogCache(byteLimit: 2000)
    let diagnostic = Diagnostic(
      .configInvalid, at: SourceSpan(file: "a.yaml"), String(repeating: "x", count: 1000))
    let commits: [CommitID] = try ["1", "2"].map {
      try #require(CommitID(String(repeating: $0, count: 40)))
    }
    let keys: [BacklogCache.Key] = commits.map { BacklogCache.Key(commit: $0, base: nil) }
    for key in keys { cache.insert(.invalid([diagnostic], keys: nil), for: key, given: []) }
    #expect(keys.map { cache[$0] != nil } == [true, false])
  }
}
