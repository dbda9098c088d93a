import Checkout
import Compiler
import ConfigSyncClient
import Daemon
import GitSource
import Operations
import Reconciler
import RecordModel
import Records

/// The rollback that goes through Git.
extension RollbackCommand {
  func rollBack(_ rollback: RollbackDelivery) async throws {
    if rollback.branch == nil, !dryRun { try rollback.repository.checkCleanWorkingTree() }
    var decision = try await rollback.plan(repeatedBy: command)
    let facts: CommitFacts = try rollback.repository.facts(of: decision.commit)
    var report = RollbackReport(
      source: rollback.source?.name, preview: decision.preview, form: form)
    report.commit = dryRun && decision.isNew ? nil : decision.commit
    report.printPreview(
      title: decision.isNew
        ? (dryRun ? "" : facts.commit.short + "  ") + facts.subject
        : "nothing to roll back in Git: the branch already has this rollback")
    guard !dryRun else { return try report.finishDryRun() }
    if decision.isNew {
      let action: String =
        rollback.branch.map {
          flags.pullRequest == nil ? "Push this to '\($0)'" : "Open a pull request"
        }
        ?? "Commit this"
      let others: String = decision.preview.sharedChanges.isEmpty ? "" : " and the other sources"
      try confirm(
        action + (rollback.source.map { " for source \($0.name)\(others)" } ?? ""),
        preview: decision.preview)
    }
    let handover: Handover = try await rollback.publish(&decision, repeatedBy: command)
    report.add(handover, of: decision.commit)
    try await report.finish(rollback.outcome(of: decision, after: handover))
  }

  func failure(of refusal: SharedRollback, in source: String?) -> CommandFailure {
    let lines: [String] = refusal.changes.flatMap {
      ValueChange(old: $0.old, new: $0.new, types: $0.types).lines(
        key: printableLine($0.key), .plain)
    }
    return CommandFailure(
      .no,
      (["nothing was written, because this would also change the keys of other sources:"]
        + lines.map { "  " + $0 }
        + [
          ClusterOptions.addressing(
            "To accept that, run '\(refusal.command)'. To restore only this source's values, use --emergency --reason TEXT",
            source: source)
        ]).joined(separator: "\n"))
  }

  /// Returns a command line that repeats this rollback, even after the branch has moved.
  private func command(for target: CommitID) -> String {
    let words: [String?] = [
      "configsync rollback", to == nil ? nil : "--to",
      name?.allSatisfy(\.isNumber) == true ? name : target.short,
      restoreSecrets ? "--restore-secrets" : nil, keepSecrets ? "--keep-secrets" : nil,
      shared ? "--shared" : nil,
      withWaiting ? "--with-waiting" : nil, allowPrune ? "--allow-prune" : nil,
      allowPlaintext ? "--allow-plaintext" : nil, force ? "--force" : nil,
      flags.repo == "." ? nil : "--repo \(flags.repo)",
      flags.path?.path.map { "--path \($0)" }, flags.source.map { "--source \($0)" },
      flags.branch.map { "--branch \($0)" }, flags.push ? "--push" : nil,
      flags.pullRequestFlag,
      flags.forgeApi.map { "--forge-api \($0)" }, flags.wait ? "--wait" : nil,
      flags.timeout.map { "--timeout \($0)" },
      cluster.flags.endpoints.map { "--endpoints \($0)" }, reason.map { _ in "--reason TEXT" },
      yes ? "--yes" : nil, dryRun ? "--dry-run" : nil,
    ]
    return printableLine(words.compactMap { $0 }.joined(separator: " "))
  }
}
