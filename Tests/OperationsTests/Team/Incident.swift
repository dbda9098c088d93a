import Compiler
import Daemon
import Foundation
import GitSource
import Operations
import Reconciler
import RecordModel
import Records
import TestSupport
import Testing

/// A bad commit goes live, other things happen, and the on-call engineer reverts it.
final class Incident {
  /// The events between the bad commit and its revert, in the order in which they happen.
  private enum Event: CaseIterable {
    case colleague, codeCommits, waitingRollout, emergency, rejection, brokenMain, freeze,
      suspension
  }

  private enum Method: CaseIterable {
    case gitRevert, pullRequest, gitPull, planner, afterManualFix
  }

  /// The subject of a commit that restores a value without claiming to be a revert.
  static let manualFix: String = "Back to the earlier value"

  private let team: Team
  private let number: Int
  private let file: String
  private let events: [Event]
  private let method: Method
  private var edit = Team.Edit(old: "", new: "")
  private var addedKey: String?
  /// The commit that made the change, and the revision at which it went live.
  private var culprit: String = ""
  private var revision: Int64 = 0
  private var rejected: CommitID?

  init(of team: Team, number: Int) {
    self.team = team
    self.number = number
    file = team.pick(["db", "doc", "shop"])
    events = Event.allCases.filter {
      team.chance(oneIn: 3) && ($0 != .waitingRollout || team.isStaged)
    }
    method = team.pick(Method.allCases)
    team.lastIncident = "\(team.policy), \(file), \(events.map { "\($0)" }), \(method)"
  }

  func run() async throws {
    try await team.settle()
    try await shipBadCommit()
    for event in events {
      try await cause(event)
      // Otherwise the reconciler is down.
      if event == .colleague || !team.chance(oneIn: 4) { try await team.reconcile() }
    }
    let before: [String: String] = team.values()
    let attempt: Int64? = try await team.status().rollout?.record.attempt
    try await revert(expectingObstacle: events.contains(.suspension))
    if events.contains(.suspension) {
      try await team.reconcile()
      try #require(team.values() == before)
      try await team.setSuspended(false)
    }
    let report: ReconcileReport = try await team.reconcile()
    try #require(team.values() == undone(before))
    team.banned.insert(edit.new)
    if let attempt, Set(events).isSubset(of: [.colleague, .codeCommits, .waitingRollout]),
      method != .gitPull
    {
      try #require(report.rollout?.attempt == attempt, "the other team's rollout continues")
    }
    try await recover()
  }

  private func undone(_ values: [String: String]) -> [String: String] {
    values.filter { $0.key != addedKey }.mapValues { $0.replacing(edit.new, with: edit.old) }
  }

