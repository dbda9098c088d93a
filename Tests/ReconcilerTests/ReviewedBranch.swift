import Compiler
import OrderedCollections
import RecordModel
import Records
import Synchronization

@testable import Reconciler

/// A Git provider that answers from memory.
final class ModelProvider: ReviewSource {
  struct State {
    var requests: [MergedPullRequest] = []
    var pause: Duration?
    var questions: Int = 0
    /// The answer about this commit waits for `release`.
    var delayed: CommitID?
    var team: Set<Account> = [Account(named: "ada")]
    var now: Int64 = 7200
    var uptime: Duration = .zero
  }

  let state: Mutex<State> = .init(.init())
  let reachedDelay: Doorbell = .init()
  let release: Doorbell = .init()

  func pullRequest(merging commit: CommitID) async throws -> MergedPullRequest? {
    if state.withLock(\.delayed) == commit {
      reachedDelay.ring(.answers)
      _ = await release.wait(atMost: .seconds(240), on: ContinuousClock())
    }
    return try state.withLock { state in
      state.questions += 1
      if state.pause != nil { throw ReconcileError.uncompiled("rate limit") }
      return state.requests.first { $0.commits.contains(commit) }
    }
  }
  func membership(of account: Account) -> Membership {
    .members(account.team == nil ? [account] : state.withLock(\.team))
  }
  func discardAnswers() {}
  func pause(after error: any Error) -> Duration? { state.withLock(\.pause) }
}

/// A branch whose keys an account owns, with its provider and its reconciler.
final class ReviewedBranch {
  static let owners: String = "onCall: [cy@x]\nowners: {/api/: ['@ada']}\n"

  let provider: ModelProvider = .init()
  let target: ModelTarget = .init()
  let source: SharedSource = .init()
  var files: [String: String] = ["api.yaml": "list: [a, b]"]
  private var reconciler: SourceReconciler

  init(settings: String = owners) async throws {
    let clock = ReconcilerClock(
      now: { [provider] in provider.state.withLock(\.now) }, offset: { _, _ in 0 },
      uptime: { [provider] in provider.state.withLock(\.uptime) })
    reconciler = SourceReconciler(source: source, target: target, clock: clock)
    reconciler.provider = ReviewProvider(provider, cache: ReviewCache(), clock: clock)
    reconciler.provider?.pauses = (secondLook: .zero, patience: .seconds(240))
    try push(settings: settings)
    try await run()
  }

  @discardableResult
  func push(_ api: String? = nil, settings: String? = nil, _ subject: String = "Change") throws
    -> CommitID
  {
    files["api.yaml"] = api ?? files["api.yaml"]
    if let settings { files["configsync.yaml"] = "apiVersion: configsync/v1\n" + settings }
    source.change { _ = $0.commit(files, subject) }
    return try source.tip()
  }

  func merge(_ commits: [CommitID], approvers: [String] = ["ada"], problem: String? = nil) throws {
    var request = try MergedPullRequest(
      "#\(provider.state.withLock(\.requests.count) + 1)",
      base: source.facts(of: commits[0]).parents[0], last: commits[commits.count - 1],
      commits: Set(commits))
    request.approvals = approvers.map { PullRequestApproval(by: Account(named: $0)) }
    request.problem = problem
    provider.state.withLock { [request] in $0.requests.append(request) }
  }

  /// Pushes the revert of a commit by the on-call engineer.
  func revert(_ commit: CommitID, to api: String) {
    files["api.yaml"] = api
    source.change { branch in
      let id = branch.commit(files, "Revert", by: "cy@x")
      branch.commits[id]?.body = "This reverts commit \(commit)."
    }
  }

  /// Runs the reconciler once, and leaves its question open.
  @discardableResult
  func runOnce(after seconds: Int = 0) async throws -> ReconcileReport {
    provider.state.withLock { $0.uptime += .seconds(seconds) }
    var options = ReconcileOptions(name: "default")
    options.isRepeated = true
    return try await reconciler.run(options)
  }

  /// Runs the reconciler again after each question, as its loop does.
  @discardableResult
  func run(after seconds: Int = 61) async throws -> ReconcileReport {
    await reconciler.provider?.inquiry.task?.value
    provider.state.withLock { $0.uptime += .seconds(seconds) }
    var revisions = [Int64]()
    while true {
      let earlier = reconciler.provider?.inquiry.task
      var report = try await runOnce()
      revisions += report.revisions
      report.revisions = revisions
      guard let task = reconciler.provider?.inquiry.task, task != earlier else { return report }
      await task.value
    }
  }

  /// Replaces the store's content and the reconciler, which then remembers nothing.
  func restart(with content: ModelTarget.State) {
    target.state.withLock { $0 = content }
    let clock = reconciler.clock
    reconciler = SourceReconciler(source: source, target: target, clock: clock)
    reconciler.provider = ReviewProvider(provider, cache: ReviewCache(), clock: clock)
    reconciler.provider?.pauses = (secondLook: .zero, patience: .seconds(240))
  }

  func restore(_ backup: ModelTarget.State) async throws {
    var content = backup
    content.restoredRevision = backup.revision
    restart(with: content)
    try await run()
    try await resume()
  }

  func resume(withoutReview commit: CommitID? = nil) async throws {
    try await SourceOperator(target, clock: reconciler.clock).setSuspended(
      false, of: "default", by: "ola", reason: "checked", withoutReview: commit)
  }

  func override() async throws {
    var options = ReconcileOptions(name: "default")
    options.reviewOverride = CommitRecord.Override(by: "ola", reason: "checked")
    _ = try await SourceReconciler(source: source, target: target, clock: reconciler.clock).run(
      options)
  }

  func head() async throws -> CommitRecord? {
    try await RecordReader(target).headRecord(of: "default")
  }

  func trail() async throws -> ReviewRecord? {
    try await head()?.reviews?.first
  }
}
