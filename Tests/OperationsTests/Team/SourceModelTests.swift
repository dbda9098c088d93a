import Foundation
import Operations
import TestSupport
import Testing

/// Random lives of a source, with the real reconciler, planner and console. The oracles are plain
/// `git`, a compilation from scratch, and the four rules in
/// Documentation/decisions/reconciler.md#a-rollback-goes-first. Invariants:
///
/// 1. Unless a rollback is ahead of the branch, the live keys are those of the live commit.
/// 2. Each live value traces to the commit that wrote it, and to its merger and pull request.
/// 3. A pull request's checks give the reconciler's verdict and key diff, for each merger, and
///    for each merge method that they don't warn of.
/// 4. A rollback restores what its revision changed, and changes no other value and no code.
/// 5. It goes first exactly if the settings say so, and a message alone achieves nothing.
/// 6. No revision has a value that was rolled back, or that the branch took back in time.
/// 7. The CLI and the console name the same live commit, and plan the same rollback.
/// 8. No diff, plan, preview, diagnostic, record or history has a secret.
/// 9. After a restore or a rebuild, the source is lagging until it has the values from before.
/// 10. After every step, each commit's outcome agrees with `OutcomeOracle`, and no value that the store lacks can be promoted.
@Suite(.onSeparateThreads) struct SourceModelTests {
  static let first: Int = setting("MODEL_FIRST") ?? 1
  static let seeds: Int = setting("MODEL_SEEDS") ?? 6

  static func setting(_ name: String) -> Int? {
    ProcessInfo.processInfo.environment[name].flatMap { Int($0) }
  }

  /// Prints the extent of an oracle's checks in a long run.
  static func report(_ oracle: OutcomeOracle) {
    if setting("MODEL_SEEDS") != nil { print(oracle.summary) }
  }

  @Test func aRevertEndsAHoldAlthoughItsDocumentHasChanged() async throws {
    let team = try Team(seed: 1)
    try await team.reconcile()
    let edit: Team.Edit = try team.changeKey(in: "doc", named: "a")
    try team.commit("Harmful")
    try await team.reconcile()
    try await team.rollBackInEmergency(.undoLatest)
    team.banned.insert(edit.new)
    let later: Team.Edit = try team.changeKey(in: "doc", named: "h")
    try team.commit("Unaware of the incident")
    try team.git.run("revert", "--no-edit", "HEAD~")
    try await team.reconcile()
    #expect(team.values()["/doc/list"]?.contains(later.new) == true)
  }

  @Test(.integration, arguments: first..<(first + seeds)) func theInvariantsHold(seed: Int)
    async throws
  {
    let team = try Team(seed: seed)
    do {
      try await team.reconcile()
      let disaster: Int = team.pick(Array(1...7))
      for number in 1...7 {
        if number == disaster { try await team.loseStore() }
        try await team.takeRandomStep(number: number)
        try await team.outcomes.check(team)
      }
      Self.report(team.outcomes)
    } catch {
      Issue.record(
        "seed \(seed), \(team.lastIncident): \(error is ExpectationFailedError ? "see above" : "\(error)")"
      )
    }
  }

  @Test func secretsStayHidden() async throws {
    let team = try Team(seed: 1)
    try await team.sealLater(number: 1)
    try await team.exposeInSOPS()
  }

  @Test func aForcePushBringsBackAMergedValue() async throws {
    let team = try Team(seed: 1)
    try await team.reconcile()
    try team.git.run("switch", "-qC", "topic")
    try team.changeKey(in: "db", named: "h")
    try team.commit("Topic")
    try team.git.run("switch", "-q", "main")
    try team.merge(number: 1, by: "merge")
    try team.changeKey(in: "db", named: "h")
    try await team.forcePush()
  }
}
