import Compiler
import GitSource
import Reconciler
import RecordModel
import TestSupport
import Testing

@testable import Daemon

/// Tests of the status that a pull request gets. Each has the branches `main` and `topic`.
struct MergeCheckTests {
  private static let header: String = "apiVersion: configsync/v1\n"
  private static let owned: String = header + "owners: {/a: [owner@example.com]}\n"

  private let git: GitFixture
  private let directory: TemporaryFolder

  private static let needsOpener: String =
    "success: valid if merged but squash it only if an owner opened it"

  init() throws {
    git = try GitFixture()
    directory = try TemporaryFolder()
  }

  /// Commits to `main`, checks out a new `topic`, and returns the commit.
  private func start(_ files: [String: String]) throws -> String {
    let live: String = try git.commit(files, "Live")
    try git.run("checkout", "-q", "-b", "topic")
    return live
  }

  private func setAuthor(_ email: String) throws {
    try git.run("commit", "-q", "--amend", "--no-edit", "--author", "Someone <\(email)>")
  }

  private func status(live: String, at time: Int64 = 0, consumers: [ConsumerRecord] = [])
    async throws -> String
  {
    let clone = try BranchClone(of: git.path, with: nil, in: directory.path + "/clone")
    let tip: CommitID = try await clone.fetch(following: "main").tip
    let check = MergeCheck(
      clone: clone, context: "c", signers: TrustedSigners(), requiresSignatures: false,
      cache: CompileCache(), clock: ReconcilerClock(now: { time }, offset: { _, _ in 0 }))
    let status: CommitStatus = try await check.result(
      of: clone.repository.resolve("topic"), into: tip, given: SourceFacts(live: CommitID(live)),
      consumers: { consumers }
    ).status
    return "\(status.state): \(status.description)"
  }

  @Test(arguments: [
    ("/orders/", 1, " but it empties /orders/, which web-1 reads"), ("/search/", 1, ""),
    ("/", 2, ""),
    ("/orders/", 2, ""),
  ])
  func aRenameNamesTheInstancesThatLoseAllKeys(prefix: String, keys: Int, end: String) async throws
  {
    let live: String = try start([
      "configsync.yaml": Self.header, "orders.yaml": "x: 1\n", "search.yaml": "x: 1\n",
    ])
    try git.run("mv", "orders.yaml", "checkout.yaml")
    try git.commit([:], "Rename")
    var record = ConsumerRecord(instance: "web-1", prefix: prefix)
    record.accepted = .init(revision: 1, keys: keys, since: "")
    #expect(try await status(live: live, consumers: [record]) == "success: valid if merged" + end)
  }