  private func shipBadCommit() async throws {
    let isPulled: Bool = team.chance(oneIn: 3)
    try team.git.run("branch", "-f", "topic")
    if isPulled {
      try team.changeKey(in: "web")
      try team.commit("Pushed first")
      try await team.reconcile()
    }
    try team.git.run("switch", "-q", "topic")
    edit = try team.changeKey(in: file)
    if file == "db", team.chance(oneIn: 2) {
      try team.edit(file) { "x\(number): \(team.newValue())\n" + $0 }
      addedKey = "/db/x\(number)"
    }
    culprit = try team.commit(team.pick(["Harmful", "Harmful (#1)\n\n* Revert \"Trace\""])).text
    try pullAndPush()
    try await team.skipRollouts()
    revision = try #require(await team.status().head?.revision)
    try #require(team.values().values.joined().contains(edit.new))
    guard team.checksItself else { return }
    try #require(
      await team.values(of: team.plan(.undo(.name("HEAD"))).commit) == undone(team.values()))
  }

  /// Merges main into the current branch, which then becomes main.
  private func pullAndPush() throws {
    try team.git.run("merge", "-q", "--no-edit", "main")
    try team.git.run("switch", "-qC", "main")
  }

  private func cause(_ event: Event) async throws {
    switch event {
    case .colleague:
      try team.changeKey(
        in: file == "shop" ? "web" : file, named: file == "doc" ? team.pick(["h", "n"]) : "h")
      try team.commit("Unaware of the incident")
    case .codeCommits:
      for _ in 0..<3 {
        try team.git.commit([team.directory + "src/main.c": team.newValue()], "Code")
      }
    case .waitingRollout:
      try team.changeKey(in: "pay")
      try team.commit("Awaits approval")
    case .emergency:
      let expected: [String: String] = undone(team.values())
      for _ in 0..<2 { try await team.rollBackInEmergency(.undo(.revision(revision))) }
      try #require(team.values() == expected)
      team.banned.insert(edit.new)
    case .rejection:
      team.banned.insert(try team.changeKey(in: "web", named: "g").new)
      let commit: CommitID = try team.commit("Doubtful")
      rejected = commit
      try await SourceOperator(team.store, clock: team.clock).reject(
        commit, of: Team.name, by: "Ola", reason: "no")
    case .brokenMain:
      try team.edit("api") { $0 + Team.typo }
      try team.commit("Oops")
    case .freeze: team.calendar.isFrozen = true
    case .suspension: try await team.setSuspended(true)
    }
  }

  private func checkPlans(changing changed: [String], expectingObstacle: Bool) async throws {
    let decision: RollbackPlanner.Decision = try await team.plan(.undo(.revision(revision)))
    try #require(decision.preview.changes?.map(\.key) == changed)
    try #require(await team.consoleRollback(of: revision) == changed)
    try #require(
      (decision.refusal != nil || !decision.preview.waits.isEmpty)
        == (expectingObstacle && !changed.isEmpty))
  }

  private func revert(expectingObstacle: Bool) async throws {
    let live: [String: String] = team.values()
    let restored: [String: String] = undone(live)
    let changed: [String] = live.filter { restored[$0.key] != $0.value }.keys.sorted()
    if team.checksItself {
      try await checkPlans(changing: changed, expectingObstacle: expectingObstacle)
    }
    if method == .afterManualFix, rejected == nil, !changed.isEmpty {
      try team.edit(file) { $0.replacing(edit.new, with: edit.old) }
      try team.commit(Self.manualFix)
      try await team.git.run(
        "merge", "-q", "--ff-only", team.plan(.undo(.revision(revision))).commit.text)
      return
    }
    if method == .planner {
      try await team.git.run(
        "merge", "-q", "--ff-only", team.plan(.undo(.revision(revision))).commit.text)
      guard team.checksItself else { return }
      try #require(
        await !team.plan(.undo(.name("HEAD"))).isNew, "a repeated rollback changes nothing")
      return
    }
    try team.git.run("switch", "-qC", "topic", method == .gitPull ? culprit : "main")
    try team.git.run(
      "-c", "user.email=ola@example.com", "revert", "--no-edit", culprit)
    guard method == .pullRequest else { return try pullAndPush() }
    try team.git.run("switch", "-q", "main")
    try team.merge(number: number)
  }

  /// Removes the obstacles. The bad value must not return on the way.
  private func recover() async throws {
    team.calendar.isFrozen = false
    if events.contains(.emergency), team.chance(oneIn: 2) {
      try await team.setSuspended(false, isForced: true)
    }
    // The clock stands still, and a key is corrected only five times an hour.
    try await team.drift(key: number.isMultiple(of: 2) ? "/web/f" : "/pay/f", mayCommit: false)
    if let rejected { try team.git.run("revert", "--no-commit", rejected.text) }
    // If no valid commit had the restored value, only an override accepts another one for its key.
    if try team.repair().old == edit.old, try await team.status().emergency != nil {
      try await team.setSuspended(false, isForced: true)
    }
    try await team.skipRollouts()
    try #require(try team.values() == team.values(of: team.repository().resolve()))
    try #require(await team.status().problems(now: 0).map(\.message) == [])
  }
}
