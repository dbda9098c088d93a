import Checkout
import Compiler
import Foundation
import GitSource
import Operations
import RecordModel
import Records
import TestSupport
import Testing

@testable import Reconciler

/// Tests of which commits concern a source that publishes db and pay, and of what it does with the others.
@Suite(.onSeparateThreads) struct SourceConcernTests {
  private static let only: [String] = ["/db/", "/pay/"]
  private static let silent: String = "success: no changes to this source's keys or rules"
  private static let keys: String = "a: new\nb: old\nc: old\nd: old\n"

  @Test(arguments: [
    ("config/web.yaml", keys, false), ("README.md", "Hello\n", false),
    ("config/db.yaml", "# A comment\na: old\nb: old\nc: old\nd: old\n", false),
    ("config/db.yaml", keys, true), ("config/db.yaml", "typo: [\n", true),
    ("configsync.yaml", "apiVersion: configsync/v1\nroot: config\nrollbacks: always\n", true),
    ("access.yaml", "apiVersion: configsync/v1\n", true), (".configsync.pub", "key\n", true),
  ])
  func onlyKeysRulesAndNewErrorsCount(path: String, text: String, isConcerned: Bool) async throws {
    let shop = try Workshop(settings: Workshop.staged, only: Self.only)
    try await shop.passRollouts()
    try await shop.ship("pay/a", "harmful")
    try await shop.failRollout()
    try shop.git.run("switch", "-qc", "topic")
    try shop.git.commit([path: text], "Proposed")
    let view = try await SourceView(
      facts: shop.source().facts(), requiresSignatures: false, clock: .system,
      cache: CompileCache().publishing(only: KeyFilter(Self.only)))
    let review = CommitReview(of: GitConfigSource(try shop.repository()), as: view)
    #expect(
      try await SourceConcern(of: review).includes(shop.repository().resolve()) == isConcerned)
    if !isConcerned { #expect(try await shop.status() == Self.silent) }
  }

  @Test func aReferencedKeyOfAnotherSourceCounts() async throws {
    let shop = try Workshop(only: Self.only)
    try await shop.ship("db/a", "${/web/a}")
    for (key, isConcerned) in [("web/a", true), ("web/b", false)] {
      try shop.git.run("switch", "-qC", "topic", "main")
      try shop.write(key, "new")
      try shop.commit("Proposed")
      #expect(try await (shop.status() != Self.silent) == isConcerned)
    }
  }

  @Test(arguments: [("web/a", false, true), ("db/b", true, true), ("db/b", false, false)])
  func aRejectionBlocksOnlyTheSourcesOwnChangesApartFromReverts(
    key: String, isRevert: Bool, passes: Bool
  ) async throws {
    let shop = try Workshop(only: Self.only)
    let earlier: CommitID = try await shop.ship(key, "harmful")
    try await shop.shipRejected("pay/a", "doubtful")
    try shop.git.run("switch", "-qc", "topic")
    try shop.write(key, "old")
    try shop.commit(isRevert ? "Revert\n\nThis reverts commit \(earlier)." : "Proposed")
    let status: String = try await shop.status()
    #expect(status.hasPrefix(passes ? "success" : "failure: blocked by"), "\(status)")
  }

  @Test func anUnrelatedCommitIsStillRecorded() async throws {
    let shop = try Workshop(only: Self.only)
    try await shop.reconcile()
    for (key, isUnrelated) in [("web/a", true), ("db/a", false)] {
      let commit: CommitID = try await shop.ship(key, "new")
      let record: CommitRecord = try #require(await shop.source().status.headRecord)
      #expect(record.facts.commit == commit && record.isUnrelated == isUnrelated)
    }
  }

  @Test func aSourceThatARejectedErrorHoldsIsNotHealthy() async throws {
    let shop = try Workshop(only: Self.only)
    try await shop.reconcile()
    try await shop.shipRejected("db/a", "[typo")
    try await shop.ship("web/a", "new")
    let problems: [HealthProblem] = try await shop.source().status.problems(now: 2_000_000_000)
    #expect(problems.map(\.cause) == [.commitRefused])
  }

  @Test func aFreezeIsAProblemOnlyForTheSourcesOwnCommits() async throws {
    let shop = try Workshop(
      settings: "freeze: [{cron: '0 4 * * *', duration: 1h}]", only: Self.only)
    try await shop.reconcile()
    shop.isFrozen = true
    for (key, causes) in [("web/a", []), ("db/a", ["source_frozen"])] {
      try await shop.ship(key, "new")
      let problems: [HealthProblem] = try await shop.source().status.problems(now: 2_000_003_600)
      #expect(problems.map(\.cause.rawValue) == causes)
    }
  }

  @Test(arguments: [("db", 1, true), ("db", 2, false), ("web", 2, true)])
  func aNewValueMustBeSealedToTheSourcesKey(file: String, keyID: Int, passes: Bool) async throws {
    let shop = try Workshop(only: Self.only)
    try await shop.reconcile()
    try shop.git.run("switch", "-qc", "topic")
    try shop.write(file + "/a", Self.sealed(for: Workshop.name, to: UInt64(keyID)))
    try shop.commit("Seal")
    #expect(try await shop.status(keyIDs: [1]).hasPrefix("success") == passes)
    #expect(try await shop.status(keyIDs: nil).hasPrefix("success"))
  }

  @Test func aSourceRecordsTheRepositoryOfItsSecrets() async throws {
    let shop = try Workshop(settings: "name: acme", only: Self.only)
    try shop.write("db/a", Self.sealed(for: "acme", to: 1))
    try shop.commit("Seal")
    #expect(try await !shop.reconcile().isTipLive)
    for (given, recorded) in [("acme", "acme"), (nil, "acme"), ("other", "other")] {
      shop.secretRepository = given
      let commit: CommitID = try await shop.ship("db/b", given ?? "none")
      let head: CommitRecord = try #require(await shop.source().status.headRecord)
      #expect(head.facts.commit == commit && head.secretRepository == recorded)
    }
  }

  private static func sealed(for repository: String, to keyID: UInt64) -> String {
    let value = SealedValue(
      .string, SecretBinding(.source, repository: repository),
      [.init(keyID: keyID, wrappedKey: Array(repeating: 0, count: 80))]
    ) { _ in Array(repeating: 0, count: 48) }
    return "!sealed " + value.text
  }
}
