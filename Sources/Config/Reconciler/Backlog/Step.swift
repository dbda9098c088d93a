package import RecordModel

/// The next thing that a reconciler does for a source. After each step but `wait`, it reads the backlog again.
enum Step {
  /// Write these revisions, which need no rollout.
  case apply([PendingRevision])
  /// Write these revisions, whose rollout has passed.
  case promote([PendingRevision])
  /// Write only this revert's change to the live files.
  case rollBackFirst(IsolatedRevert)
  /// Write files that have been live before, without a freeze or a rollout.
  case restore(CatchUp)
  /// Release the consumers of a restored store, because it lacks nothing that was live.
  case endRestore
  /// Hold the source again, because `resume --force` can't apply the latest commit.
  case cancelOverride
  /// Refuse the last commit of a revision that can't be staged.
  case refuse(PendingRevision, Diagnostic)
  /// Show a source with an emergency rollback as suspended, or as resumed.
  case setHeld(Bool)
  case rollout(RolloutAction)
  /// Ask the Git provider about pull requests and teams. A reconciler goes on without waiting for the answers.
  case ask(ReviewQuestion)
  case wait(WaitReason)
}

/// A change of a source's rollout records.
enum RolloutAction {
  /// Start a rollout of the first of these revisions.
  case start([PendingRevision])
  /// Delete the rollout and its candidate, without rejecting a commit.
  case withdraw
  /// Withdraw the rollout, and refuse the operator's request for this reason.
  case close(because: String)
  /// Reject waiting commits that a later one has reverted or replaced.
  case supersede([CommitID], by: CommitID)
  /// Record that the first revisions go live by an operator's decision.
  case skip(count: Int, of: [PendingRevision])
  /// Lift the holds of these rejected commits from the decision's commit on.
  case retry([CommitID])
  case refuseDecision(String)
  /// Pass an operator's rejection on to the revision that has its values after an amend or a rebase.
  case transferRejection(of: CommitID, to: PendingRevision)
  /// Delete the record of a failed rollout whose hold has ended; nil stands for a corrupt record.
  case forget(RolloutRecord?)
}

/// The reason why nothing more goes live.
package enum WaitReason: Equatable, Sendable {
  case upToDate
  case suspended
  case frozen(Freeze)
  /// The next commit can't be validated or written right now.
  case outage
  /// A rollout has yet to pass.
  case rollout
  /// Later commits still have a change of this commit, which was rejected or has failed its rollout.
  case held(by: CommitID)
  /// The verdict on a commit's reviews is open.
  case review(ReviewWait)
  /// No valid commit can follow the live one.
  case refused
  /// No valid commit includes the emergency rollback.
  case emergencyHold
  /// The branch lacks a live rollback, as after a force push. An emergency rollback has no revert.
  case missingRollback(revert: CommitID?)

  /// The message for operators, unless a refusal, a suspension or a rollout shows the reason.
  package var impasse: String? {
    switch self {
    case .missingRollback(let revert):
      "\(revert.map { "the rollback " + $0.short } ?? "an emergency rollback") is live, but is not on the branch. \(revert == nil ? "Revert that change in Git" : "Push it"), or discard it with 'configsync resume --force --reason TEXT'"
    case .review(.unconfirmed(let message)): message
    case .upToDate, .suspended, .frozen, .outage, .rollout, .held, .refused, .review,
      .emergencyHold:
      nil
    }
  }
}
