import Checkout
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

/// Ordinary work.
extension Team {
  func takeRandomStep(number: Int) async throws {
    switch pick(Array(0..<20)) {
    case 0: try await breakMain()
    case 1: try await rejectCommit()
    case 2: try await drift(key: "/web/" + String(Array("abcde")[number % 5]))
    case 3: try await forcePush()
    case 4: try await abandonDraft()
    case 5: try await mislead()
    case 6: try await changeOtherSource()
    case 7: try await editFormats()
    case 8...11: try await pullRequest(number: number)
    case 18: try await sealLater(number: number)
    case 19: try await exposeInSOPS()
    default: try await Incident(of: self, number: number).run()
    }
  }

  func pullRequest(number: Int) async throws {
    try git.run("switch", "-qC", "topic")
    try changeKey(in: "api")
    if chance(oneIn: 3) { try edit("api") { $0 + Self.typo } }
    // Dan owns nothing, so a key passes only if an owner changes it after him.
    let opener: String = pick(["ann", "ann", "bo", "dan"])
    let title: String = "Start" + (chance(oneIn: 3) ? " [allow-prune]" : "")
    try commit(title, by: opener)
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
    let isAccepted: Bool
    if checksItself {
      isAccepted = try await mergeAsPredicted(number: number, title: title, openedBy: opener)
    } else {
      try merge(number: number, by: opener == "dan" ? "merge" : nil)
      isAccepted = try await reconcile().isTipLive
    }
    guard !isAccepted, opener == "dan" else { return }
    try git.run("revert", "--no-commit", "-m", "1", "HEAD")
    try commit("Take it out again")
    try await reconcile()
  }

  /// Merges the pull request, and compares the result with its checks.
  ///
  /// - Returns: true if the checks have passed.
  private func mergeAsPredicted(number: Int, title: String, openedBy opener: String) async throws
    -> Bool
  {
    // Without these facts, the checks would only say what a squash depends on.
    var request = PullRequestFacts(title: title)
    request.opener = opener + "@example.com"
    let (predicted, warnings) = try await prediction(for: request)
    let method: String = pick(
      ["merge"] + ["squash", "rebase"].filter { !warnings.contains("it is " + $0) })
    // Only a merge commit has the verdict of a failed check, and only if the merger owns nothing.
    try merge(
      number: number, by: predicted == nil ? "merge" : method,
      as: predicted == nil ? "mia" : pick(["mia", "ada"]))
    let report: ReconcileReport = try await reconcile()
    try #require(predicted == (report.head == report.tip ? values() : nil))
    return predicted != nil
  }

  /// Returns the live keys with the plan's changes; nil if the checks fail.
  private func prediction(for request: PullRequestFacts) async throws -> (
    values: [String: String]?, warnings: String
  ) {
    let cache = CompileCache()
    let merge = try await PredictedMerge(
      of: "topic", into: "main", in: repository(), trusting: TrustedSigners(), pullRequest: request,
      cache: cache)
    let verdict: MergeVerdict? = try await merge.verdict()
    let plan: ReconcilePlan = try await merge.plan(
      by: SourceReconciler(
        source: merge.source, target: VersionedStore(), clock: clock, cache: cache),
      ReconcileOptions(), following: verdict)
    let isValid: Bool =
      try await JudgedTree(of: "topic", in: repository(), since: "main", cache).compilation.keySpace
      != nil
    try #require(isValid == plan.commits.last?.findings.isEmpty)
    guard isValid else { return (nil, "") }
    let planned: [String: String] = plan.changes.reduce(into: values()) {
      $0[$1.key] = $1.new.map { String(decoding: $0.bytes, as: UTF8.self) }
    }
    return (
      planned,
      (verdict?.diagnostics ?? []).filter { $0.severity == .warning }.map(\.message).joined()
    )
  }

  func merge(number: Int, by method: String? = nil, as merger: String = "mia") throws {
    switch method ?? pick(["merge", "squash", "rebase"]) {
    case "merge":
      for id in try git.run("rev-list", "main..topic").split(separator: "\n") {
        merges[String(id)] = ["Mia", "#\(number)"]
      }
      try git.run(
        "-c", "user.name=Mia", "-c", "user.email=\(merger)@example.com", "merge", "-q", "--no-ff",
        "-m",
        "Merge pull request #\(number) from topic", "topic")
    case "squash":
      let messages: String = try git.run("log", "--reverse", "--format=* %B", "main..topic")
      let first: [Substring] = try git.run(
        "log", "--reverse", "--format=%an <%ae>%n%s", "main..topic"
      ).split(separator: "\n")
      try git.run("merge", "-q", "--squash", "topic")
      // GitHub keeps the commits' messages, and GitLab only the title.
      let body: String =
        chance(oneIn: 2) ? "\n\n\(messages)\n\n---------\n\nCo-authored-by: D <d@e>" : ""
      try git.run(
        "-c", "user.name=Mia", "-c", "user.email=\(merger)@example.com", "commit", "-q",
        "--allow-empty", "--author", String(first[0]), "-m", "\(first[1]) (#\(number))" + body)
      merges[try repository().resolve().text] = ["Mia", "#\(number)"]
    default: try git.run("-c", "user.email=\(merger)@example.com", "cherry-pick", "main..topic")
    }
  }

