import Compiler
import RecordModel
import Records

/// The course of one run's questions to the Git provider.
struct ReviewProgress {
  /// An answer since this uptime isn't checked again, so that the run ends.
  let start: Duration
  var hasFailed: Bool = false
  var isSlow: Bool = false
  /// True if the remaining questions for verdicts are left to the next run.
  var hasYielded: Bool = false
  /// True in a simulation, which records nothing, and can't wait for the provider's records.
  var isSimulated: Bool = false
}

extension BacklogReader {
  func ask(_ given: ReviewQuestion) async throws {
    var question: ReviewQuestion = given
    question.yields = inputs.options.isRepeated && !reviews.isSimulated
    switch try await inputs.reviews.provider?.ask(question) {
    case .answered: break
    case .timedOut where question.isUrgent:
      reviews.isSlow = reviews.isSlow || question.decidesVerdict
    case .timedOut: reviews.hasYielded = true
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
    guard let request = try await chain.judge.pullRequest(of: commit, within: inputs.tip),
      request.last != commit
    else { return false }
    if chain.state.hasAccounts { return true }
    // The pull request that adds the accounts is not subject to them.
    return readSettings(try await inputs.source.tree(of: commit))?.accounts.isEmpty == false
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
      return earliest <= now && !reviews.hasFailed && !reviews.hasYielded
        && latest.map { $0 < reviews.start } ?? true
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
    guard !reviews.isSimulated, !reviews.hasFailed, facts.failure?.retryAt ?? now <= now else {
      return
    }
    for (index, commit) in backlog.commits.enumerated() where facts.pullRequests[commit.id] == nil {
      backlog.commits[index].isUnasked =
        commit.doubt == nil && (commit.isExamined || backlog.baseline.freeze != nil)
        && facts.attempts[commit.id].map { now >= $0 + ReviewLimits.trailRetry } ?? true
    }
  }

  /// Returns the wait for an operator, who can let a commit with a doubt go live.
  func unconfirmed(_ commit: CommitID, with doubt: ReviewDoubt) -> ReviewWait {
    let source: String = inputs.options.name ?? validator?.store.actual.source ?? "NAME"
    let advice: String =
      inputs.options.isRepeated
      ? "run '\(inputs.scope.applyCommand(for: source)) --without-review REASON' in an up-to-date clone"
      : "repeat the command with --without-review REASON"
    return .unconfirmed(
      "can't confirm the review of commit \((doubt.culprits.first ?? commit).short): \(cause(of: doubt)). "
        + "To publish the branch anyway, " + advice)
  }

  private func cause(of doubt: ReviewDoubt) -> String {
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
      return unconfirmed(commit.id, with: doubt)
    }
    guard let (commit, doubt) = doubted.first(where: { $0.commit.errors == nil }) else {
      return nil
    }
    let id: CommitID = doubt.culprits.first ?? commit.id
    guard let facts else { return unconfirmed(commit.id, with: doubt) }
    if doubt.problem != nil || facts.failure != nil && !doubt.isAnswered(by: facts) {
      return .outage(id, cause: cause(of: doubt))
    }
    let isLate: Bool =
      facts.pullRequests[id].map { $0.latest >= $0.first + ReviewLimits.usualLag } == true
    return isLate ? .lateRecords(id) : .records
  }
}
