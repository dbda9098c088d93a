import Compiler
import RecordModel
import Records

/// The course of one run's questions to the Git provider.
struct ReviewProgress {
  /// An answer since this uptime isn't checked again, so that the run ends.
  let start: Duration
  var hasFailed: Bool = false
  var isSlow: Bool = false
  /// True in a simulation, which records nothing, and can't wait for the provider's records.
  var isSimulated: Bool = false
}

extension BacklogReader {
  func ask(_ question: ReviewQuestion) async throws {
    switch try await inputs.reviews.provider?.ask(question) {
    case .answered: break
    case .timedOut: reviews.isSlow = reviews.isSlow || question.decidesVerdict
    case .failed, nil: reviews.hasFailed = reviews.hasFailed || question.decidesVerdict
    }
  }

  /// Returns true if a commit is refused, and false if it waits.
  func refuses(_ doubt: ReviewDoubt) -> Bool {
    switch inputs.reviews {
    case .presumed: true
    case .unavailable: doubt.culprits.isEmpty
    case .from(let provider):
      reviews.isSimulated
        ? doubt.isAnswered(by: provider.cache.facts) : doubt.refuses(given: provider.cache.facts)
    }
  }

  /// Returns true if a later commit of the same pull request answers for this one, as after a rebase merge.
  func isPartial(_ commit: CommitID, after chain: Chain) async throws -> Bool {
    guard chain.state.hasAccounts else { return false }
    return try await chain.judge.pullRequest(of: commit, within: inputs.tip).map {
      $0.last != commit
    } ?? false
  }

  /// Works out what the provider has to be asked, and whether a commit waits for it.
  func addReviews(to backlog: inout Backlog) {
    let facts: ReviewFacts? = inputs.reviews.provider?.cache.facts
    backlog.reviews.isSlow = reviews.isSlow
    backlog.reviews.wait = wait(in: backlog, given: facts)
    guard let facts else { return }
    let now: Duration = inputs.clock.uptime()
    var times: [Duration] = []
    func isDue(at time: Duration, answeredAt latest: Duration?) -> Bool {
      let earliest: Duration = max(time, facts.failure?.retryAt ?? .zero)
      times.append(earliest)
      return earliest <= now && !reviews.hasFailed && latest.map { $0 < reviews.start } ?? true
    }
    let doubts: [ReviewDoubt] = backlog.commits.compactMap(\.doubt)
    backlog.reviews.due.commits = doubts.flatMap(\.commits).uniqued(by: \.self).filter { commit in
      let answer = facts.pullRequests[commit]
      return isDue(at: answer?.nextCheck ?? now, answeredAt: answer?.latest)
    }
    let outdated = Set(doubts.flatMap(\.outdatedNames))
    backlog.reviews.due.names = Set(doubts.flatMap(\.names)).sorted().filter { name in
      let answer = outdated.contains(name) ? nil : facts.names[name]
      return isDue(at: answer?.nextCheck ?? now, answeredAt: answer?.latest)
    }
    backlog.reviews.pause = times.min().map { max($0 - now, ReviewLimits.secondLook) }
    guard !reviews.isSimulated, !reviews.hasFailed else { return }
    for (index, commit) in backlog.commits.enumerated() where facts.pullRequests[commit.id] == nil {
      backlog.commits[index].isUnasked =
        commit.doubt == nil && commit.isExamined
        && facts.attempts[commit.id].map { now >= $0 + ReviewLimits.trailRetry } ?? true
    }
  }

  /// Returns the reason why a commit with a doubt isn't live.
  func cause(of doubt: ReviewDoubt) -> String {
    guard let facts: ReviewFacts = inputs.reviews.provider?.cache.facts else {
      return inputs.options.isRepeated
        ? CommitJudge.noProvider : "'apply' doesn't ask the Git provider"
    }
    return doubt.problem ?? (doubt.isAnswered(by: facts) ? nil : facts.failure?.message)
      ?? doubt.errors.first?.message ?? ""
  }

  private func wait(in backlog: Backlog, given facts: ReviewFacts?) -> ReviewWait? {
    // The doubts about commits before a valid one have no effect.
    let lastValid: Int? = backlog.commits.lastIndex { $0.revision != nil }
    let start: Int = backlog.baseline.files == nil ? 0 : lastValid.map { $0 + 1 } ?? 0
    let doubted: [(commit: WaitingCommit, doubt: ReviewDoubt)] = backlog.commits[start...]
      .compactMap { commit in commit.doubt.map { (commit, $0) } }
    // The commit may have been live before, so older values must not take its place.
    if let (commit, doubt) = doubted.first,
      backlog.baseline.files == nil || start < backlog.baseline.catchUpCount
    {
      return .unconfirmed(doubt.culprits.first ?? commit.id, cause: cause(of: doubt))
    }
    guard let (commit, doubt) = doubted.first(where: { $0.commit.errors == nil }) else {
      return nil
    }
    let id: CommitID = doubt.culprits.first ?? commit.id
    guard let facts else { return .unconfirmed(id, cause: cause(of: doubt)) }
    return doubt.problem != nil || facts.failure != nil && !doubt.isAnswered(by: facts)
      ? .outage(id, cause: cause(of: doubt)) : .records
  }
}
