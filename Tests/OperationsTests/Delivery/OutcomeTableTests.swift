import Checkout
import Compiler
import GitSource
import Reconciler
import RecordModel
import Records
import TestSupport
import Testing

@testable import Operations

/// Every outcome of a commit, against every command that acts on one.
@Suite(.onSeparateThreads) struct OutcomeTableTests {
  enum Row: CaseIterable, Sendable {
    case unseen, waiting, queued, staged, live, refused, rolloutFailed, skipped, rolledBack,
      removed, stopped, unknown

    /// A new outcome doesn't compile without a row.
    init(_ outcome: SourceOutcome) {
      self =
        switch outcome {
        case .unseen: .unseen
        case .waiting: .waiting
        case .queued: .queued
        case .staged: .staged
        case .live: .live
        case .refused: .refused
        case .rolloutFailed: .rolloutFailed
        case .skipped: .skipped
        case .rolledBack: .rolledBack
        case .removed: .removed
        case .stopped: .stopped
        case .unknown: .unknown
        }
    }

    var expected: Answers {
      switch self {
      case .unseen:
        Answers(wait: nil, lastLine: "not live yet", verdict: .unknown, hasRevision: false)
      case .waiting, .queued, .staged:
        Answers(wait: nil, lastLine: "not live yet", verdict: .notYet, hasRevision: false)
      case .live:
        Answers(wait: 0, lastLine: "applied as revision", verdict: .live, hasRevision: true)
      case .refused, .rolloutFailed:
        Answers(
          wait: 1, lastLine: "not live:", verdict: .harmful, hasRevision: false, showsRefusal: true)
      case .skipped, .removed:
        Answers(wait: 1, lastLine: "not live:", verdict: .notYet, hasRevision: true)
      case .rolledBack:
        Answers(wait: 1, lastLine: "not live:", verdict: .harmful, hasRevision: true)
      case .stopped: Answers(wait: 1, lastLine: "not live:", verdict: .unknown, hasRevision: true)
      case .unknown:
        Answers(wait: 2, lastLine: "not confirmed", verdict: .unknown, hasRevision: true)
      }
    }
  }

  enum Verdict: Sendable { case harmful, live, notYet, unknown }

  struct Answers: Sendable {
    /// The exit code of `wait`, `rollout approve --skip` and `--wait`; nil while they continue.
    let wait: Int?
    /// The start of the last line of `set --wait` and `rollback --wait`.
    let lastLine: String
    /// For `promote`, `set --from` and the console.
    let verdict: Verdict
    /// For `get --at`, `diff`, `rollback --to` and `show`.
    let hasRevision: Bool
    var showsRefusal: Bool = false
  }

  private static let key: ConfigPath = .init(key: "/staging/db/a")
  private static let rollout: String =
    "rollout: {folders: [/staging/db/, /staging/api/], withoutConsumers: hold, steps: [{percent: 50, bake: 1h}]}"

  @Test(arguments: Row.allCases) func eachCommandActsAsTheTableSays(row: Row) async throws {
    let (deployment, commit) = try await play(row)
    let records = deployment.production.records
    try #require(Row(try await records.outcome(of: commit.text, in: "whole")) == row)
    let expected = row.expected

    let wait = CommitWait(
      for: commit.text, in: deployment.group(), clone: nil, until: .now,
      progress: WaitProgress { _ in })
    let result = try await wait.run()
    #expect(
      try await exitCode { try result.confirmedRevision(of: commit.text) != nil } == expected.wait)

    let report = try #require(result.scope.asked.first)
    #expect(report.summary(ofChange: commit, followedWith: "wait").hasPrefix(expected.lastLine))

    let clone = try GitRepository(deployment.git.path)
    let writers = [ValueWriter(commit: commit, keys: [Self.key])]
    let answers = try await deployment.production.read {
      try await CopyVerdict.all(on: writers, in: $0, clone: clone)
    }
    #expect(Self.kind(of: CopyVerdict.worst(of: answers, on: writers).verdict) == expected.verdict)
    // Another cluster's instances may have rejected it.
    #expect(CopyVerdict.worst(of: answers, on: writers, isComplete: false).verdict != .live)

