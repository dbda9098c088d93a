import GitSource
import RecordModel
import Records
import TestSupport
import Testing

@testable import Reconciler

/// Random lives of a source whose keys accounts own, with the real reconciler, check and clients of the
/// providers. Invariants:
///
/// 11. A pull request's status passes exactly if an owner of each changed key has approved its present change.
/// 12. If it has passed, each merge method gives one revision and no refusal, and the trail has the approvers.
/// 13. No owned key gets a value without an approval, apart from on-call rollbacks and recorded overrides.
/// 14. An outage refuses nothing, and holds no on-call rollback.
/// 15. A first sync that can't confirm an approval publishes nothing.
extension SourceModelTests {
  @Test(.integration, arguments: first..<(first + seeds)) func approvalsDecide(seed: Int)
    async throws
  {
    let team = try ReviewedTeam(seed: seed)
    try await team.reconcile()
    for step in 1...6 {
      if team.chance(oneIn: 3) { team.restart() }
      switch team.pick(Array(0..<8)) {
      case 0: try await team.pushDirectly()
      case 1: try await team.rollBack(step: step)
      case 2: try await team.rebuild(step: step)
      default: try await team.propose(step: step)
      }
      let expected: [String: String] = try team.values(on: "main")
      try #require(team.store.values() == expected, "seed \(seed), step \(step)")
    }
  }
}

extension ReviewedTeam {
  fileprivate func propose(step: Int) async throws {
    let branch: String = "topic\(step)"
    let files: [String] = pick([["api"], ["db"], ["api", "db"]])
    try git.run("branch", branch, "main")
    if chance(oneIn: 2) { try commit(on: branch, by: "bob", "Harmless") { try edit("free") } }
    if chance(oneIn: 2) {
      try commit(on: branch, by: "ada", "Draft") { try edit(files[0], breaking: chance(oneIn: 2)) }
    }
    try commit(on: branch, by: pick(["bob", "ada", "ola"]), "Change") {
      for file in files { try edit(file) }
    }
    if chance(oneIn: 3) {
      try commit(on: branch, by: "bob", "Code") { try git.write(["main.c": branch]) }
    }
    let number: String = try provider.act("open", "bob", branch, "main")
    let approvers: Set<String> = try await review(number, of: branch, changing: files)
    let isApproved: Bool = files.allSatisfy {
      !approvers.isDisjoint(with: $0 == "api" ? members : ["cy"])
    }
    let status: CommitStatus = try await status()
    try #require(status.state == (isApproved ? .success : .pending), "\(status.description)")
    let before: String = try git.run("rev-parse", "main")
    // A provider offers no rebase that would drop a conflict's resolution.
    let isResolved: Bool = try !git.run("log", "--merges", "--cc", "--format=", "main..\(branch)")
      .isEmpty
    try provider.act(
      "merge", number, "cy", pick(["merge", "squash"] + (isResolved ? [] : ["rebase"])))
    guard isApproved else { return try await release(after: before) }
    allowed.formUnion(try values(on: branch).values)
    let report: ReconcileReport = try await reconcile()
    try #require(report.isTipLive && report.refused == 0 && report.revisions.count == 1)
    let origin: ChangeOrigin? = try await store.origins()["/prod/\(files[0])/a"]
    try #require(origin?.review?.approvers == approvers.sorted().map { "@" + $0 })
    try #require(origin?.review?.merger == "@cy" && origin?.pullRequest?.dropFirst() == number[...])
  }

  /// Lets people act on a pull request, and returns those whose approvals hold in the end.
  private func review(_ number: String, of branch: String, changing files: [String]) async throws
    -> Set<String>
  {
    var approvers: Set<String> = []
    for action in [0] + (0..<3).map({ _ in pick(Array(0..<10)) }) {
      let person: String = pick(["ada", "cy"])
      switch action {
      case 0, 1:
        for name in action == 0 && chance(oneIn: 2) ? ["ada", "cy"] : [person, "bob"] {
          try provider.act("review", number, name, "APPROVED")
          if name != "bob" { approvers.insert(name) }
        }
        // The clone keeps each head.
        _ = try await status()
      case 2:
        try provider.act("review", number, person, "CHANGES_REQUESTED")
        approvers.remove(person)
      case 3:
        try provider.act("dismiss", number, person)
        approvers.remove(person)
      case 4:
        try commit(on: branch, by: "ada", "Another value") { try edit(files[0]) }
        approvers = []
      case 5:
        // The conflict editor can change a value while it updates the branch.
        try git.run("branch", "-f", "scratch", branch)
        try commit(on: "scratch", by: "bob", "Resolved") {
          try git.run("merge", "-q", "--no-edit", "main")
          try edit(files[0])
        }
        try provider.act("update", number, git.run("rev-parse", "scratch^{tree}"))
        approvers = []
      case 6: try provider.act("review", number, person, "COMMENTED")
      default:
        try commit(on: "main", by: "bob", "Meanwhile") { try edit("free", key: "b") }
        try await reconcile()
        if action > 7 { try provider.act("update", number) }
      }
    }
    return approvers
  }

