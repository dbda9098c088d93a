import Checkout
import Compiler
import GitSource
import Operations
import Reconciler
import RecordModel
import Records
import TestSupport
import Testing

/// Asks every predictor before each merge and each `set`, on random branches with running and failed rollouts,
/// rejections, missing secrets, typos and filters. The oracle is the real reconciler.
///
/// A predictor must agree with it, or name a fact that it lacks. That excuse counts only while the store has such a fact.
@Suite(.onSeparateThreads) struct PredictionModelTests {
  private static let first: Int = SourceModelTests.setting("MODEL_FIRST") ?? 1
  private static let seeds: Int = SourceModelTests.setting("MODEL_SEEDS") ?? 4

  @Test(.integration, arguments: first..<(first + seeds)) func predictorsAgreeWithTheReconciler(
    seed: Int
  )
    async throws
  {
    let game = try PredictionGame(seed: seed)
    do {
      try await game.play(rounds: 5)
    } catch {
      Issue.record(
        "seed \(seed), after \(game.events): \(error is ExpectationFailedError ? "see above" : "\(error)")"
      )
    }
  }
}

private final class PredictionGame {
  private enum Trouble: CaseIterable {
    case runningRollout, failedRollout, rejection, missingSecret, typo, repair
  }

  private enum Request: CaseIterable { case edit, stagedEdit, code, secret, repair }

  /// The reconciler's result, once all rollouts have passed.
  private struct Outcome {
    let isLive: Bool
    let before: [String: String]
    let after: [String: String]

    var changed: Set<String> {
      Set(before.keys).union(after.keys).filter { before[$0] != after[$0] }
    }
  }

  private let shop: Workshop
  private var random: SeededRandomNumbers
  private var count: Int = 0
  /// The values of commits that an operator has rejected.
  private var rejected: Set<String> = []
  private(set) var events: [String] = []

  init(seed: Int) throws {
    random = SeededRandomNumbers(seed: UInt64(seed))
    shop = try Workshop(
      settings: Workshop.staged + (seed.isMultiple(of: 3) ? "\noverwritten: skip" : ""),
      only: seed.isMultiple(of: 2) ? ["/db/", "/pay/", "/web/"] : [])
  }

  func play(rounds: Int) async throws {
    try await shop.reconcile()
    for _ in 0..<rounds {
      try await cause(pick(Trouble.allCases))
      if pick([true, false, false]) {
        try await set()
      } else {
        try await merge(pick(Request.allCases))
      }
    }
  }

  private func pick<Element>(_ elements: [Element]) -> Element {
    elements[Int.random(in: elements.indices, using: &random)]
  }

  private func newValue() -> String {
    count += 1
    return "value\(count)"
  }

  private func cause(_ trouble: Trouble) async throws {
    events.append("\(trouble)")
    switch trouble {
    case .runningRollout: try await shop.ship(pick(["pay/a", "pay/b"]), newValue(), by: "bo")
    case .failedRollout:
      try await shop.ship(pick(["pay/a", "pay/b"]), newValue(), by: "bo")
      try await shop.failRollout()
    case .rejection:
      let value: String = newValue()
      try await shop.shipRejected(pick(["db/a", "web/a", "other/a"]), value, by: "bo")
      rejected.insert(value)
    case .missingSecret:
      try await shop.ship(pick(["db/c", "other/c"]), "!from file:missing", by: "bo")
    case .typo: try await shop.ship("other/d", "[", by: "bo")
    case .repair:
      try await restoreLiveFiles()
      try shop.commit("Repair")
      try await shop.reconcile()
    }
  }

  private func restoreLiveFiles() async throws {
    try await shop.git.run(
      "checkout", "-q", #require(shop.source().status.head).commit.text, "--", "config")
  }

  /// Passes the running rollouts, as the predictors assume, and then lets the reconciler handle a new commit.
  private func outcome(of push: () throws -> Void) async throws -> Outcome {
    try await shop.passRollouts()
    let before: [String: String] = shop.store.values()
    try push()
    let report: ReconcileReport = try await shop.passRollouts()
    return Outcome(isLive: report.head == report.tip, before: before, after: shop.store.values())
  }

  private func publishesRejected(_ outcome: Outcome) -> Bool {
    outcome.changed.contains { outcome.after[$0].map(rejected.contains) == true }
  }

  private func set() async throws {
    let key: String = pick(["web/a", "web/b", "pay/a", "db/a"])
    events.append("set \(key)")
    let (edit, commit, forecast) = try await shop.preview(setting: key, to: newValue())
    let outcome: Outcome = try await outcome {
      try shop.git.run("merge", "-q", "--ff-only", commit.text)
    }
    let isHeld: Bool = forecast.warnings.contains { $0.hasPrefix("the change can't go live") }
    try #require(
      outcome.isLive == (forecast.compilation.keySpace != nil && !isHeld), "\(forecast.warnings)")
    guard outcome.isLive else { return }
    try #require(Set(["/" + key] + forecast.carried.map(\.key.text)) == outcome.changed)
    try #require(!publishesRejected(outcome))
    try #require(await shop.liveCheck(of: edit) == .live)
  }

