import Compiler
import Daemon
import GitSource
import RecordModel
import Records

extension RollbackCommand {
  /// - Throws: `CommandFailure` if the commit to revert is relative to a HEAD that lacks the latest commits.
  func checkHead(of repository: GitRepository, isNotBehind tip: CommitID) throws {
    guard commit?.prefix(while: { !"^~".contains($0) }) == "HEAD",
      case let head = try repository.resolve(), head != tip,
      try repository.isAncestor(head, of: tip)
    else { return }
    throw CommandFailure(
      .no,
      "nothing was written, because HEAD (\(head.short)) is behind the remote (\(tip.short)). Pull, or name a revision from 'configsync log'"
    )
  }

  /// - Throws: `CommandFailure` if the rollback would do something other than what was asked.
  func checkOutcome(
    of rollback: Rollback, for source: RollbackSource, in repository: GitRepository,
    cache: CompileCache
  ) throws {
    guard source.status != nil || rollback.nestedSources.isEmpty else {
      throw CommandFailure(
        .unknown,
        "nothing was written: the repository's root has no configsync.yaml. Name the source's "
          + "directory with --path: \(printableLine(Rollback.list(rollback.nestedSources)))")
    }
    if let mismatch: String = rollback.mismatch {
      throw CommandFailure(
        .no,
        "nothing was written, because \(printableLine(mismatch)). To restore all keys instead, use "
          + "--to \(rollback.earlier.short). To skip this check, add --force")
    }
    guard to == nil || !source.rejected.contains(rollback.earlier) else {
      throw CommandFailure(
        .no,
        "nothing was written, because commit \(rollback.earlier.short) was rejected and never live. Pick one from 'configsync log', or add --force"
      )
    }
    // A failed rollout holds later commits, so its commit can't come along.
    guard to == nil, !rollback.changesNothing, let status = source.status,
      let live: CommitID = status.head?.commit,
      let rejected: CommitID = try rollback.carried(
        of: source.rejected.filter { $0 != status.rollout?.record.failure?.commit }, after: live,
        in: repository, cache: cache)
    else { return }
    throw CommandFailure(
      .no,
      "nothing was written, because the rollback would make the changes of the rejected commit "
        + "\(rejected.short) live. To revert those too, add --with-waiting")
  }

  /// - Parameter live: the live commit, if the reconciler has refused later ones.
  /// - Throws: `CommandFailure` if the reconciler would refuse the commit.
  func check(
    _ written: CommitID, of target: CommitID, returningTo earlier: CommitID, live: CommitID?,
    in repository: GitRepository, cache: CompileCache
  )
    async throws
  {
    let refusal: RollbackRefusal?
    do {
      let judged = try await JudgedTree(
        of: written.text, in: repository, since: live?.text, cache)
      judged.noteMissingParent()
      refusal = try await RollbackRefusal(
        of: judged, commit: written,
        returningTo: live ?? earlier, in: repository)
    } catch {
      // The commit is written even if it can't be checked: the operator may be handling an
      // incident.
      return printError(
        "note: can't determine whether the reconciler will accept the commit: \(error)")
    }
    guard let refusal, let first = refusal.errors.first else { return }
    let more: String = refusal.errors.count > 1 ? " (and \(refusal.errors.count - 1) more)" : ""
    throw CommandFailure(
      .no,
      "nothing was written, because the reconciler would refuse this rollback: "
        + "\(printableLine(path.prefix + first.span.file)): \(printableLine(first.message)) "
        + "[\(first.code.rawValue)]\(more). \(advice(refusal.remedy, target: target))")
  }

  private func advice(_ remedy: RollbackRefusal.Remedy, target: CommitID) -> String {
    switch remedy {
    case .allowPrune: "To delete these keys, add --allow-prune"
    case .allowPlaintext: "To publish the value in plaintext again, add --allow-plaintext"
    case .exemptRollbacks:
      "This rule limits the change, not its result. To exempt rollbacks from such rules, commit "
        + "\(publishes ? "and push " : "")'rollbacks: exempt' to configsync.yaml, then run "
        + "'\(command(for: target))'"
    case .restoreRecentValues(let commits):
      "'rollbacks: exempt' only covers values that were live in the last \(commits) commits. "
        + "Make the change in smaller steps, or change the policy in the same commit"
    case .askOwner:
      "Only owners and the people in 'onCall' may roll back keys, and only owners may roll back "
        + "permissions (--to leaves those as they are). If no one is available, run 'configsync rollback "
        + "--emergency --reason TEXT'"
    case .fixErrors:
      "Rollbacks are never exempt from this check. If another commit has caused the error, return "
        + "to a revision from 'configsync log' with --to. Otherwise, fix it in a commit of your own"
    }
  }
}