  fileprivate func pushDirectly() async throws {
    let before: String = try git.run("rev-parse", "main")
    try commit(on: "main", by: pick(["ada", "ola"]), "Direct") { try edit("api") }
    try await release(after: before)
  }

  /// Checks that unreviewed commits wait and are then refused, and releases the branch.
  private func release(after before: String) async throws {
    let first: ReconcileReport = try await reconcile()
    try #require(!first.isTipLive && first.refused == 0 && first.waitReason == .review(.records))
    if chance(oneIn: 2) {
      try #require(await reconcile(after: .seconds(61)).tipFindings?.first?.code == .ownerReview)
    }
    guard chance(oneIn: 3) else {
      try commit(on: "main", by: "bob", "Take it out") {
        try git.run("checkout", before, "--", ".")
      }
      return try #require(await reconcile().isTipLive)
    }
    try await override()
  }

  private func override() async throws {
    // With `overwritten: apply`, each waiting commit gets a revision.
    if let live: CommitID = try await RecordReader(store).head(of: Self.name)?.commit {
      let patches: String = try git.run("log", "--patch", "\(live)..main")
      allowed.formUnion(patches.matches(of: /value\d+/).map { String($0.output) })
    }
    allowed.formUnion(try values(on: "main").values)
    try #require(await reconcile(overriding: true).isTipLive)
    try #require(await RecordReader(store).headRecord(of: Self.name)?.reviewOverride?.by == "ola")
  }

  /// Merges a change of a key with its owner's approval, without a run.
  private func merge(_ file: String, on branch: String) throws {
    try git.run("branch", branch, "main")
    try commit(on: branch, by: "bob", "Change") { try edit(file) }
    let number: String = try provider.act("open", "bob", branch, "main")
    try provider.act("review", number, file == "api" ? members[0] : "cy", "APPROVED")
    try provider.act("merge", number, "bob", "squash")
    allowed.formUnion(try values(on: "main").values)
  }

  fileprivate func rollBack(step: Int) async throws {
    let good: [String: String] = store.values()
    try merge("api", on: "bad\(step)")
    let bad: String = try git.run("rev-parse", "main")
    try await reconcile()
    let isOnCall: Bool = !chance(oneIn: 3)
    if isOnCall { try merge("db", on: "waiting\(step)") }
    try commit(
      on: "main", by: isOnCall ? "ola" : "ada", "Revert \"Change\"\n\nThis reverts commit \(bad)."
    ) {
      try git.run("revert", "--no-commit", bad)
    }
    guard isOnCall else { return try await release(after: bad) }
    try provider.act("down", "1")
    for pause in [1, 100] {
      let report: ReconcileReport = try await reconcile(after: .seconds(pause))
      try #require(store.values() == good && report.refused == 0 && report.state.kind == .stale)
    }
    try provider.act("down", "0")
    try #require(await reconcile().isTipLive)
  }

  /// The store and the reconciler's memory are lost after an approver has left the team.
  fileprivate func rebuild(step: Int) async throws {
    try merge("api", on: "last\(step)")
    try await reconcile()
    members = members == ["ada"] ? ["cy"] : ["ada"]
    try provider.act("team", members[0])
    store = VersionedStore()
    restart()
    await #expect { try await reconcile() } throws: { "\($0)".contains("--without-review") }
    try #require(store.values().isEmpty)
    guard chance(oneIn: 2) else { return try await override() }
    try await SourceOperator(store, clock: clock).setSuspended(
      false, of: Self.name, by: "ola", reason: "checked",
      withoutReview: CommitID(git.run("rev-parse", "main")))
    try #require(await reconcile().isTipLive)
  }
}
