import Compiler
import RecordModel

/// A commit of the followed branch that is not live, with the result of its validation.
struct WaitingCommit {
  enum Standing {
    /// The payload is the revision that the commit would get after the valid commits before it.
    case valid(PendingRevision)
    /// The commit failed validation, was rejected, or carries a rejected change.
    case refused([Diagnostic])
    /// The commit waits for the Git provider's answer about its review, or that of an earlier commit.
    case undecided
    /// A later commit of the same pull request is validated in its place, and carries its change.
    case partial
    /// The commit was not validated, because of a freeze, a limit, an outage or an open question to the Git provider.
    case unexamined
  }

  var facts: CommitFacts
  var standing: Standing = .unexamined
  /// For a refused commit, the keys that its own change would give, if they count.
  var keys: KeySpace?
  /// False if the commit is valid, and lacks a rollback that is live.
  var includesRollbacks: Bool = true
  /// The keys of a missing rollback that have neither its value nor the one that it undid.
  var conflicts: [ConfigPath] = []
  /// True if the commit is a rollback that has gone first or could do so.
  var isRollback: Bool = false
  /// The commit's change to the live files, if it is a valid rollback that is not live yet.
  var rollback: IsolatedRevert?
  /// The commits that it says it reverts.
  var claimedReverts: [CommitID] = []
  /// The errors of a rollback whose author had no right to make it.
  var denial: [Diagnostic]?
  /// Set if a review decides whether the commit is valid.
  var doubt: ReviewDoubt?

  var id: CommitID { facts.commit }

  var revision: PendingRevision? {
    if case .valid(let revision) = standing { revision } else { nil }
  }
  var isExamined: Bool { if case .unexamined = standing { false } else { true } }

  /// True if only a secret or a review is in the way, either of which may have been in order before.
  var mayHaveBeenValid: Bool {
    doubt != nil || errors?.contains { $0.code == .secretUnopened } == true
  }
  var wasNeverLive: Bool {
    if case .partial = standing { true } else { errors != nil && !mayHaveBeenValid }
  }

  var changedSecrets: [ConfigPath] {
    (revision?.changes ?? []).compactMap(\.key).filter { keys?[$0]?.secret != nil }
  }

  /// Nil unless the commit is refused or rejected.
  var errors: [Diagnostic]? { if case .refused(let errors) = standing { errors } else { nil } }
}

/// Valid commits that would go live together.
struct PendingRevision {
  /// The commit by which rollouts and operators know the revision.
  var facts: CommitFacts
  /// All commits, oldest first.
  var members: [CommitFacts]
  /// The verdict on the last of them.
  let verdict: CommitJudge.Verdict
  /// The commit that is live when this revision is due; nil for a source's first.
  var base: CommitID?
  /// The keys with the live rollbacks, without which the revision can't be written.
  let state: PublishedState
  /// The differences from `base`. They include those of the refused commits in between.
  var changes: [MarkSubject]
  /// True if the revision changes configsync.yaml or access.yaml, which govern the commits after it.
  var endsBatch: Bool
  /// The keys with another ciphertext than the live one, whose plaintext the store has already.
  var storedSecrets: Set<ConfigPath> = []
  /// The changes in staged prefixes that already have keys or consumers.
  var staged: Set<MarkSubject> = []
  /// The prefixes of `staged`, sorted.
  var folders: [ConfigPath] = []
  /// The error that refuses the revision if it needs a candidate; nil if there is none.
  var exposure: Diagnostic?
  /// True if each staged prefix is as it is live, or as it recently was.
  var isWayBack: Bool = false
  /// True for a commit of a developer's checkout if none of its staged prefixes has an instance or a rollout.
  var isUnobserved: Bool = false
  /// The last claim to be a revert among the commits.
  var claim: RevertClaim?

  var commit: CommitID { facts.commit }
  /// The commit that becomes the head.
  var target: CommitFacts { members[members.count - 1] }
  /// True if the revision needs no rollout once it is next.
  var passesAtOnce: Bool { folders.isEmpty || isWayBack || isUnobserved }

  /// The commit as a rollout's record lists it.
  var listed: RolloutRecord.Commit {
    var listed = RolloutRecord.Commit(
      commit: commit, subject: facts.title, author: facts.changeAuthor.name,
      folders: folders.map(\.inside))
    if members.count > 1 { listed.group = members.suffix(BacklogLimits.lookahead).map(\.commit) }
    return listed
  }

  /// The changed keys that no canary gets first.
  var unstagedKeys: [ConfigPath] {
    changes.filter { passesAtOnce || !staged.contains($0) }.compactMap(\.key)
  }

  /// Returns nil if the revision changes no staged key.
  func outcome(_ result: RolloutOutcome.Result) -> RolloutOutcome? {
    guard let base, !folders.isEmpty, !isUnobserved || isWayBack else { return nil }
    return RolloutOutcome(folders: folders.map(\.inside), before: base, result: result)
  }
}
