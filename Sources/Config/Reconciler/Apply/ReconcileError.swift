public import RecordModel

/// An error that kept the reconciler from bringing a source into the store.
public enum ReconcileError: Error, Hashable, Sendable, CustomStringConvertible {
  /// The branch no longer contains the commit that the store holds.
  case rewritten(head: CommitID, tip: CommitID)
  /// The store holds a commit that is not on the branch yet: it was applied from a clone and not
  /// pushed.
  case ahead(head: CommitID, tip: CommitID)
  /// The branch was rewritten, and the source no longer has the commit that the store holds, so its
  /// settings can't be read. They would limit the new commits.
  case lostHead(CommitID)
  /// The store has other sources, but none of the name in configsync.yaml. An operator must confirm
  /// that this one is new.
  case unnamed(String, others: [String])
  /// The store's source follows another branch than the one that was read.
  case otherBranch(source: String, follows: String, branch: String?)
  /// The live commit was read from another directory of the repository; nil stands for the root.
  case otherDirectory(source: String, live: String?, given: String?)
  /// A run was given other entries, or another treatment of access.yaml, than the source has. Both are flags.
  case otherScope(source: String, recorded: String, given: String)
  /// The source's scope can't be changed now.
  case scopeKept(source: String, reason: String)
  /// The newest commit gives the source another name than before.
  case renamed(from: String, to: String)
  /// A record that the program keeps in the store can't be decoded.
  case record(key: String)
  /// Another writer changed the source's records or keys first; the transaction had no effect.
  case fenced(source: String)
  /// Another source publishes under the same prefix, or one of the prefixes lies inside the other.
  case overlaps(prefix: String, other: String, otherPrefix: String)
  case unknownCommit(String)
  /// A saved plan no longer matches the branch or the store.
  case stale(String)
  /// The commit can't be rejected: the store has applied it.
  case alreadyApplied(CommitID)
  /// The source can't be removed: a reconciler works on it.
  case reconciled(source: String, by: String)
  /// A running reconciler stages the source's commits by settings that this run lacks.
  case stagedElsewhere(source: String)
  /// A first sync can't tell whether a commit was live before.
  case unconfirmed(String)
  /// Commits must be signed, and no keys are trusted.
  case noSigners
  case target(StoreFailure)
  /// A commit could not be judged, or the commit that the store holds could not be compiled. The
  /// text says why.
  case uncompiled(String)

  /// True if the answer is a definite no; false if no answer could be found.
  public var isRefusal: Bool {
    switch self {
    case .rewritten, .ahead, .lostHead, .unnamed, .renamed, .otherBranch, .otherDirectory, .fenced,
      .overlaps, .otherScope, .scopeKept,
      .alreadyApplied, .stale, .reconciled, .stagedElsewhere, .unconfirmed:
      true
    case .target(let failure): failure.kind == .refused
    case .unknownCommit, .noSigners, .record, .uncompiled: false
    }
  }

