import Compiler
import Daemon
import Foundation
import GitSource
import Reconciler
import RecordModel
import Records
import TestSupport
import Testing

/// Random weeks of a team. The oracle is plain `git` and a compilation from scratch. Invariants:
///
/// 1. The live keys are those of the live commit.
/// 2. Each live value traces to the commit that wrote it, and to its merger and pull request.
/// 3. A pull request's checks give the reconciler's verdict and key diff.
/// 4. A rollback of the latest revision restores the keys before it, and changes no code.
/// 5. After an emergency restore, no revision has an undone value.
@Suite(.onSeparateThreads) struct TeamModelTests {
  private static let seeds: Int =
    ProcessInfo.processInfo.environment["MODEL_SEEDS"].flatMap { Int($0) } ?? 4

  /// In seed 23, a force push brings back a value that came with a merge.
  @Test(arguments: Set(1...seeds).union([23]).sorted())
  func theInvariantsHold(seed: Int) async throws {
    let team = try Team(seed: seed)
    try await team.reconcile()
    for number in 1...10 {
      switch team.pick(Array(0..<11)) {
      case 0: try await team.breakMain()
      case 1: try await team.rejectCommit()
      case 2: try await team.drift(key: "/web/" + String(Array("abcde")[number % 5]))
      case 3: try await team.forcePush()
      case 4: try await team.rollBack()
      case 5: try await team.emergency()
      default: try await team.pullRequest(number: number)
      }
    }
  }
}

extension Team {
  fileprivate func pullRequest(number: Int) async throws {
    try git.run("switch", "-qC", "topic")
    try changeKey(in: "api")
    if chance(oneIn: 3) { try edit("api") { $0 + Self.typo } }
    try commit("Start")
    try changeKey(in: pick(["api", "db"]))
    if !chance(oneIn: 5) { try edit("api") { $0.replacing(Self.typo, with: "") } }
    if chance(oneIn: 3) {
      try edit("old") { String($0.drop { $0 != "\n" }.dropFirst()) + "k\(number): \(newValue())\n" }
    }
    try commit("Finish" + (chance(oneIn: 2) ? Self.trailer : ""))
    try git.run("switch", "-q", "main")
    if chance(oneIn: 2) {
      if chance(oneIn: 2) { try changeKey(in: "web") }
      try git.commit(["src/main.c": "\(number)\n"], "Meanwhile")
      try await reconcile()
    }
    let predicted: [String: String]? = try await predictedValues()
    try merge(number: number)
    let report: ReconcileReport = try await reconcile()
    try #require(predicted == (report.head == report.tip ? store.values() : nil))
  }

  /// Returns the live keys with the plan's changes; nil if the checks fail.
  private func predictedValues() async throws -> [String: String]? {
    let cache = CompileCache()
    let merge = try await PredictedMerge(
      of: "topic", into: "main", in: repository(), trusting: TrustedSigners(), cache: cache)
    let plan: ReconcilePlan = try await SourceReconciler(
      source: merge.source, target: VersionedStore(), clock: Self.clock, cache: cache
    )
    .plan(ReconcileOptions(), after: merge.live, mergingInto: merge.base)
    let isValid: Bool =
      try await JudgedTree(of: "topic", in: repository(), since: "main", cache).compilation.keySpace
      != nil
    try #require(isValid == plan.commits.last?.findings.isEmpty)
    guard isValid else { return nil }
    return plan.changes.reduce(into: store.values()) {
      $0[$1.key] = $1.new.map { String(decoding: $0, as: UTF8.self) }
    }
  }

  private func merge(number: Int) throws {
    switch pick(["merge", "squash", "rebase"]) {
    case "merge":
      for id in try git.run("rev-list", "main..topic").split(separator: "\n") {
        merges[String(id)] = ["Mia", "#\(number)"]
      }
      try git.run(
        "-c", "user.name=Mia", "merge", "-q", "--no-ff", "-m",
        "Merge pull request #\(number) from topic", "topic")
    case "squash":
      let messages: String = try git.run("log", "--reverse", "--format=* %B", "main..topic")
      try git.run("merge", "-q", "--squash", "topic")
      merges[
        try commit("Topic (#\(number))\n\n\(messages)\n\n---------\n\nCo-authored-by: D <d@e>").text
      ] = ["Ada", "#\(number)"]
    default: try git.run("cherry-pick", "main..topic")
    }
  }

  fileprivate func breakMain() async throws {
    try changeKey(in: pick(["api", "db"]))
    try edit("api") { $0 + Self.typo }
    try commit("Oops")
    try await reconcile()
  }

  /// Commits a change that goes live with everything that was refused before it.
  private func repair() throws {
    try edit("api") { $0.replacing(Self.typo, with: "") }
    try changeKey(in: "db")
    try git.write(["src/main.c": newValue()])
    try commit("Repair" + Self.trailer)
  }

  fileprivate func rejectCommit() async throws {
    try changeKey(in: "db")
    try await SourceOperator(store, clock: Self.clock).reject(
      commit("Doubtful"), of: "default", by: "Ola", reason: "wait")
    try await reconcile()
    try repair()
    try await reconcile()
  }

  fileprivate func drift(key: String) async throws {
    _ = store.commit(
      StoreTransaction(fences: [], puts: [(Array(key.utf8), Array("manual".utf8))], deletes: []))
    if chance(oneIn: 2) { try repair() }
    try await reconcile()
  }

  fileprivate func forcePush() async throws {
    try repair()
    try await reconcile()
    try git.run("reset", "-q", "--hard", "HEAD^")
    try repair()
    try await reconcile(acceptsRewrite: true)
  }

  fileprivate func rollBack() async throws {
    let before: [String: String] = store.values()
    try repair()
    try await reconcile()
    try await revertLatestRevision()
    try await reconcile()
    try #require(store.values() == before)
  }

  private func revertLatestRevision() async throws {
    let head: SourceStatus.Head = try #require(await records.head(of: "default"))
    let previous: CommitID? = try await records.commit(before: head.revision, of: "default")
    let rollback = try await Rollback(
      .revert(head.commit, previous: previous), onto: repository().resolve(), in: repository())
    try #require(rollback.mismatch == nil)
    try git.run(
      "merge", "-q", "--ff-only",
      git.run("commit-tree", "-p", "HEAD", "-m", "Revert" + Self.trailer, rollback.tree))
    try #require(git.run("diff", "HEAD^", "--", "src") == "")
  }

  fileprivate func emergency() async throws {
    try await returning {
      try repair()
      try await reconcile()
      let restore = try await EmergencyRestore(.previous, of: "default", in: store) { [store] in
        store.items(under: $0, at: $1)
      }
      try #require(
        await restore.commit(by: "Ola", reason: "outage", at: "2033-01-01T00:00:00Z") != .fenced)
    }
    let start: Int64 = store.revision
    try edit("new") { _ in "a: \(newValue())\n" }
    try commit("Unaware of the incident")
    try #require(await reconcile().suspension != nil)
    try await revertLatestRevision()
    try #require(await reconcile().suspension == nil)
    let states = Set(
      (start...store.revision).map { store.values(at: $0).filter { $0.key != "/new/a" } })
    try #require(states.count == 1)
  }
}