  private func merge(_ request: Request) async throws {
    events.append("merge \(request)")
    try await open(request)
    let facts: SourceFacts = try await shop.source().facts()
    let status: String = try await shop.status()
    let judged: JudgedTree = try await shop.validate()
    let (withCluster, withoutCluster) = (
      try await shop.plan(given: facts), try await shop.plan(given: nil)
    )
    let hasRecords: Bool = try hasRecordsThatGitLacks(facts)
    let outcome: Outcome = try await outcome {
      try shop.git.run("merge", "-q", "--no-ff", "--no-edit", "topic")
    }
    // An unrelated pull request passes although it doesn't go live, but only if it changes nothing.
    let passes: Bool = outcome.isLive || request == .code
    let hasNewSecret: Bool = request == .secret
    try #require(
      status.hasPrefix("success") == passes || hasNewSecret && status.contains("provided that")
        || status.contains("no changes") && outcome.changed.isEmpty, "\(status)")
    try #require(!publishesRejected(outcome), "\(status)")
    if !passes, request == .edit {
      try #require(status.contains("blocked by"), "\(status)")
    }
    try #require(
      judged.compilation.diagnostics.hasErrors != passes
        || hasRecords && judged.merge?.missingFacts != nil
        || hasNewSecret && judged.verdict?.assumptions.isEmpty == false
        || judged.verdict?.isUnrelated == true && outcome.changed.isEmpty)
    try #require(
      agrees(withCluster.plan, with: outcome, of: request), "\(withCluster.plan.changes.map(\.key))"
    )
    try #require(
      agrees(withoutCluster.plan, with: outcome, of: request)
        || hasRecords && withoutCluster.merge.missingFacts != nil)
  }

  private func open(_ request: Request) async throws {
    try shop.git.run("switch", "-qC", "topic")
    switch request {
    case .edit: try shop.write(pick(["web/a", "web/b"]), newValue())
    case .stagedEdit: try shop.write(pick(["pay/a", "pay/b"]), newValue())
    case .code: try shop.git.write(["app.py": newValue()])
    case .secret:
      try shop.write("web/c", "!from file:" + pick(["missing", "present"]) + newValue())
    case .repair: try await restoreLiveFiles()
    }
    try shop.commit("Topic")
    try shop.git.run("switch", "-q", "main")
  }

  private func hasRecordsThatGitLacks(_ facts: SourceFacts) throws
    -> Bool
  {
    let waiting: [CommitID] = try shop.repository().commits(
      reachableFrom: shop.repository().resolve("main"), butNotFrom: facts.live?.commit)
    // Git takes a secret for live that was refused or held, so that its removal seems to expose it from then on.
    let hasHeldSecret: Bool = events.contains("merge secret") && !facts.rejections.isEmpty
    return waiting.contains { facts.rejections[$0] != nil } || hasHeldSecret
      || shop.store.writes.contains { $0.value.contains("secret.unopened".utf8) }
  }

  private func agrees(_ plan: ReconcilePlan, with outcome: Outcome, of request: Request) -> Bool {
    // A plan says so if it can't open a new secret.
    if request == .secret, plan.secretProblem != nil, !outcome.isLive { return true }
    let isRefused: Bool = plan.commits.last?.findings.isEmpty == false
    guard outcome.isLive else {
      return isRefused || plan.changes.isEmpty && [.code, .repair].contains(request)
    }
    let planned = Set(plan.changes.filter { $0.secret == nil }.map(\.key))
    let secrets = Set(plan.changes.filter { $0.secret != nil }.map(\.key))
    return !isRefused && planned == outcome.changed.subtracting(secrets)
  }
}