    let resolver = HistoryResolver(records: records, source: "whole", meaning: .state)
    #expect(try await (resolver.revision(ofCommit: commit.text) != nil) == expected.hasRevision)
    #expect(
      try await (records.standingRefusal(of: commit.text, in: nil) != nil) == expected.showsRefusal)
  }

  @Test(arguments: [(Row.live, 0), (.staged, 1), (.unseen, 2), (.rolledBack, 1)], [false, true])
  func onlyALiveValueIsPushed(situation: (row: Row, exitCode: Int), isPromotion: Bool) async throws
  {
    let (deployment, commit) = try await play(situation.row)
    var delivery = deployment.delivery(of: .change)
    delivery.waiting = .none
    var request = KeyRequest(assignments: [
      .init(key: "/production/db/a", value: .copy(from: Self.key.text))
    ])
    if isPromotion {
      request.promotion = try await delivery.promotion(
        of: commit.text, from: nil, to: "production", cache: CompileCache())
    }
    let code = try await exitCode {
      try await EditDelivery(request, message: EditMessage(), through: delivery).plan().newCommit
        != nil
    }
    #expect(code == situation.exitCode)
  }

  @Test(arguments: [false, true]) func aSquashStandsForItsBranch(isRejected: Bool) async throws {
    let deployment = try await Deployment(.oneSource)
    let git = deployment.git
    try git.run("switch", "-qc", "topic")
    try git.commit(["staging/db.yaml": "a: new\nb: old\nc: old\nd: old\ne: old\n"], "Topic")
    try git.run("switch", "-q", "main")
    let squash = try deployment.push(["staging/db"], "new")
    if isRejected { try await reject(squash, in: deployment) }
    try await deployment.poll()
    var request = KeyRequest(assignments: [])
    request.promotion = try await deployment.delivery(of: .change).promotion(
      of: "topic", from: nil, to: "production", cache: CompileCache())
    #expect(
      try await exitCode { try await deployment.edit(request).isLive } == (isRejected ? 1 : 0))
    #expect(deployment.value(of: "/production/db/a") == (isRejected ? "old" : "new"))
  }

  private static func kind(of verdict: SourceVerdict) -> Verdict {
    switch verdict {
    case .harmful: .harmful
    case .live: .live
    case .notYet: .notYet
    case .unknown: .unknown
    }
  }

  private func reject(_ commit: CommitID, in deployment: Deployment) async throws {
    try await SourceOperator(deployment.production.store, clock: .system).reject(
      commit, of: "whole", by: "ola", reason: "harmful")
  }

  /// Returns a commit that changes staging, and has the row's outcome.
  private func play(_ row: Row) async throws -> (Deployment, CommitID) {
    let isStaged = [.queued, .staged, .rolloutFailed].contains(row)
    let deployment = try await Deployment(.oneSource, settings: isStaged ? Self.rollout : "")
    let store = deployment.production.store
    let base = try #require(await deployment.production.records.head(of: "whole")).revision
    if row == .waiting { try await deployment.suspendProduction() }
    if row == .queued {
      try deployment.git.commit(["staging/api.yaml": "a: earlier\n"], "Earlier")
      try deployment.git.run("push", "-q")
      try await deployment.poll()
    }
    let commit = try deployment.push(["staging/db"], "new")
    if row == .refused { try await reject(commit, in: deployment) }
    if row == .skipped || row == .unknown { try deployment.push(["staging/db"], "later") }
    if row != .unseen { try await deployment.poll() }
    switch row {
    case .unseen, .waiting, .queued, .staged, .live, .refused, .skipped: break
    case .rolloutFailed:
      try await store.failRollout(of: "whole")
      try await deployment.poll()
    case .rolledBack: try await deployment.rollBackInEmergency(commit)
    case .removed:
      try await deployment.ship(["production/db"], "later")
      try await rewriteHead(of: deployment) { $0.discardsAfter = base }
    case .stopped:
      try await deployment.ship(["production/db"], "later")
      var edits = StoreTransaction(fences: [], puts: [], deletes: [])
      edits.puts = [
        (
          Array(ReservedKeys.state(of: "whole").utf8),
          try ReservedKeys.encode(StateRecord(.stopped, "rewritten", since: ""))
        )
      ]
      try #require(store.commit(edits) != .fenced)
    case .unknown: try await rewriteHead(of: deployment) { $0.includes?[0].skipped = nil }
    }
    return (deployment, commit)
  }

  /// Writes the live commit's record as a force push or an earlier release would have.
  private func rewriteHead(of deployment: Deployment, edit: (inout CommitRecord) -> Void)
    async throws
  {
    var record = try #require(await deployment.production.records.headRecord(of: "whole"))
    edit(&record)
    let id = record.facts.commit.text
    let puts: [(key: [UInt8], value: [UInt8])] = [
      (Array(ReservedKeys.head(of: "whole").utf8), Array(id.utf8)),
      (Array((ReservedKeys.commits(of: "whole") + id).utf8), try ReservedKeys.encode(record)),
    ]
    try #require(
      deployment.production.store.commit(StoreTransaction(fences: [], puts: puts, deletes: []))
        != .fenced)
  }
}
