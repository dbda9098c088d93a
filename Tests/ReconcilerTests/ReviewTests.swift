import Compiler
import RecordModel
import Records
import Synchronization
import Testing

@testable import Reconciler

/// The reconciler's use of a Git provider's answers. The scenarios `Forges/reviews-*` test how those are found.
struct ReviewTests {
  private final class Provider: ReviewSource {
    struct State {
      var requests: [MergedPullRequest] = []
      var pause: Duration?
      var questions: Int = 0
      var team: Set<Account> = [Account(named: "ada")]
      var now: Int64 = 7200
      var uptime: Duration = .zero
    }

    let state: Mutex<State> = .init(.init())

    func pullRequest(merging commit: CommitID) throws -> MergedPullRequest? {
      try state.withLock { state in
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

  private final class Branch {
    static let owners: String = "onCall: [cy@x]\nowners: {/api/: ['@ada']}\n"

    let provider: Provider = .init()
    let target: ModelTarget = .init()
    private let source: SharedSource = .init()
    private var files: [String: String] = ["api.yaml": "list: [a, b]"]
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

    func merge(_ commits: [CommitID], approvers: [String] = ["ada"], problem: String? = nil) throws
    {
      var request = try MergedPullRequest(
        "#\(provider.state.withLock(\.requests.count) + 1)",
        base: source.facts(of: commits[0]).parents[0], last: commits[commits.count - 1],
        commits: Set(commits))
      request.approvals = approvers.map { PullRequestApproval(by: Account(named: $0)) }
      request.problem = problem
      provider.state.withLock { [request] in $0.requests.append(request) }
    }

    @discardableResult
    func run(after seconds: Int = 61) async throws -> ReconcileReport {
      provider.state.withLock { $0.uptime += .seconds(seconds) }
      var options = ReconcileOptions(name: "default")
      options.isRepeated = true
      return try await reconciler.run(options)
    }

    /// Restores the store, and resumes it with a reconciler that remembers nothing.
    func restore(_ backup: ModelTarget.State) async throws {
      target.state.withLock {
        $0 = backup
        $0.restoredRevision = backup.revision
      }
      let clock: ReconcilerClock = reconciler.clock
      reconciler = SourceReconciler(source: source, target: target, clock: clock)
      reconciler.provider = ReviewProvider(provider, cache: ReviewCache(), clock: clock)
      reconciler.provider?.pauses = (secondLook: .zero, patience: .seconds(240))
      try await run()
      try await SourceOperator(target, clock: clock).setSuspended(
        false, of: "default", by: "ola", reason: "restored")
    }

    func override() async throws {
      var options = ReconcileOptions(name: "default")
      options.reviewOverride = CommitRecord.Override(by: "ola", reason: "checked")
      _ = try await SourceReconciler(source: source, target: target, clock: reconciler.clock).run(
        options)
    }

    func trail() async throws -> ReviewRecord? {
      try await RecordReader(target).headRecord(of: "default")?.reviews?.first
    }
  }

  @Test(arguments: [true, false])
  func anApprovedEditDoesNotCarryAnUnapprovedOne(isOfOwners: Bool) async throws {
    let branch: Branch = try await Branch()
    func edit(_ items: String) throws -> CommitID {
      try isOfOwners
        ? branch.push(settings: "onCall: [cy@x]\nowners: {/api/: [\(items)]}")
        : branch.push("list: [\(items)]")
    }
    let direct: CommitID = try edit("'@eve', '@ada'")
    try branch.merge([edit("'@eve', '@bo'")])
    try await branch.run()
    #expect(try await branch.run().tipFindings?.first?.message.hasSuffix(direct.short) == true)
  }

  @Test(arguments: [true, false])
  func theTeamAtTheMergeCounts(leavesFirst: Bool) async throws {
    let branch: Branch = try await Branch(
      settings:
        "onCall: [cy@x]\nowners: {/: ['@acme/a']}\nfreeze: [{cron: '0 0 * * *', duration: 1h}]")
    branch.provider.state.withLock { $0.now = 86_400 }
    try branch.merge([branch.push("list: [c]")])
    if leavesFirst { branch.provider.state.withLock { $0.team = [] } }
    #expect(try await !branch.run().isTipLive)
    branch.provider.state.withLock { ($0.team, $0.now) = ([], 86_400 + 7200) }
    #expect(try await branch.run().isTipLive == !leavesFirst)
  }

  @Test func aCatchUpPublishesNothingOlderThanAnUnconfirmedCommit() async throws {
    let branch: Branch = try await Branch()
    let backup: ModelTarget.State = branch.target.state.withLock { $0 }
    let restored: [String: String] = branch.target.content
    for value in 1...2 {
      try branch.merge([branch.push("a: \(value)")])
      try await branch.run()
    }
    branch.provider.state.withLock { $0.requests[1].approvals = [] }
    try await branch.restore(backup)
    for _ in 0..<3 {
      #expect(try await branch.run().state.message.contains("--without-review"))
      #expect(branch.target.content == restored)
    }
    try await branch.override()
    #expect(branch.target.content == ["/api/a": "2"])
  }

  @Test func aLateRecordLiftsARefusal() async throws {
    let branch: Branch = try await Branch()
    let commit: CommitID = try branch.push("list: [c]")
    #expect(try await branch.run().waitReason == .review(.records))
    #expect(try await branch.run(after: 58).refused == 0)
    #expect(try await branch.run(after: 2).refused == 1)
    try branch.merge([commit])
    #expect(try await !branch.run(after: 1).isTipLive)
    #expect(try await branch.run(after: 30).isTipLive)
  }

  @Test func aRebaseHasTheConsentsOfAllItsCommits() async throws {
    let branch: Branch = try await Branch(settings: Branch.owners + "prune: {maxDeletes: 0}")
    try branch.merge([branch.push("a: 1", "Replace [allow-prune]"), branch.push("a: 2")])
    let report: ReconcileReport = try await branch.run()
    #expect(report.refused == 0 && report.revisions.count == 1)
    #expect(branch.target.content == ["/api/a": "2"])
  }

  @Test func theRebaseThatAddsAccountsNeedsNoReview() async throws {
    let branch: Branch = try await Branch(settings: "")
    try branch.merge(
      [branch.push(settings: Branch.owners), branch.push("list: [c]")], approvers: [])
    #expect(try await branch.run().isTipLive)
    #expect(try await branch.trail()?.approvers == [])
  }

  @Test func theProviderGetsThePauseThatItAsksFor() async throws {
    let branch: Branch = try await Branch()
    branch.provider.state.withLock { ($0.pause, $0.questions) = (.seconds(600), 0) }
    try branch.push("list: [c]")
    for _ in 0..<5 { #expect(try await branch.run().state.kind == .stale) }
    #expect(branch.provider.state.withLock(\.questions) == 1)
  }

  @Test func theTrailTellsNobodyFromUnknown() async throws {
    let branch: Branch = try await Branch(settings: "")
    try branch.push("list: [c]")
    try await branch.run()
    #expect(try await branch.trail()?.approvers == [])
    // The provider has yet to record this merge.
    try branch.push("list: [d]", "Change (#7)")
    try await branch.run()
    #expect(try await branch.trail() == nil)
    try branch.merge([branch.push("list: [e]")], approvers: [], problem: "an old version")
    try await branch.run()
    let trail: ReviewRecord? = try await branch.trail()
    #expect(trail?.pullRequest == "#1" && trail?.approvers == nil)
  }
}
