import Compiler
import Foundation
import GitSource
import Operations
import RecordModel
import Records
import TestSupport
import Testing

@testable import Checkout
@testable import Daemon
@testable import Reconciler

/// A small repository with its reconciler, and every way of asking what a change would do.
final class Workshop {
  static let name: String = "default"
  static let staged: String = "rollout: {folders: [/pay/], steps: [{percent: 1, bake: 1h}]}"

  /// Opens every secret, unless its name has the word "missing".
  private static let secrets = SecretAccess { all, _ in
    all.map {
      $0.written.contains("missing")
        ? .failure(SecretFailure(.inaccessible, "no such secret"))
        : .success(OpenedSecret(Plaintext("opened".utf8)))
    }
  }

  let git: GitFixture
  let store = VersionedStore()
  let clock = ReconcilerClock(now: { 2_000_000_000 }, offset: { _, _ in 0 })
  /// True during the window "0 4 * * *".
  var isFrozen: Bool = false
  /// The reconciler's `secrets.repository`.
  var secretRepository: String?
  private let scratch: TemporaryFolder
  private let scope: SourceScope
  private let cache: CompileCache

  var records: RecordReader { RecordReader(store) }

  /// Commits the files db, pay, web and other, each with the keys a to d.
  init(settings: String = "", only: [String] = []) throws {
    git = try GitFixture()
    scratch = try TemporaryFolder()
    scope = only.isEmpty ? .whole : SourceScope(only: try KeyFilter(only))
    cache = CompileCache().publishing(only: scope.only)
    try git.write(["configsync.yaml": "apiVersion: configsync/v1\nroot: config\n\(settings)\n"])
    for file in ["db", "pay", "web", "other"] {
      try git.write(["config/\(file).yaml": "a: old\nb: old\nc: old\nd: old\n"])
    }
    try commit("First")
  }

  func repository() throws -> GitRepository { try GitRepository(git.path) }

