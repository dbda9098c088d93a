import Compiler
import RecordModel
import Records

extension BacklogReader {
  /// A commit whose standing depends on a review.
  private typealias Doubted = (commit: WaitingCommit, doubt: ReviewDoubt)

  /// Nil without a provider.
  var schedule: QuestionSchedule? {
    inputs.reviews.provider.map {
      QuestionSchedule(facts: $0.facts, progress: reviews, now: inputs.clock.uptime())
    }
  }

  /// Returns the first commit whose validation waits for the provider; nil if there is none.
  func firstAwaited(among next: ArraySlice<CommitID>, in backlog: Backlog) -> CommitID? {
    guard let schedule else { return nil }
    let rollbacks = Set(backlog.commits.filter { $0.rollback != nil }.map(\.id))
    guard let index = next.firstIndex(where: { schedule.isAwaited($0) && !rollbacks.contains($0) })
    else { return nil }
    // A rollout is compared with all of its commits, or with none.
    let staged = Set(backlog.rollout.record?.commits.flatMap { $0.group ?? [$0.commit] } ?? [])
    return staged.isDisjoint(with: next[index...]) ? next[index] : next.first
  }

  /// Works out what the provider has to be asked, and whether a commit waits for it.
  ///
  /// - Parameters:
  ///   - next: the commits that are about to be validated.
  ///   - awaited: the commit before which the validation has stopped.
  func addReviews(
    to backlog: inout Backlog, before next: ArraySlice<CommitID>,
    among waiting: ArraySlice<CommitID>,
    awaiting awaited: CommitID?
  ) {
    // The doubts about commits before a valid one have no effect.
    let lastValid = backlog.commits.lastIndex { $0.revision != nil }
    let start = backlog.baseline.files == nil ? 0 : lastValid.map { $0 + 1 } ?? 0
    let doubted = backlog.commits[start...].compactMap { commit in commit.doubt.map { (commit, $0) }
    }
    let old = backlog.commits.indices.prefix(while: backlog.baseline.mayHaveBeenLive).map {
      backlog.commits[$0].id
    }
    backlog.reviews.wait = wait(for: doubted, catchingUpWith: Set(old))
    guard let schedule else { return }
    if reviews.role == .reconciler {
      inputs.reviews.provider?.inquiry.update { $0?.commits.formIntersection(waiting) }
    }
    (backlog.reviews.question, backlog.reviews.pause) = schedule.question(
      about: backlog.commits.compactMap(\.doubt), before: next, among: waiting)
    backlog.reviews.question?.isAboutHistory =
      backlog.baseline.isFirstSync || backlog.baseline.replayCount > 0
    if schedule.facts.failure == nil,
      doubted.contains(where: { $0.0.isExamined && lacksAnswer(about: $0.1) })
    {
      backlog.reviews.phase = .awaitingVerdict
    } else if let awaited {
      backlog.reviews.phase = .awaitingLater
      // A retry doesn't end an outage before it gets an answer.
      let failure = reviews.open?.decidesVerdict == true ? schedule.facts.failure?.message : nil
      if backlog.reviews.wait?.message == nil {
        backlog.reviews.wait = wait(forAnswerAbout: awaited, after: failure)
      }
    }
  }

  private func wait(for doubted: [Doubted], catchingUpWith old: Set<CommitID>) -> ReviewWait? {
    let facts = inputs.reviews.provider?.facts
    if let (commit, doubt) = doubted.first(where: { lacksAnswer(about: $0.doubt) }) {
      return wait(forAnswerAbout: doubt.culprits.first ?? commit.id, after: facts?.failure?.message)
    }
    // The commit may have been live before, so older values must not take its place.
    if case let lost = doubted.filter({ old.contains($0.commit.id) }), !lost.isEmpty {
      guard let (commit, doubt) = lost.first(where: \.doubt.isMisconfigured) else {
        return unconfirmed(lost, inCatchUp: true)
      }
      return .outage(doubt.culprits.first ?? commit.id, cause: doubt.problem ?? "")
    }
    let undecided = doubted.filter { $0.commit.errors == nil }
    guard let (commit, doubt) = undecided.first else { return nil }
    guard let facts else { return unconfirmed(undecided, inCatchUp: false) }
    let id = doubt.culprits.first ?? commit.id
    if let problem = doubt.problem { return .outage(id, cause: problem) }
    let isLate =
      facts.pullRequests[id].map { $0.latest >= $0.first + ReviewLimits.usualLag } == true
    return isLate ? .lateRecords(id) : .records
  }

  private func wait(forAnswerAbout commit: CommitID, after failure: String?) -> ReviewWait {
    if let failure { return .outage(commit, cause: failure) }
    let isLate = reviews.open.map { inputs.clock.uptime() >= $0.start + ReviewLimits.grace } == true
    return isLate ? .lateAnswers(commit) : .answers
  }

  /// Returns the wait for an operator.
  ///
  /// - Precondition: `doubted` is not empty.
  private func unconfirmed(_ doubted: [Doubted], inCatchUp: Bool) -> ReviewWait {
    let (commit, doubt) = doubted[0]
    let start = "can't confirm the review of commit \((doubt.culprits.first ?? commit.id).short)"
    guard inputs.options.isRepeated else {
      return .unconfirmed(
        start
          + ": 'apply' doesn't ask the Git provider. To publish the branch anyway, repeat the command with --without-review REASON"
      )
    }
    let cause =
      inputs.reviews.provider == nil
      ? CommitJudge.noProvider : doubt.problem ?? doubt.errors.first?.message ?? ""
    guard inCatchUp else { return .unconfirmed("\(start): \(cause)") }
    // One decision ends all of these doubts, and covers no commit after the last one that lacks a review.
    let culprits = Set(
      doubted.flatMap { $0.doubt.culprits.isEmpty ? [$0.commit.id] : $0.doubt.culprits })
    let unreviewed = doubted.map(\.commit.id).filter(culprits.contains)
    let last = unreviewed.last ?? commit.id
    let others =
      unreviewed.count < 2
      ? "" : ", nor those of \(shortList(of: unreviewed.dropFirst().map(\.short)))"
    let source = inputs.options.name ?? "NAME"
    return .unconfirmed(
      "\(start)\(others): \(cause). If the commits up to \(last.short) may go live, run "
        + "'configsync resume --source \(source) --without-review \(last.text) --reason TEXT'")
  }
}
