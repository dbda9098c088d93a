import Compiler
import RecordModel

/// Decides which commits wait for the Git provider, and what it is asked next.
///
/// For example, A has its answer, and a later poll brings B and C. They get one question, and neither is validated
/// until it ends, so that C can still overwrite B. A goes live meanwhile.
struct QuestionSchedule {
  let facts: ReviewFacts
  let progress: ReviewProgress
  let now: Duration

  private var mayAsk: Bool { facts.failure?.retryAt ?? now <= now }

  /// Returns true if the validation of a commit waits for the provider.
  func isAwaited(_ commit: CommitID) -> Bool {
    guard progress.role == .reconciler else { return false }
    guard let open = progress.open else { return isUnasked(commit) }
    return now < open.deadline && (open.commits.contains(commit) || isUnasked(commit))
  }

  /// Returns the next question, or else the time until one is due.
  ///
  /// - Parameters:
  ///   - next: the commits that are about to be validated.
  ///   - waiting: all commits after the live one.
  func question(
    about doubts: [ReviewDoubt], before next: ArraySlice<CommitID>,
    among waiting: ArraySlice<CommitID>
  ) -> (question: ReviewQuestion?, pause: Duration?) {
    if let open = progress.open { return (nil, now < open.deadline ? open.deadline - now : nil) }
    var times = [Duration]()
    func isDue<Value>(_ answer: ReviewFacts.Answer<Value>?) -> Bool {
      let time = max(answer?.nextCheck ?? now, facts.failure?.retryAt ?? .zero)
      times.append(time)
      return time <= now && answer.map { $0.latest < progress.start } ?? true
    }
    var question = ReviewQuestion()
    question.commits = doubts.flatMap(\.commits).uniqued(by: \.self).filter {
      isDue(facts.pullRequests[$0])
    }
    let outdated = Set(doubts.flatMap(\.outdatedNames))
    question.names = Set(doubts.flatMap(\.names)).sorted().filter {
      isDue(outdated.contains($0) ? nil : facts.names[$0])
    }
    let pause = times.min().map { max($0 - now, ReviewLimits.secondLook) }
    guard question.decidesVerdict || next.contains(where: isAwaited) else { return (nil, pause) }
    if progress.role == .reconciler {
      let decisive = Set(question.commits)
      question.forTrail = Array(
        waiting.filter { facts.pullRequests[$0] == nil && !decisive.contains($0) }
          .prefix(ReviewLimits.batch))
    }
    return (question, pause)
  }

  private func isUnasked(_ commit: CommitID) -> Bool {
    mayAsk && facts.pullRequests[commit] == nil
      && facts.attempts[commit].map { now >= $0 + ReviewLimits.trailRetry } ?? true
  }
}
