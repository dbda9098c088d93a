import OrderedCollections
import RecordModel
import Synchronization
import Testing

@testable import Reconciler

/// Reviews under a backlog, with a slow provider, and after a recovery.
struct ReviewBacklogTests {
  @Test func aBacklogIsAskedAboutOnceBeforeItIsValidated() async throws {
    let branch = try await ReviewedBranch()
    var commits = [CommitID]()
    for value in 1...60 {
      commits.append(try branch.push("a: \(value)"))
      try branch.merge([commits[value - 1]])
    }
    branch.provider.state.withLock { ($0.questions, $0.delayed) = (0, commits.last) }
    let waiting = try await branch.runOnce()
    #expect(waiting.awaitsAnswers && waiting.applied == 0)
    branch.provider.release.ring(.answers)
    #expect(try await branch.run().revisions.count == 1)
    #expect(branch.target.content == ["/api/a": "60"])
    #expect(branch.provider.state.withLock(\.questions) == 60)
  }

  @Test(arguments: [0, 300]) func onlyARollbackPassesAnOpenQuestion(seconds: Int) async throws {
    let branch = try await ReviewedBranch()
    let bad = try branch.push("list: [c]")
    try branch.merge([bad])
    try await branch.run()
    for value in ["overwritten", "final"] {
      branch.files["api/db.yaml"] = "host: \(value)"
      let commit = try branch.push()
      try branch.merge([commit])
      branch.provider.state.withLock { $0.delayed = commit }
    }
    try await branch.runOnce()
    _ = await branch.provider.reachedDelay.wait(atMost: .seconds(240), on: ContinuousClock())
    let report = try await branch.runOnce(after: seconds)
    #expect(report.applied == 0 && report.state.kind == (seconds == 0 ? .running : .stale))
    branch.revert(bad, to: "list: [a, b]")
    try await branch.runOnce()
    #expect(branch.target.content == ["/api/list": #"["a","b"]"#])
    branch.provider.release.ring(.answers)
    #expect(try await branch.run().revisions.count == 1)
    #expect(branch.target.content["/api/db/host"] == "final")
  }

  @Test func aRevertWithdrawsARolloutWhileTheProviderIsAsked() async throws {
    let branch = try await ReviewedBranch(
      settings: ReviewedBranch.owners
        + "rollout: {folders: [/api/], steps: [{percent: 1, bake: 1h}]}")
    let staged = try branch.push("list: [c]")
    try branch.merge([staged])
    try #require(await branch.run().rollout != nil)
    branch.files["free.yaml"] = "a: 1"
    let unrelated = try branch.push()
    branch.provider.state.withLock { $0.delayed = unrelated }
    #expect(try await branch.runOnce().rollout != nil)
    branch.revert(staged, to: "list: [a, b]")
    #expect(try await branch.runOnce().rollout == nil)
    branch.provider.release.ring(.answers)
    #expect(try await branch.run().isTipLive)
    #expect(branch.target.content == ["/api/list": #"["a","b"]"#, "/free/a": "1"])
  }

  @Test func aCommitThatNeedsNoReviewPassesASlowProvider() async throws {
    let branch = try await ReviewedBranch()
    branch.files["free.yaml"] = "a: 1"
    let commit = try branch.push()
    branch.provider.state.withLock { $0.delayed = commit }
    #expect(try await !branch.runOnce().isTipLive)
    #expect(try await branch.runOnce(after: 241).isTipLive)
    branch.provider.release.ring(.answers)
  }

  @Test(arguments: [true, false]) func aDecisionCoversOnlyTheReviewsUpToItsCommit(isRestore: Bool)
    async throws
  {
    let branch = try await ReviewedBranch()
    let backup = branch.target.state.withLock { $0 }
    var commits = [CommitID]()
    for value in 1...3 {
      commits.append(try branch.push("a: \(value)"))
      try branch.merge([commits[value - 1]])
      try await branch.run()
    }
    await #expect(throws: ReconcileError.self) {
      try await branch.resume(withoutReview: commits[2])
    }
    // One approval no longer counts, and one pull request was deleted.
    branch.provider.state.withLock {
      $0.requests[0].approvals = []
      $0.requests.remove(at: 1)
    }
    if isRestore { try await branch.restore(backup) } else { branch.restart(with: .init()) }
    let before = branch.target.content
    for decided in commits.prefix(2) {
      let advice = try await message(of: branch)
      #expect(advice.contains("resume --source default --without-review \(commits[1].text) "))
      #expect(branch.target.content == before)
      try await branch.resume(withoutReview: decided)
    }
    #expect(try await branch.run().isTipLive)
    #expect(try await branch.head()?.reviewOverride == .init(by: "ola", reason: "checked"))

    try branch.merge([branch.push("a: 4")])
    try await branch.run()
    #expect(try await branch.head()?.reviewOverride == nil)
    try branch.push("a: 5")
    try await branch.run()
    #expect(try await branch.run().refused == 1)
    #expect(branch.target.content == ["/api/a": "4"])
  }

  @Test func theAdviceCoversNoPushAfterTheResumption() async throws {
    let branch = try await ReviewedBranch()
    let backup = branch.target.state.withLock { $0 }
    let old = try branch.push("a: 1")
    try await branch.restore(backup)
    let new = try branch.push("a: 666")
    branch.source.change { $0.commits[new]?.time = 7201 }
    #expect(try await message(of: branch).contains("--without-review \(old.text) "))
  }

  @Test(arguments: [true, false]) func anOutageIsNotAdvisedToBeBypassed(isRestore: Bool)
    async throws
  {
    let branch = try await ReviewedBranch()
    let backup = branch.target.state.withLock { $0 }
    try branch.merge([branch.push("a: 1")])
    try await branch.run()
    branch.provider.state.withLock { $0.pause = .seconds(1) }
    if isRestore { try await branch.restore(backup) } else { branch.restart(with: .init()) }
    let text = try await message(of: branch)
    #expect(text.hasSuffix("confirms its review: rate limit"))
    branch.provider.state.withLock { $0.pause = nil }
    #expect(try await branch.run().isTipLive)
    #expect(try await branch.head()?.reviewOverride == nil)
  }

  /// Returns the source's state after a run, or the error that ends a first sync.
  private func message(of branch: ReviewedBranch) async throws -> String {
    do {
      let report = try await branch.run()
      #expect(report.refused == 0)
      return report.state.message
    } catch let error as ReconcileError {
      #expect(error.needsDecision == "\(error)".contains("--without-review"))
      return "\(error)"
    }
  }
}
