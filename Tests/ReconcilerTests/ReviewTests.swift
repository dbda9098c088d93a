import Compiler
import RecordModel
import Synchronization
import Testing

@testable import Reconciler

/// The reconciler's use of a Git provider's answers. The scenarios `Forges/reviews-*` test how those are found.
struct ReviewTests {
  private typealias Branch = ReviewedBranch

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
      let report = try await branch.run()
      #expect(report.state.message.contains("--without-review") && report.refused == 0)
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
