import Checkout
import Compiler
import Daemon
import GitSource
import Operations
import Reconciler
import RecordModel
import Synchronization
import TestSupport
import Testing

/// Tests that ask both checks, `validate --base` and the reconciler's status, about the branch `topic`.
@Suite(.onSeparateThreads) struct PullRequestTests {
  private static let owned: String = "owners: {/: [ann@example.com]}\nbots: [bot@example.com]"

  private func start(_ settings: String = "") async throws -> Workshop {
    let shop = try Workshop(settings: settings)
    try await shop.reconcile()
    return shop
  }

  /// Returns the status, after checking that `validate` and `plan` agree with it.
  private func verdict(in shop: Workshop) async throws -> String {
    let status: String = try await shop.status()
    #expect(
      try await shop.validate().compilation.diagnostics.hasErrors == status.hasPrefix("failure"))
    #expect(
      try await shop.plan(given: nil).plan.commits.contains { !$0.findings.isEmpty }
        == status.hasPrefix("failure"))
    return status
  }

  @Test(arguments: [
    ("app.py", "Fix the total", true), ("config/README.md", "Explain", true),
    ("config/new.yaml", "Add", false),
    ("app.py", "Revert the total", false), ("app.py", "Clean up [allow-prune]", false),
    ("app.py", "Approve\n\nConfigsync-Approve: 1234567", false),
  ]) func onlyAnUnrelatedChangePassesABrokenBase(file: String, message: String, passes: Bool)
    async throws
  {
    let shop: Workshop = try await start()
    let typo: CommitID = try await shop.ship("db/a", "[", by: "bo")
    try shop.git.run("switch", "-qc", "topic")
    try shop.git.commit([file: "a: 1\n"], message)
    let status: String = try await verdict(in: shop)
    #expect(
      status.hasPrefix(passes ? "success: no changes" : "failure: blocked by \(typo.short) by bo: ")
    )
    #expect(passes || status.contains("(config/db.yaml:"))
  }

  /// Keeps everything, as `--cache-dir` does between the commands of a pipeline.
  private final class Storage: CompileStorage {
    let values: Mutex<[[UInt8]: [UInt8]]> = Mutex([:])

    func value(for key: [UInt8]) -> [UInt8]? { values.withLock { $0[key] } }
    func store(_ value: [UInt8], for key: [UInt8]) { values.withLock { $0[key] = value } }
    func flush() {}
  }

  @Test(arguments: [("ann", true), ("dan", false)])
  func aPipelineReplaysItsBaseOnceIfThatIsLive(author: String, isLive: Bool) async throws {
    let shop: Workshop = try await start(Self.owned)
    try await shop.ship("db/a", "earlier")
    try await shop.ship("db/a", "later", by: author)
    try shop.git.run("switch", "-qc", "topic")
    try shop.write("web/a", "new")
    try shop.commit("Update")
    let storage = Storage()
    func isValid() async throws -> Bool {
      try await !JudgedTree(
        of: "topic", in: shop.repository(), since: "main", CompileCache(storage: storage)
      ).compilation.diagnostics.hasErrors
    }
    #expect(try await isValid() == isLive)
    // A second replay would parse this version of the file, and store it again.
    let earlier: [UInt8] = Array("earlier".utf8)
    storage.values.withLock { $0 = $0.filter { !$0.value.contains(earlier) } }
    #expect(try await isValid() == isLive)
    #expect(storage.values.withLock { $0.values.contains { $0.contains(earlier) } } != isLive)
  }

  @Test func onlyTheBotsOwnCommitsAreLeftToAnOwner() async throws {
    let shop: Workshop = try await start(Self.owned)
    try shop.git.run("switch", "-qc", "topic")
    try shop.write("web/a", "new")
    try shop.commit("Update", by: "bot")
    #expect(
      try await verdict(in: shop) == "success: valid if an owner merges it with a merge commit")
    try shop.write("db/a", "new")
    try shop.commit("Smuggle", by: "dan")
    #expect(try await verdict(in: shop).contains("'/db/a' is changed by dan@example.com"))
    try shop.write("web/b", "new")
    try shop.commit("Update again", by: "bot")
    #expect(try await verdict(in: shop).hasPrefix("failure"))
  }

  @Test func aChangeThatBreaksAValidBaseIsNotUnrelated() async throws {
    let shop = try Workshop(settings: "layers: {production: [large]}")
    try shop.git.commit(["config/large/README.md": "Later"], "Add a layer")
    try await shop.reconcile()
    try shop.git.run("switch", "-qc", "topic")
    try shop.git.run("rm", "-qr", "config/large")
    try shop.commit("Tidy up")
    #expect(try await verdict(in: shop).contains("the layer 'large' has no files"))
  }

  @Test func aBotFailsIfNoOwnerCanMergeAllOfItsChanges() async throws {
    let shop: Workshop = try await start(Self.owned)
    try shop.git.write([
      "configsync.yaml": "apiVersion: configsync/v1\nroot: config\n"
        + Self.owned.replacing("]}", with: "], /db/: [bo@example.com]}")
    ])
    try shop.commit("Hand over db")
    try await shop.reconcile()
    try shop.git.run("switch", "-qc", "topic")
    for key in ["web/a", "db/a"] { try shop.write(key, "new") }
    try shop.commit("Update", by: "bot")
    #expect(try await verdict(in: shop).contains("is changed by bot@example.com"))
  }

  @Test func aChangedSchemaMayFixARecordedRefusal() async throws {
    let shop = try Workshop(settings: "files: [{match: db.yaml, schema: db.json}]")
    try shop.git.commit(["db.json": #"{"properties": {"a": {"maxLength": 3}}}"#], "Add a schema")
    try await shop.reconcile()
    let refused: CommitID = try await shop.ship("db/a", "!from file:long", by: "bo")
    try shop.git.run("switch", "-qc", "topic")
    try shop.write("web/a", "new")
    try shop.commit("Unaware")
    #expect(try await shop.status().hasPrefix("failure: blocked by \(refused.short) by bo"))
    try shop.git.commit(["db.json": "{}"], "Relax the schema")
    #expect(
      try await shop.status().hasSuffix("provided that it fixes the refusal of \(refused.short)"))
  }

  @Test func aPullRequestCannotDeclareItsAuthorABot() async throws {
    let shop: Workshop = try await start("owners: {/: [ann@example.com]}")
    try shop.git.run("switch", "-qc", "topic")
    try shop.git.write(["configsync.yaml": "apiVersion: configsync/v1\nroot: config\n" + Self.owned]
    )
    try shop.commit("Promote myself", by: "bot")
    #expect(try await verdict(in: shop).contains("'bots' is changed by bot@example.com"))
  }

  @Test func aStagedChangeMayNotRevokeItsReaders() async throws {
    let shop = try Workshop(settings: Workshop.staged)
    let access: String =
      "apiVersion: configsync/v1\nroles: {pay: [{prefix: /pay/, access: read}]}\nbindings: [{role: pay, identities: "
    try shop.git.commit(["access.yaml": access + "[sam, tom]}]\n"], "Grant")
    try shop.git.run("switch", "-qc", "topic")
    try shop.write("pay/a", "new")
    try shop.git.commit(["access.yaml": access + "[sam]}]\n"], "Remove tom")
    #expect(
      try await shop.validate().compilation.diagnostics.map(\.message).joined().contains(
        "'tom' loses access"))
  }

  @Test func gitHubSquashesASingleCommitUnderItsOwnSubject() async throws {
    let shop: Workshop = try await start("prune: {maxDeletes: 0}")
    try shop.git.run("switch", "-qc", "topic")
    try shop.git.commit(["config/db.yaml": "a: old\n"], "Remove three keys")
    let condition: String = "with [allow-prune] in the commit's subject if squashed"
    #expect(
      try await shop.status(titled: "Remove [allow-prune]", onGitHub: true).contains(condition))
    #expect(try await !shop.status(titled: "Remove [allow-prune]").contains("squashed"))
    try shop.git.commit(["app.py": ""], "Another commit")
    #expect(
      try await !shop.status(titled: "Remove [allow-prune]", onGitHub: true).contains("squashed"))
  }

  @Test func aSquashMustKeepTheClaimOfARevertThatPassesFreezes() async throws {
    let shop: Workshop = try await start("rollbacks: always")
    let harmful: CommitID = try await shop.ship("db/a", "bad")
    try shop.git.run("switch", "-qc", "topic")
    try shop.git.run("revert", "--no-edit", harmful.text)
    #expect(
      try await shop.status(titled: "Fix the outage")
        == "success: valid if merged with Revert in the title if squashed")
    #expect(try await shop.status(titled: "Revert the outage") == "success: valid if merged")
  }

  @Test func theStatusWarnsOnceOfAValueThatWasRolledBack() async throws {
    let shop: Workshop = try await start()
    try await shop.git.run("revert", "--no-edit", shop.ship("db/a", "bad").text)
    try await shop.reconcile()
    func status() async throws -> String {
      try shop.git.run("switch", "-qC", "topic")
      try shop.write("db/a", "bad")
      try shop.commit("Stacked")
      try shop.git.run("switch", "-q", "main")
      return try await shop.status()
    }
    #expect(
      try await status()
        == "success: valid if merged but it brings back a rolled-back value of /db/a")
    try await shop.ship("db/a", "bad")
    try await shop.ship("db/a", "third")
    #expect(try await status() == "success: valid if merged")
  }

  @Test func aFactOfTheStoreMakesAStatusOutdated() async throws {
    let shop: Workshop = try await start(Workshop.staged)
    try await shop.ship("pay/a", "bad")
    let running: SourceFacts = try await shop.source().facts()
    #expect(try await shop.source().facts() == running)
    try await shop.failRollout()
    #expect(try await shop.source().facts() != running)
  }

  @Test func onlyPlansOfUnrelatedChangesNeedNoComment() {
    let unrelated: String = PlanComment.unrelated(source: "a") + "\n"
    #expect(PlanComment.isUnrelated(unrelated + unrelated))
    #expect(
      !PlanComment.isUnrelated(
        unrelated + PlanComment.heading(source: "b") + "\n\n**no keys changed**\n"))
  }
}

extension PullRequestTests {
  @Test(arguments: [("Add a zip code", false), ("Add a zip code [allow-ambiguous]", true)])
  func everyCheckPredictsTheRefusalOfAMistake(title: String, passes: Bool) async throws {
    let shop = try Workshop()
    try shop.write("web/b", "0777")
    try shop.commit("Live before the upgrade")
    try await shop.reconcile()
    try shop.git.run("switch", "-qc", "topic")
    try shop.write("web/a", "01234")
    try shop.commit(title)
    let errors: [Diagnostic] = try await shop.validate().compilation.diagnostics.filter {
      $0.severity == .error
    }
    #expect(errors.map(\.span.start.line) == (passes ? [] : [1]))
    #expect(try await shop.status().hasPrefix(passes ? "success" : "failure"))
    #expect(try await shop.plan(given: shop.source().facts()).plan.changes.isEmpty != passes)
    try shop.git.run("switch", "-q", "main")
    try shop.git.run("merge", "-q", "--no-ff", "--no-edit", "topic")
    try await shop.reconcile()
    #expect(shop.store.values()["/web/a"] == (passes ? "1234" : "old"))
  }
}
