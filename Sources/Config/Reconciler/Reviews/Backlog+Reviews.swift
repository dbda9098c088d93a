package import RecordModel

/// The reason why a commit waits for the verdict on its reviews.
package enum ReviewWait: Equatable, Sendable {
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
    case .records: nil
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
  /// The commits and names that verdicts depend on, and about which the provider may be asked now.
  var due: ReviewQuestion = .init()
  /// True if such a question has taken too long for a commit that is ready.
  var isSlow: Bool = false
  /// Nil if no commit waits for the provider.
  var wait: ReviewWait?
  /// The time until the next question is due; nil if there is none.
  var pause: Duration?
}

extension Backlog {
  /// Returns the question that precedes the next revision; nil if there is none.
  ///
  /// - Parameter ready: the next revision, if it could be written now.
  func question(before ready: PendingRevision?) -> ReviewQuestion? {
    var question = ReviewQuestion(isAboutHistory: baseline.isFirstSync || baseline.replayCount > 0)
    // A later commit may take an earlier one back, so verdicts come before revisions, unless they are slow.
    if ready == nil || !reviews.isSlow {
      (question.commits, question.names) = (reviews.due.commits, reviews.due.names)
    }
    question.isUrgent = ready != nil || !question.decidesVerdict
    guard question.isUrgent else { return question }
    question.forTrail = commits.filter(\.isUnasked).prefix(ReviewLimits.batch).map(\.id)
    let isNext: Bool = !question.forTrail.isEmpty && ready.map(followsUnasked) ?? true
    return question.decidesVerdict || isNext ? question : nil
  }

  /// Returns true if the provider has yet to be asked about a commit of a revision, or an earlier one.
  func followsUnasked(_ revision: PendingRevision) -> Bool {
    commits.firstIndex(where: \.isUnasked).map { $0 <= position(of: revision.target.commit) ?? 0 }
      ?? false
  }
}

extension RolloutSituation {
  /// Returns the override with which the rollout of a revision was started; nil if there was none.
  func reviewOverride(of revision: PendingRevision) -> CommitRecord.Override? {
    record?.commits.contains { $0.commit == revision.commit } == true ? record?.reviewOverride : nil
  }
}