  func source() async throws -> StoredSource {
    try await StoredSource(
      status: #require(records.status(of: Self.name)), records: records, store: store)
  }

  /// Replaces the line of a key such as `db/a`.
  func write(_ key: String, _ value: String) throws {
    let names: [Substring] = key.split(separator: "/")
    let path: String = "config/\(names[0]).yaml"
    let lines: [Substring] = try String(contentsOfFile: "\(git.path)/\(path)", encoding: .utf8)
      .split(separator: "\n")
    try git.write([
      path: lines.map { $0.hasPrefix(names[1] + ":") ? "\(names[1]): \(value)\n" : $0 + "\n" }
        .joined()
    ])
  }

  @discardableResult
  func commit(_ message: String, by author: String = "ann") throws -> CommitID {
    try git.run("add", "-A")
    try git.run(
      "commit", "-q", "--allow-empty", "-m", message, "--author",
      "\(author) <\(author)@example.com>")
    return try repository().resolve()
  }

  /// Commits one value, and runs the reconciler.
  @discardableResult
  func ship(_ key: String, _ value: String, by author: String = "ann") async throws -> CommitID {
    try write(key, value)
    let id: CommitID = try commit("Change \(key)", by: author)
    try await reconcile()
    return id
  }

  // MARK: - The reconciler

  @discardableResult
  func reconcile() async throws -> ReconcileReport {
    var options = ReconcileOptions(name: Self.name)
    options.scope = scope
    options.isRepeated = true
    let now: Int64 = clock.now() + (isFrozen ? 3600 : 0)
    var secrets: SecretAccess = Self.secrets
    secrets.repository = secretRepository
    return try await SourceReconciler(
      source: GitConfigSource(repository(), branch: "main"), target: store,
      clock: ReconcilerClock(now: { now }, offset: { _, _ in 0 }), cache: cache,
      secrets: secrets
    ).run(options)
  }

  /// Runs the reconciler until no rollout is left to pass.
  @discardableResult
  func passRollouts() async throws -> ReconcileReport {
    while true {
      let report: ReconcileReport = try await reconcile()
      guard let stored = try await StoredRollout.read(of: Self.name, from: store),
        stored.record.phase != .failed
      else { return report }
      var passed: RolloutRecord = stored.record
      passed.phase = .passed
      try #require(store.commit(stored.replacing(with: passed)) != .fenced)
    }
  }

  /// Fails the running rollout, if there is one.
  func failRollout() async throws {
    if try await store.failRollout(of: Self.name) { try await reconcile() }
  }

  /// Commits one value, which an operator rejects before the reconciler sees it.
  @discardableResult
  func shipRejected(_ key: String, _ value: String, by author: String = "ann") async throws
    -> CommitID
  {
    try write(key, value)
    let id: CommitID = try commit("Doubtful", by: author)
    try await SourceOperator(store, clock: clock).reject(id, of: Self.name, by: "ola", reason: "no")
    try await reconcile()
    return id
  }

  // MARK: - Predictors

  /// Returns the reconciler's status for the branch `topic`.
  func status(titled title: String? = nil, onGitHub: Bool = false, keyIDs: Set<UInt64>? = nil)
    async throws -> String
  {
    let clone = try BranchClone(of: git.path, with: nil, in: scratch.path + "/clone")
    let tip: CommitID = try await clone.fetch(following: "main").tip
    let status: CommitStatus = try await MergeCheck(
      clone: clone, context: "c", signers: TrustedSigners(), requiresSignatures: false,
      cache: cache,
      isGitHub: onGitHub, clock: clock
    ).result(
      of: clone.repository.resolve("topic"), titled: title, into: tip, given: source().facts()
    ) { keyIDs }.status
    return "\(status.state): \(status.description)"
  }

  /// Does what `validate --rev topic --base main` does.
  func validate() async throws -> JudgedTree {
    try await JudgedTree(of: "topic", in: repository(), since: "main", cache)
  }

  /// Does what `plan` does on the branch `topic`, with or without a cluster.
  func plan(given facts: SourceFacts?) async throws -> (plan: ReconcilePlan, merge: PredictedMerge)
  {
    let merge = try await PredictedMerge(
      of: "topic", into: "main", in: repository(), trusting: TrustedSigners(), given: facts,
      cache: cache)
    var options = ReconcileOptions(name: Self.name)
    options.scope = scope
    let reconciler = SourceReconciler(
      source: merge.source, target: VersionedStore(), clock: clock, cache: cache,
      secrets: Self.secrets)
    return (try await merge.plan(by: reconciler, options, following: merge.verdict()), merge)
  }

  /// Writes the commit of `set` without pushing it.
  func preview(setting key: String, to value: String) async throws -> (
    edit: KeyEdit, commit: CommitID, forecast: ChangeForecast
  ) {
    let repository: GitRepository = try repository()
    let tip: CommitID = try repository.resolve("main")
    let edit = try KeyEdit(
      KeyRequest(assignments: [.init(key: key, value: .text(value))]), in: repository.tree(of: tip),
      cache: cache.unfiltered)
    let commit: CommitID = try repository.commit(
      .tree(repository.writeTree(edit.tree, onto: tip)), onto: tip, by: "ann",
      email: "ann@example.com",
      message: "Set\n")
    let forecast: ChangeForecast? = try await ChangeForecast(
      of: commit, changing: edit.changedFields, for: source(), in: repository, clock: clock,
      cache: cache)
    return (edit, commit, try #require(forecast))
  }

  func liveCheck(of edit: KeyEdit, at revision: Int64? = nil) async throws -> LiveCheck.Result {
    try await LiveCheck(of: edit, for: source().status).run(at: revision) {
      store.items(under: $0, at: $1)
    }
  }

  /// Plans a rollback by ola.
  func rollback(_ goal: RollbackRequest.Goal) async throws -> RollbackPlanner.Decision {
    try await rollback(RollbackRequest(goal))
  }

  func rollback(_ request: RollbackRequest) async throws -> RollbackPlanner.Decision {
    let repository: GitRepository = try repository()
    let tip: CommitID = try repository.resolve("main")
    return try await RollbackPlanner(
      for: request, of: source(), in: repository, clock: clock
    )
    .decide(onto: tip) {
      try repository.commit(.tree($0), onto: tip, by: "ola", email: "ola@example.com", message: $1)
    }
  }
}