  public var description: String {
    switch self {
    case .rewritten(let head, let tip):
      "the live commit \(head.short) is not in the history of \(tip.short): the branch was "
        + "rewritten. Nothing was changed. Review both commits, then confirm with "
        + "--accept-rewrite"
    case .ahead(let head, let tip):
      "the store is ahead of the branch: the live commit \(head.short) comes after "
        + "\(tip.short), and was applied from a clone. Push it ('git push') and reconciliation "
        + "resumes automatically, or discard it with --accept-rewrite"
    case .lostHead(let head):
      "the branch was rewritten, and the live commit \(head.short) is not in the clone, so "
        + "its settings can't be enforced on later commits. Fetch that commit, or also pass "
        + "--accept-lost-head"
    case .unnamed(let name, let others):
      "the store has no source '\(name)'; its sources are "
        + "\(others.joined(separator: ", ")). Nothing was changed. To create a new source, "
        + "pass --source \(name). If the name in configsync.yaml was changed, pass the source's "
        + "existing name with --source"
    case .otherBranch(let source, let follows, let branch):
      "source '\(source)' follows the branch '\(follows)', but the current branch is "
        + "\(branch.map { "'\($0)'" } ?? "none"). Nothing was changed. Merge your commits into "
        + "that branch; 'configsync plan' shows their effect. To make the source follow another branch, "
        + "name both with --source and --rev"
        + (follows == "HEAD"
          ? ". If this is the default branch, run 'git remote set-head origin --auto'" : "")
    case .otherDirectory(let source, let live, let given):
      "source '\(source)' has the path '\(live ?? ".")', not '\(given ?? ".")'. Nothing was changed. "
        + "Pass --path \(live ?? "."), or name another source with --source. To move the source, "
        + "apply the commit that moves it with --accept-rewrite --accept-lost-head"
    case .otherScope(let source, let recorded, let given):
      "source '\(source)' has the settings \(recorded), but this run has \(given). Nothing was changed. "
        + "Pass \(recorded), or set 'only' and 'access' in the reconciler's config file. To change "
        + "the source instead, run 'configsync source set \(source) \(given) --reason TEXT'"
    case .scopeKept(let source, let reason):
      "the settings of source '\(source)' were not changed, because \(reason)"
    case .renamed(let old, let new):
      "the latest commit renames the source from '\(old)' to '\(new)'. Nothing was changed. "
        + "A source keeps its name in the store: pass that name with --source"
    case .record(let key): "the record '\(key)' in the store is corrupt"
    case .stagedElsewhere(let source):
      "the reconciler of source '\(source)' stages commits as its config file says. Nothing was "
        + "changed. Push the commit and run 'configsync wait', or pass that file with "
        + "--rollout-config. If that reconciler is gone, run 'configsync source retire'"
    case .fenced(let source):
      "another reconciler moved the head of source '\(source)' concurrently; this commit was "
        + "not applied"
    case .overlaps(let prefix, let other, let otherPrefix):
      "the source's prefix '\(prefix)' overlaps the prefix '\(otherPrefix)' of source "
        + "'\(other)': sources may not overlap, unless the outer one lists the inner prefix under 'delegate', or is narrowed with 'configsync source set'"
    case .unknownCommit(let text): "there is no commit '\(text)' on the branch"
    case .stale(let reason):
      "the plan is outdated: \(reason). Nothing was changed; create a new plan"
    case .alreadyApplied(let commit):
      "commit \(commit.short) has already been applied: revert it with 'configsync rollback "
        + "\(commit.short)'"
    case .reconciled(let source, let holder):
      "the reconciler \(holder) is active for source '\(source)': first stop it, or remove "
        + "the source from its config file"
    case .noSigners:
      "signed commits are required, but no signing keys are trusted: specify them with "
        + "--ssh-signers or --openpgp-signers"
    case .target(let failure): ReconcileError.describe(failure)
    case .uncompiled(let reason), .unconfirmed(let reason): reason
    }
  }
}

extension ReconcileError {
  private static func describe(_ failure: StoreFailure) -> String {
    switch failure.kind {
    case .unknownOutcome:
      "it is unknown whether the commit was applied: \(failure). It is safe to run the "
        + "command again"
    case .unavailable where failure.cause == .overloaded:
      "the store is overloaded; retry later: \(failure)"
    case .unavailable: "the store can't be reached: \(failure)"
    case .refused: "the store refused the commit: \(failure)"
    }
  }

  /// The commit that the store holds, if the error says that the branch lacks it.
  var unknownHead: CommitID? {
    switch self {
    case .rewritten(let head, _), .ahead(let head, _), .lostHead(let head): head
    default: nil
    }
  }

  /// True if a retry can't succeed before an operator has decided or corrected something.
  var needsDecision: Bool {
    switch self {
    case .rewritten, .ahead, .lostHead, .unnamed, .renamed, .otherBranch, .otherDirectory, .record,
      .overlaps, .otherScope, .scopeKept,
      .unknownCommit, .unconfirmed,
      .noSigners:
      true
    case .target(let failure): failure.kind == .refused
    case .alreadyApplied, .stale, .reconciled, .stagedElsewhere, .fenced, .uncompiled: false
    }
  }
}