  func breakMain() async throws {
    try changeKey(in: pick(["api", "db"]))
    try edit("api") { $0 + Self.typo }
    try commit("Oops")
    try await reconcile()
  }

  /// Commits a change that goes live with everything that was refused before it.
  @discardableResult
  func repair() throws -> Edit {
    try edit("api") { $0.replacing(Self.typo, with: "") }
    let change: Edit = try changeKey(in: "db")
    try git.write(["src/main.c": newValue()])
    try commit("Repair" + Self.trailer)
    return change
  }

  func rejectCommit() async throws {
    try changeKey(in: "db")
    try await SourceOperator(store, clock: clock).reject(
      commit("Doubtful"), of: "default", by: "Ola", reason: "wait")
    try await reconcile()
    try git.run("revert", "--no-edit", "HEAD")
    try repair()
    try await reconcile()
  }

  func drift(key: String, mayCommit: Bool = true) async throws {
    _ = store.commit(
      StoreTransaction(fences: [], puts: [(Array(key.utf8), Array("manual".utf8))], deletes: []))
    if mayCommit, chance(oneIn: 2) { try repair() }
    try await reconcile()
    try #require(values()[key] != "manual")
  }

  func forcePush() async throws {
    try repair()
    try await reconcile()
    try git.run("reset", "-q", "--hard", "HEAD^")
    try repair()
    try await reconcile(acceptsRewrite: true)
  }

  /// A value is tried and taken back before the reconciler sees it.
  func abandonDraft() async throws {
    try await settle()
    let isSuspended: Bool = chance(oneIn: 2)
    if isSuspended { try await setSuspended(true) }
    let file: String = pick(["db", "doc"])
    let draft: Edit = try changeKey(in: file)
    try changeKey(in: file, named: "h")
    try commit("Try something")
    banned.insert(draft.new)
    if isSuspended { try await reconcile() }
    try changeKey(in: "web")
    let between: CommitID = try commit("Unrelated")
    try edit(file) { $0.replacing(draft.new, with: draft.old) }
    try commit("Address the review")
    try changeKey(in: "api")
    try commit("Later")
    if isSuspended { try await setSuspended(false) }
    let report: ReconcileReport = try await reconcile()
    try #require(report.head == report.tip && report.revisions.count == 2)
    try #require(
      await HistoryResolver(records: records, source: Self.name, meaning: .change).revision(
        ofCommit: between.text)
        == report.revisions[0])
  }

  /// Neither a message without the values nor the values without a message pass a freeze.
  func mislead() async throws {
    try await settle()
    let change: Edit = try changeKey(in: "db")
    let target: CommitID = try commit("Change")
    try await reconcile()
    let before: [String: String] = values()
    calendar.isFrozen = true
    try edit("db") { $0.replacing(change.new, with: change.old) }
    if chance(oneIn: 2) {
      try commit("Use the earlier value")
    } else {
      try changeKey(in: "web")
      try commit("Revert \"Change\"\n\nThis reverts commit \(target).")
    }
    try await reconcile()
    try #require(values() == before)
    calendar.isFrozen = false
    try await reconcile()
  }

  /// Another source of the repository writes a revision, which is none of this one's.
  func changeOtherSource() async throws {
    try git.commit(
      [
        "other/configsync.yaml": "apiVersion: configsync/v1\nprefix: /other/\n",
        "other/a.yaml": "a: \(newValue())\n",
      ], "Other")
    let source = GitConfigSource(
      try GitRepository(git.path, directory: #require(SourceDirectory("other"))), branch: "main")
    let reconciler = SourceReconciler(source: source, target: store, clock: clock)
    var report: ReconcileReport = try await reconciler.run(ReconcileOptions(name: "other"))
    // A restore has suspended this source, too.
    if report.suspension?.isAfterRestore == true {
      try await SourceOperator(store, clock: clock).setSuspended(
        false, of: "other", by: "Ola", reason: "restored")
      report = try await reconciler.run(ReconcileOptions(name: "other"))
    }
    let revision: Int64 = try #require(report.revisions.last)
    await #expect(throws: HistoryResolver.Failure.otherSource(revision: revision, source: "other"))
    {
      try await plan(.restore(.revision(revision)))
    }
    try await reconcile()
  }
}
