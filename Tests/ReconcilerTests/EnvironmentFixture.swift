import RecordModel
import Records
import Synchronization
import Testing

@testable import Reconciler

/// A repository with two environments, which has one commit at first.
final class EnvironmentFixture {
  static let header: String = "apiVersion: configsync/v1\n"
  static let rollout: String = """
    rollout:
      folders: [/staging/, /production/]
      steps: [{percent: 50, bake: 1m}]

    """

  private let branch = SharedSource()
  private var files: [String: String] = [
    "staging/api.yaml": "v: 0", "production/api.yaml": "v: 0",
  ]

  init(settings: String = "", files added: [String: String] = [:]) {
    files.merge(added) { $1 }
    commit(["configsync.yaml": Self.header + settings])
  }

  /// Commits changes of files; nil deletes one.
  @discardableResult
  func commit(_ changes: [String: String?], by author: String = "a@b", saying subject: String = "s")
    -> CommitID
  {
    for (path, text) in changes { files[path] = text }
    var id: CommitID?
    branch.change { id = $0.commit(files, subject, by: author) }
    return id!
  }

  /// Returns a source that has not run yet.
  func source(_ name: String, only entries: [String], in target: ModelTarget = ModelTarget()) throws
    -> ScopedSource
  {
    ScopedSource(named: name, of: branch, in: target, only: try KeyFilter(entries))
  }

  /// Returns a source after its first run. By default, it publishes the folder of its name.
  func started(
    _ name: String, only entries: [String]? = nil, in target: ModelTarget = ModelTarget()
  )
    async throws -> ScopedSource
  {
    let source: ScopedSource = try source(name, only: entries ?? ["/\(name)/"], in: target)
    try #require(await source.run().isTipLive)
    return source
  }
}

/// A daemon's source, and its operator.
final class ScopedSource {
  /// It is 04:33 UTC.
  private static let clock: ReconcilerClock = fixedClock(at: 2_000_003_600)

  let name: String
  let target: ModelTarget
  let reconciler: SourceReconciler
  var options: ReconcileOptions

  var onCall: SourceOperator { SourceOperator(target, clock: Self.clock) }

  init(named name: String, of branch: SharedSource, in target: ModelTarget, only: KeyFilter) {
    self.name = name
    self.target = target
    reconciler = SourceReconciler(source: branch, target: target, clock: Self.clock)
    options = ReconcileOptions(name: name)
    options.isRepeated = true
    options.scope = SourceScope(only: only)
  }

  @discardableResult
  func run() async throws -> ReconcileReport { try await reconciler.run(options) }

  /// Runs the reconciler, and returns the codes of the errors that refuse the latest commit.
  func refusal() async throws -> [DiagnosticCode] {
    (try await run().tipFindings ?? []).filter { $0.severity == .error }.map(\.code)
  }

  /// Runs `source set`, and gives the reconciler the same settings.
  func set(only entries: [String], ignoresAccess: Bool? = nil) async throws {
    options.scope = try await onCall.setScope(
      of: name, only: KeyFilter(entries), ignoresAccess: ignoresAccess, by: "ada", reason: "split"
    ).scope
  }

  func status() async throws -> SourceStatus {
    let all: [SourceStatus] = try await RecordReader(target).statuses()
    return try #require(all.first { $0.name == name })
  }

  func problems() async throws -> [HealthProblem.Cause] {
    try await status().problems(now: 0).map(\.cause)
  }

  /// Returns the commit that `blame` shows for a key.
  func author(of key: String) async throws -> CommitID? {
    let item: StoredItem = try #require(try target.item(Array(key.utf8)))
    let records = RecordReader(target)
    return try await records.origins(
      of: [KeyVersion(key: item.key, revision: item.modRevision)],
      among: records.entries(at: [item.modRevision])
    ).first?.contribution?.facts.commit
  }
}

extension ModelTarget {
  /// The revision of each key and type mark, which shows whether it was written again.
  var keyRevisions: [String: Int64] {
    state.withLock { state in
      state.items.values.reduce(into: [:]) { revisions, item in
        let key = String(decoding: item.key, as: UTF8.self)
        if !key.hasPrefix(ReservedKeys.prefix) { revisions[key] = item.modRevision }
      }
    }
  }

  /// The keys and values of all transactions so far, including records and candidates.
  var writtenText: String {
    state.withLock(\.transactions).flatMap(\.puts).map {
      String(decoding: $0.key + [0x0a] + $0.value, as: UTF8.self)
    }.joined(separator: "\n")
  }
}
