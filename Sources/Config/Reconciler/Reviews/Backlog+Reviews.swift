package import RecordModel

/// The reason why a commit waits for the verdict on its reviews.
package enum ReviewWait: Equatable, Sendable {
  /// The provider is being asked.
  case answers
  case lateAnswers(CommitID)
  /// The provider may not have recorded the merge yet.
  case records
  case lateRecords(CommitID)
  /// The provider doesn't give the answer.
  case outage(CommitID, cause: String)
  /// Only an operator can let the commit go live.
  case unconfirmed(String)

  /// Nil unless someone has to know.
  var message: String? {
    switch self {
    case .answers, .records: nil
    case .lateAnswers(let commit):
      "commit \(commit.short) has waited for the Git provider's answers for over a minute"
    case .outage(let commit, let cause):
      "commit \(commit.short) waits until the Git provider confirms its review: \(cause)"
    case .lateRecords(let commit):
      "commit \(commit.short) has no approval yet, and is refused unless the Git provider shows one within a minute"
    case .unconfirmed(let message): message
    }
  }
}

/// The open questions to the Git provider about a backlog.
struct ReviewSituation {
  enum Phase {
    /// The commits have their answers, or do without them because the provider fails.
    case answered
    /// The commits of a later poll are not validated yet. Earlier ones may go live.
    case awaitingLater
    /// A commit lacks its verdict, and may overwrite those before it. Only a rollback may go live.
    case awaitingVerdict
  }

  var phase: Phase = .answered
  /// The question to ask now; nil if there is none, or if another is open.
  var question: ReviewQuestion?
  /// Nil if no commit waits for the provider.
  var wait: ReviewWait?
  /// The time after which the backlog has to be read again, unless a question ends first; nil if there is none.
  var pause: Duration?
}

extension Backlog {
  var isRolloutBeingReverted: Bool {
    isBeingReverted(rollout.record?.commits.flatMap { $0.group ?? [$0.commit] } ?? [])
  }

  /// Returns the step while a commit waits for the provider; nil if it is the usual one.
  func stepAwaitingAnswers(before revisions: [PendingRevision]) -> Step? {
    guard let wait = reviews.wait else { return nil }
    // If the revert is refused after all, the rollout starts again.
    if isRolloutBeingReverted { return .rollout(.withdraw) }
    let valid = revisions.flatMap(\.members).map(\.commit)
    if let decision = rollout.decision, valid.contains(decision.commit) { return nil }
    return reviews.phase != .answered || rollout.record == nil && isBeingReverted(valid)
      ? .wait(.review(wait)) : nil
  }

  /// Returns true if a commit that waits for the provider says that it reverts one of some others.
  private func isBeingReverted(_ earlier: [CommitID]) -> Bool {
    reviews.wait != nil
      && commits.contains {
        $0.revision == nil && $0.errors == nil
          && $0.claimedReverts.contains(where: earlier.contains)
      }
  }
}

extension RolloutSituation {
  /// Returns the override with which the rollout of a revision was started; nil if there was none.
  func reviewOverride(of revision: PendingRevision) -> CommitRecord.Override? {
    record?.commits.contains { $0.commit == revision.commit } == true ? record?.reviewOverride : nil
  }
}