  @Test(arguments: ["apply", "skip"]) func aDraftThatARebaseWouldPublishNamesTheSetting(
    overwritten: String
  ) async throws {
    let live: String = try start([
      "configsync.yaml": Self.header + "overwritten: \(overwritten)\n", "a.yaml": "x: 1\n",
    ])
    try git.commit(["a.yaml": "x: 300\n"], "Raise")
    try git.commit(["b.yaml": "y: 1\n"], "Add")
    #expect(try await status(live: live) == "success: valid if merged")
    try git.commit(["a.yaml": "x: 30\n"], "Address the review")
    #expect(
      try await status(live: live).contains("'overwritten: apply'") == (overwritten == "apply"))
  }

  @Test(arguments: ["always", "checked"]) func aFreezeIsNamedUnlessTheMergePassesIt(
    rollbacks: String
  )
    async throws
  {
    let freeze: String = "freeze: [{cron: \"0 4 * * *\", duration: 1h}]\nrollbacks: \(rollbacks)\n"
    try git.commit(["configsync.yaml": Self.header + freeze, "a.yaml": "x: 1\n"], "First")
    let live: String = try start(["a.yaml": "x: 2\n"])
    let held: String = "but a freeze holds it until 2033-05-18T05:00:00Z"
    try git.run("revert", "--no-edit", "HEAD")
    #expect(try await !status(live: live, at: 2_000_003_600).contains(held))
    try git.commit(["a.yaml": "x: 3\n"], "Change")
    #expect(try await status(live: live, at: 2_000_003_600).contains(held))
    #expect(try await !status(live: live, at: 2_000_000_000).contains("freeze"))
  }

  @Test func theResultOfTheMergeIsValidated() async throws {
    let live: String = try start(["a.yaml": "x: 1\n"])
    try git.commit(["b.yaml": "y: 1\n"], "Add")
    #expect(try await status(live: live) == "success: valid if merged")
    try git.run("checkout", "-q", "main")
    try git.commit(["a.yaml": "x: [\n"], "Break")
    #expect(try await status(live: live).contains(/^failure: blocked by .* \(a.yaml:/))
    try git.commit(["a.yaml": "x: 1\n", "b.yaml": "y: 2\n"], "Conflict")
    #expect(try await status(live: live) == "failure: conflicts with the base branch")
  }

  @Test func aPullRequestCannotRemoveTheOwnersThatApplyToIt() async throws {
    let live: String = try start(["configsync.yaml": Self.owned, "a.yaml": "x: 1\n"])
    try git.commit(["configsync.yaml": Self.header], "Remove the owners")
    try git.commit(["a.yaml": "x: 2\n"], "Change")
    #expect(try await status(live: live).hasPrefix("failure: "))
    try setAuthor("owner@example.com")
    #expect(try await status(live: live).contains(/^failure: .* \(configsync.yaml:/))
    try git.run(
      "rebase", "-q", "main", "--exec",
      "git commit -q --amend --no-edit --author 'O <owner@example.com>'")
    #expect(try await status(live: live).contains(/^success: valid.* changes the rules: 'owners'/))
  }

  @Test func aMethodThatLosesAnAuthorOrAConsentIsNamed() async throws {
    let live: String = try start([
      "configsync.yaml": Self.owned + "prune: {maxDeletes: 0}\n", "a.yaml": "x: 1\n",
      "b.yaml": "y: 1\n",
    ])
    try git.commit(["b.yaml": "z: 1\n"], "Rename\n\nConfigsync-Allow-Prune: true")
    #expect(
      try await status(live: live)
        == "success: valid if merged with [allow-prune] in the title if squashed")
    try git.run("commit", "-q", "--amend", "-m", "Rename [allow-prune]")
    #expect(
      try await status(live: live)
        == "success: valid if merged with [allow-prune] in the title if squashed")
    try git.commit(["a.yaml": "x: 2\n"], "Change")
    try setAuthor("owner@example.com")
    #expect(
      try await status(live: live) == Self.needsOpener
        + ", with [allow-prune] in the title if squashed")
  }

  @Test(arguments: [("x: 7\n", false), ("x: 2\n", true), ("x: 1\ny: 7\n", true)])
  func fixingASyntaxErrorApprovesNoOtherLine(fixed: String, isValid: Bool) async throws {
    let live: String = try git.commit(["configsync.yaml": Self.owned, "a.yaml": "x: 1\n"], "Live")
    _ = try start(["a.yaml": "x: 7\n[\n"])
    try git.commit(["a.yaml": fixed], "Fix")
    try setAuthor("owner@example.com")
    #expect(try await status(live: live).hasPrefix("success") == isValid)
  }

  @Test func anOwnerCanApproveACommitInsideThePullRequest() async throws {
    let live: String = try start(["configsync.yaml": Self.owned, "a.yaml": "x: 1\n"])
    let change: String = try git.commit(["a.yaml": "x: 2\n"], "Change")
    try git.commit(["b.yaml": "y: 1\n"], "Approve\n\nConfigsync-Approve: \(change)")
    #expect(try await status(live: live).contains(/^failure: .* \(a.yaml:/))
    try setAuthor("owner@example.com")
    #expect(
      try await status(live: live) == Self.needsOpener + ", but not rebased")
  }

  @Test func aMergeCannotHideAnEditBehindAnOwnersCommit() async throws {
    let live: String = try start(["configsync.yaml": Self.owned, "a.yaml": "x: 1\n"])
    try git.commit(["a.yaml": "x: 2\n"], "Change")
    try setAuthor("owner@example.com")
    try git.run("checkout", "-q", "main")
    try git.commit(["b.yaml": "y: 1\n"], "Meanwhile")
    try git.run("checkout", "-q", "topic")
    try git.run("merge", "-q", "--no-edit", "main")
    #expect(try await status(live: live) == "success: valid if merged")
    try git.write(["a.yaml": "x: 3\n"])
    try git.run("commit", "-qa", "--amend", "--no-edit")
    #expect(try await status(live: live).contains(/^failure: .* \(a.yaml:/))
  }

  @Test func aRefusedCommitOnTheBranchDoesNotSetTheRules() async throws {
    let live: String = try git.commit(["configsync.yaml": Self.owned, "a.yaml": "x: 1\n"], "Live")
    _ = try start(["configsync.yaml": Self.header])
    try git.commit(["a.yaml": "x: 2\n"], "Change")
    #expect(try await status(live: live).hasPrefix("failure: "))
  }

  @Test func requirementsOnTheMergeCommitAreNamed() async throws {
    let live: String = try start(["configsync.yaml": Self.owned, "a.yaml": "x: 1\n"])
    try git.commit(["a.yaml": "x: 2\n"], "Change\n\nConfigsync-Allow-Prune: true")
    try setAuthor("console@configsync.invalid")
    #expect(
      try await status(live: live)
        == "success: valid if an owner merges it with a merge commit")
  }

  @Test func aMissingSignatureIsAConditionButHidesNoError() async throws {
    let live: String = try start([
      "configsync.yaml": Self.header + "signatures: required\n", "a.yaml": "x: 1\n",
    ])
    try git.commit(["a.yaml": "x: 2\n"], "Change")
    #expect(try await status(live: live) == "success: valid if merged with a trusted signature")
    try git.commit(["configsync.yaml": Self.header, "a.yaml": "x: [\n"], "Break")
    #expect(try await status(live: live).contains(/^failure: .* \(a.yaml:/))
  }
}
