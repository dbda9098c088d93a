public import ConfigModel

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
  /// Commits must be signed, and no keys are trusted.
  case noSigners
  case target(StoreFailure)
  /// A commit could not be judged, or the commit that the store holds could not be compiled. The
  /// text says why.
  case uncompiled(String)

  /// True if the answer is a definite no; false if no answer could be found.
  public var isRefusal: Bool {
    switch self {
    case .rewritten, .ahead, .lostHead, .unnamed, .renamed, .otherBranch, .fenced, .overlaps,
      .alreadyApplied, .stale, .reconciled:
      true
    case .target(let failure): failure.kind == .refused
    case .unknownCommit, .noSigners, .record, .uncompiled: false
    }
  }

  public var description: String {
    switch self {
    case .rewritten(let head, let tip):
      "the store holds commit \(head.short), which is not in the history of \(tip.short): the "
        + "branch was rewritten. Nothing was changed. Look at both, then confirm with "
        + "--accept-rewrite"
    case .ahead(let head, let tip):
      "the store is ahead of the branch: it holds commit \(head.short), which comes after \(tip.short) and was applied "
        + "from a clone. Push it ('git push'), and all goes on by itself; or confirm with --accept-rewrite that it is to go"
    case .lostHead(let head):
      "the branch was rewritten, and the clone does not hold commit \(head.short), which the store holds: "
        + "what its settings ask of later commits can't be told. Fetch that commit, or confirm with "
        + "--accept-lost-head, too"
    case .unnamed(let name, let others):
      "the store has no source '\(name)', and has others (\(others.joined(separator: ", "))). Nothing was changed. "
        + "If it is a new one, say so by --source \(name); if configsync.yaml has another name than before, the source "
        + "keeps the one that it has in the store: give that by --source"
    case .otherBranch(let source, let follows, let branch):
      "source '\(source)' follows the branch '\(follows)', and this is \(branch.map { "'\($0)'" } ?? "none"). Nothing "
        + "was changed. If this is meant, say so by --source \(source), until a commit of the branch is applied"
    case .renamed(let old, let new):
      "the newest commit names the source '\(new)', and it was '\(old)' until now. Nothing was changed. It keeps the name "
        + "that it has in the store: give that by --source"
    case .record(let key): "the record '\(key)' in the store can't be read: somebody has damaged it"
    case .fenced(let source):
      "another reconciler moved the head of source '\(source)' meanwhile; nothing of this commit "
        + "was applied"
    case .overlaps(let prefix, let other, let otherPrefix):
      "the source's keys live under '\(prefix)', and those of source '\(other)' under "
        + "'\(otherPrefix)': two sources may not overlap"
    case .unknownCommit(let text): "there is no commit '\(text)' on the branch"
    case .stale(let reason): "the plan is stale: \(reason). Nothing was changed; make another"
    case .alreadyApplied(let commit):
      "the store has applied \(commit.short) already: undo it by 'configsync rollback \(commit.short)'"
    case .reconciled(let source, let holder):
      "the reconciler \(holder) works on source '\(source)': stop it, or remove the source from its file, first"
    case .noSigners:
      "commits have to be signed, and nobody is trusted to sign them: name the trusted keys by "
        + "--ssh-signers or --openpgp-signers"
    case .target(let failure): ReconcileError.describe(failure)
    case .uncompiled(let reason): reason
    }
  }
}

extension ReconcileError {
  private static func describe(_ failure: StoreFailure) -> String {
    switch failure.kind {
    case .unknownOutcome:
      "it is not known whether the commit was applied: \(failure). Run the command again: it "
        + "reads the store first"
    case .unavailable where failure.cause == .overloaded:
      "the store is overloaded; retry later: \(failure)"
    case .unavailable: "the store can't be reached: \(failure)"
    case .refused: "the store refuses the commit: \(failure)"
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
    case .rewritten, .ahead, .lostHead, .unnamed, .renamed, .otherBranch, .record, .overlaps,
      .unknownCommit,
      .noSigners:
      true
    case .target(let failure): failure.kind == .refused
    case .alreadyApplied, .stale, .reconciled, .fenced, .uncompiled: false
    }
  }
}
