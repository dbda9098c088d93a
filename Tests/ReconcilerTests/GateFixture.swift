import Compiler
import RecordModel
import Records
import Synchronization
import Testing

@testable import Reconciler

/// A source with staged rollouts, whose monitor and operator are played by the test.
final class GateFixture {
  static let settings: String = """
    apiVersion: configsync/v1
    rollout:
      folders: ["/production/*/"]
      steps: [{percent: 50, bake: 1m}]

    """

  /// The wall clock, in seconds.
  final class Time: Sendable {
    let seconds: Mutex<Int64> = Mutex(1_000_000)
  }

  let source: SharedSource = SharedSource()
  let target: ModelTarget = ModelTarget()
  let time: Time = Time()
  var options: ReconcileOptions = ReconcileOptions()
  var rollout: RolloutOptions = RolloutOptions()
  var files: [String: String] = [
    "configsync.yaml": GateFixture.settings, "production/api.yaml": "v: 0",
    "production/web.yaml": "v: 0", "production/db.yaml": "v: 0", "dev/api.yaml": "v: 0",
  ]
  private(set) var first: CommitID?
  /// The diagnostic codes of the commits that the last run refused.
  private(set) var refused: [CommitID: [DiagnosticCode]] = [:]
  /// The codes of their errors.
  private(set) var errors: [CommitID: [DiagnosticCode]] = [:]
  /// The codes of the warnings that the last run has reported with applied commits.
  private(set) var warnings: [DiagnosticCode] = []
  private var running: SourceReconciler?
  private var only: KeyFilter = .all

  var clock: ReconcilerClock {
    ReconcilerClock(now: { [time] in time.seconds.withLock { $0 } }, offset: { _, _ in 0 })
  }
  var onCall: SourceOperator { SourceOperator(target, clock: clock) }

  var reconciler: SourceReconciler {
    var reconciler: SourceReconciler =
      running
      ?? SourceReconciler(
        source: source, target: target, clock: clock, cache: CompileCache().publishing(only: only))
    reconciler.rollout = rollout
    running = reconciler
    return reconciler
  }

  /// Applies a first commit.
  init(_ changes: [String: String] = [:]) async throws {
    options.isRepeated = true
    first = commit(files: changes)
    try await run()
  }

  /// Applies a first commit with only these files.
  init(files: [String: String], only: KeyFilter) async throws {
    self.files = [:]
    self.only = only
    options.isRepeated = true
    options.scope = SourceScope(only: only)
    first = commit(files: files)
    try await run()
  }

  /// Forgets everything that the reconciler has in memory.
  func restart() { running = nil }

  @discardableResult
  func commit(files changes: [String: String], by author: String = "a@b") -> CommitID {
    files.merge(changes) { $1 }
    var id: CommitID?
    source.change { id = $0.commit(files, by: author) }
    return id!
  }

  /// Commits a value of `v` for each of some services in production.
  @discardableResult
  func commit(_ values: [String: Int], by author: String = "a@b") -> CommitID {
    let changes: [(String, String)] = values.map { ("production/\($0).yaml", "v: \($1)") }
    return commit(files: Dictionary(uniqueKeysWithValues: changes), by: author)
  }

  @discardableResult
  func run() async throws -> ReconcileReport {
    refused = [:]
    errors = [:]
    warnings = []
    return try await reconciler.run(
      options,
      finished: { [self] facts, result in
        switch result {
        case .refused(let diagnostics, _):
          refused[facts.commit] = diagnostics.map(\.code)
          errors[facts.commit] = diagnostics.filter { $0.severity == .error }.map(\.code)
        case .applied(_, let plan): warnings += plan.warnings.map(\.code)
        }
      })
  }

  /// Passes the rollout, and runs the reconciler.
  func pass() async throws {
    try await markPassed()
    try await run()
  }

  func markPassed() async throws {
    let stored: StoredRollout = try #require(await StoredRollout.read(of: "default", from: target))
    var record: RolloutRecord = stored.record
    record.phase = .passed
    #expect(try target.commit(stored.replacing(with: record)) != .fenced)
  }

  /// Fails a commit of the rollout, and runs the reconciler.
  func fail(_ commit: CommitID) async throws {
    let stored: StoredRollout = try #require(await StoredRollout.read(of: "default", from: target))
    let failure: RolloutRecord.Failure = RolloutRecord.Failure(commit: commit, signal: .rejected)
    #expect(try target.commit(stored.failing(failure, reason: "bad", time: "t")) != .fenced)
    try await run()
  }

  /// Writes a decision, runs the reconciler, and returns the decision with its answer.
  func decide(_ action: RolloutDecision.Action, _ commit: CommitID, withEarlier: Bool? = nil)
    async throws -> RolloutDecision
  {
    var decision: RolloutDecision = RolloutDecision(
      action, commit: commit, by: "ada", reason: "urgent", time: "t")
    decision.withEarlier = withEarlier
    let key: String = ReservedKeys.decision(of: "default")
    target.put(key, String(decoding: try ReservedKeys.encode(decision), as: UTF8.self))
    try await run()
    return try #require(stored(key))
  }

  /// Registers a canary that follows some prefixes.
  func addConsumer(_ name: String, of prefixes: String...) throws {
    let lease: Int64 = target.revision
    for prefix in prefixes {
      var record: ConsumerRecord = ConsumerRecord(instance: name, prefix: prefix)
      record.firstPrefix = prefix == prefixes[0] ? nil : prefixes[0]
      record.canary = CanaryProfile(name: name, draw: .max, labels: [:], leaseSeconds: 30)
      let key: String = ReservedKeys.consumer(of: prefix, lease: lease)
      target.put(key, String(decoding: try ReservedKeys.encode(record), as: UTF8.self))
      target.state.withLock { $0.items[Array(key.utf8)]?.lease = lease }
    }
  }

  func stored<Record: Decodable>(_ key: String) -> Record? {
    (try? target.item(Array(key.utf8))).flatMap { try? ReservedKeys.decode(from: $0.value) }
  }

  var record: RolloutRecord? { stored(ReservedKeys.rollout(of: "default")) }
  var batch: [CommitID] { record?.phase == .failed ? [] : record?.commits.map(\.commit) ?? [] }
  var head: CommitID? { target.head().flatMap { CommitID($0) } }

  /// The live values of api, web and db.
  var live: String {
    ["api", "web", "db"].map { target.content["/production/\($0)/v"] ?? "-" }.joined(separator: " ")
  }

  /// The stored values of the candidate, by live key.
  var candidate: [String: String] {
    let items: [StoredItem] = (try? target.items(under: Array(CandidateKeys.prefix.utf8))) ?? []
    return items.reduce(into: [:]) { values, item in
      let key: String = String(
        decoding: item.key.dropFirst(CandidateKeys.prefix.count), as: UTF8.self)
      values[key] = String(decoding: item.value, as: UTF8.self)
    }
  }

  func applied(_ commit: CommitID) -> CommitRecord? {
    stored(ReservedKeys.commits(of: "default") + commit.text)
  }

  func rejection(of commit: CommitID) -> RejectionRecord? {
    stored(ReservedKeys.rejections(of: "default") + commit.text)
  }

  func refusal(of commit: CommitID) -> RefusalRecord? {
    stored(ReservedKeys.refusals(of: "default") + commit.text)
  }
}
