import Checkout
import Compiler
import GitSource
import Operations
import Reconciler
import RecordModel
import Records
import TestSupport
import Testing

/// Tests of what `set` and `rollback` learn before and after their push.
@Suite(.onSeparateThreads) struct DeliveryTests {
  private let shop: Workshop

  init() async throws {
    shop = try Workshop(settings: Workshop.staged + "\nfreeze: [{cron: '0 4 * * *', duration: 1h}]")
    try await shop.reconcile()
  }

  private func revision() async throws -> Int64 {
    try #require(await shop.source().status.head).revision
  }

  @Test func neitherCommandPublishesARejectedCommit() async throws {
    let harmful: CommitID = try await shop.ship("web/b", "bad")
    let rejected: CommitID = try await shop.shipRejected("db/a", "wrong", by: "bo")
    let forecast: ChangeForecast = try await shop.preview(setting: "web/a", to: "new").forecast
    #expect(forecast.carried.isEmpty)
    #expect(forecast.warnings.first?.contains("until \(rejected.short) by bo") == true)
    let rollback: RollbackPlanner.Decision = try await shop.rollback(.undo(.name(harmful.text)))
    #expect(rollback.isIsolated)
    #expect(rollback.preview.changes?.map(\.key) == ["/web/b"])
    let (_, _, replacing) = try await shop.preview(setting: "db/a", to: "right")
    #expect(
      replacing.warnings == [
        "this replaces values of commits that are not live yet: \(rejected.short) by bo"
      ])
  }

  @Test func aRollbackByOnCallKeepsASettingThatNeedsItsOwners() async throws {
    let rules = "owners: {/: [ann@example.com]}\nonCall: [ola@example.com]"
    let shop = try Workshop(settings: rules)
    try await shop.reconcile()
    try shop.git.write([
      "configsync.yaml":
        "apiVersion: configsync/v1\nroot: config\n\(rules)\nprune: {maxDeletes: 9}\n"
    ])
    try await shop.ship("db/a", "bad")
    let rollback = try await shop.rollback(.undoLatest)
    #expect(rollback.preview.notes.contains { $0.contains("'prune' in configsync.yaml") })
    try shop.git.run("merge", "-q", "--ff-only", rollback.commit.text)
    try await shop.reconcile()
    #expect(try await shop.source().status.head?.commit == rollback.commit)
    #expect(shop.store.values()["/db/a"] == "old")
  }

  @Test func aRejectedChangeOfRulesIsNotPublishedEither() async throws {
    try shop.git.write([
      "access.yaml": "apiVersion: configsync/v1\nroles: {db: [{prefix: /db/, access: read}]}\n"
    ])
    let rejected: CommitID = try await shop.shipRejected("db/a", "old")
    let forecast: ChangeForecast = try await shop.preview(setting: "web/a", to: "new").forecast
    #expect(
      forecast.warnings.first?.contains("'access.yaml' from the rejected commit \(rejected.short)")
        == true)
  }

  @Test func aSecretInTheSameDocumentConfirmsNothing() async throws {
    let shop = try Workshop(settings: "encode: document")
    try await shop.ship("db/b", "!from file:password")
    let (edit, commit, _) = try await shop.preview(setting: "db/a", to: "new")
    #expect(try await shop.liveCheck(of: edit).doubt != nil)
    let hidden: LiveCheck.Result = try await LiveCheck(of: edit, for: shop.source().status).run(
      at: nil
    ) { key, _ in
      [StoredItem(key: key, value: [], createRevision: 1, modRevision: 1, .hidden)]
    }
    #expect(hidden == .unconfirmed)
    try shop.git.run("merge", "-q", "--ff-only", commit.text)
    try await shop.ship("db/c", "other")
    #expect(try await shop.liveCheck(of: edit) == .live)
  }

  @Test(arguments: [
    (["p": "lane: own\n"], ["base": "lane: old\nzone: bad\n"], ["/p/app/zone"]),
    (["p": "zone: own\n"], ["base": "lane: bad\n"], ["/p/app/lane"]),
    (
      ["base": "lane: old\nmode: draft\n"], ["p": "zone: own\nlane: own\nmode: bad\n"],
      ["/db/a", "/db/b", "/p/app/mode"]
    ),
  ])
  func oneCommitOfARevisionReturnsOnlyToValuesThatWereLive(
    other: [String: String], own: [String: String], keys: [String]
  ) async throws {
    let shop = try Workshop()
    func commit(_ layers: [String: String]) throws -> CommitID {
      for (name, text) in layers { try shop.git.write(["config/\(name)/app.yaml": text]) }
      return try shop.commit("Change")
    }
    try shop.git.write([
      "configsync.yaml": "apiVersion: configsync/v1\nroot: config\nlayers: {p: [base]}\n"
    ])
    _ = try commit(["base": "lane: old\n", "p": "zone: own\n"])
    try await shop.reconcile()
    _ = try commit(["p": "zone: own\nlane: own\n"])
    try await shop.reconcile()
    try await shop.ship("db/a", "[")
    try shop.write("db/b", "new")
    _ = try commit(other)
    let harmful: CommitID = try commit(own)
    try await shop.ship("db/a", "fixed")
    #expect(try await shop.rollback(.undo(.name(harmful.text))).preview.changes?.map(\.key) == keys)
  }

  @Test func revertingTheWaitingCommitsNamesTheirAuthors() async throws {
    try await shop.ship("web/a", "bad")
    let typo: CommitID = try await shop.ship("db/a", "[", by: "bo")
    var request = RollbackRequest(.undoLatest)
    request.revertsWaiting = true
    #expect(
      try await shop.rollback(request).preview.warnings.joined().contains("\(typo.short) by bo"))
  }

  @Test func aFailedRolloutDelaysAChangeWithoutRefusingIt() async throws {
    let failed: CommitID = try await shop.ship("pay/a", "bad", by: "bo")
    try await shop.failRollout()
    let (_, commit, forecast) = try await shop.preview(setting: "web/a", to: "new")
    #expect(forecast.compilation.keySpace != nil)
    #expect(forecast.warnings.first?.contains("until \(failed.short) by bo") == true)
    try shop.git.run("merge", "-q", "--ff-only", commit.text)
    try await shop.reconcile()
    let advice: String? = try await shop.source().status.problems(now: 0).first {
      $0.cause == .commitRefused
    }?.fix
    #expect(advice?.contains("revert or fix \(failed.short)") == true)
  }

  @Test func aValueThatWasReplacedDuringItsRolloutIsNotLive() async throws {
    let (edit, commit, _) = try await shop.preview(setting: "pay/a", to: "first")
    try shop.git.run("merge", "-q", "--ff-only", commit.text)
    try await shop.ship("pay/a", "second", by: "bo")
    try await shop.passRollouts()
    #expect(
      try await shop.liveCheck(of: edit, at: revision())
        == .doubted("the store has other values for /pay/a"))
  }

  @Test func aValueThatWasReplacedAfterItsRevisionWasLive() async throws {
    let (edit, commit, _) = try await shop.preview(setting: "web/a", to: "first")
    try shop.git.run("merge", "-q", "--ff-only", commit.text)
    try await shop.reconcile()
    let own: Int64 = try await revision()
    try await shop.ship("web/a", "second")
    #expect(try await shop.liveCheck(of: edit, at: own) == .live)
    #expect(try await shop.liveCheck(of: edit).doubt != nil)
  }

  @Test func withoutPermissionAChangeIsOnlyApplied() async throws {
    let edit: KeyEdit = try await shop.preview(setting: "web/a", to: "new").edit
    let result: LiveCheck.Result = try await LiveCheck(of: edit, for: shop.source().status).run(
      at: 2
    ) { _, _ in
      throw StoreFailure.unavailable("denied", cause: .permissionDenied)
    }
    #expect(result.doubt == nil && result.summary(appliedAt: 2).hasPrefix("applied as revision 2;"))
  }

  @Test func aRollbackNamesTheOtherPeopleWhoseCommitsItUndoes() async throws {
    let start: Int64 = try await revision()
    try await shop.ship("db/a", "[")
    let other: CommitID = try await shop.ship("web/a", "new", by: "cy")
    try await shop.ship("db/a", "new")
    let warning: String = "this also undoes other people's commits: "
    #expect(
      try await shop.rollback(.undoLatest).preview.warnings == [warning + "\(other.short) by cy"])
    let last: CommitID = try await shop.ship("web/b", "new", by: "bo")
    #expect(try await shop.rollback(.undoLatest).preview.warnings == [])
    #expect(
      try await shop.rollback(.restore(.revision(start))).preview.warnings.first?.hasPrefix(
        warning + last.short) == true)
  }

  @Test func statusNamesATypoDuringAFreezeUntilItIsFixed() async throws {
    shop.isFrozen = true
    let typo: CommitID = try await shop.ship("db/a", "[", by: "bo")
    try await shop.ship("web/a", "new")
    #expect(
      try await shop.source().status.state?.obstacle
        == "the branch has not compiled since \(typo.short) by bo")
    try await shop.ship("db/a", "new")
    #expect(try await shop.source().status.state?.obstacle == nil)
  }

  @Test func statusSaysThatAThirdValueKeepsAnEmergencyHold() async throws {
    try await shop.ship("db/a", "bad")
    let emergency = try await EmergencyRollback(
      for: RollbackRequest(.undoLatest), of: shop.source(),
      reading: { [store = shop.store] in store.items(under: $0, at: $1) })
    _ = try await emergency.deliver(
      to: shop.store, by: "ola", reason: "outage", at: "2033-01-01T00:00:00Z")
    try await shop.ship("web/a", "new")
    #expect(try await shop.source().status.emergencyFix?.contains("configsync rollback") == true)
    try await shop.ship("db/a", "third", by: "bot")
    let fix: String = try #require(await shop.source().status.emergencyFix)
    #expect(
      fix.contains("/db/a a third value") && fix.contains("--force")
        && !fix.contains("configsync rollback"))
  }
}
