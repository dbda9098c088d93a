import Compiler
import RecordModel
import Records

/// The course of one run's questions to the Git provider.
struct ReviewProgress {
  enum Role {
    /// A reconciler asks about each commit in the background, before it validates it.
    case reconciler
    /// A simulation asks only for verdicts, and can't wait for the provider to complete its records.
    case simulation
    /// The same within the loop of a source that has live keys, which must not wait for an answer.
    case catchUp
  }

  /// An answer since this uptime isn't checked again, so that the run ends.
  let start: Duration
  var role: Role = .reconciler
  /// The question that was open when the answers were last taken.
  var open: OpenQuestion?
}

extension BacklogReader {
  /// Fixes the answers that the next reading of the backlog goes by.
  func takeAnswers() {
    guard var provider = inputs.reviews.provider else { return }
    // In this order, the snapshot has all answers unless a question is open.
    reviews.open = reviews.role == .simulation ? nil : provider.inquiry.open
    provider.snapshot = provider.cache.facts
    inputs.reviews = .from(provider)
    cache.enter(provider.facts)
  }

  func ask(_ question: ReviewQuestion) async throws {
    switch reviews.role {
    case .reconciler, .catchUp: inputs.reviews.provider?.submit(question)
    case .simulation: try await inputs.reviews.provider?.ask(question)
    }
  }

  /// Waits for the open question, until the backlog has to be read again.
  func waitForAnswers(about backlog: Backlog) async {
    await inputs.reviews.provider?.inquiry.wait(
      atMost: backlog.reviews.pause ?? ReviewLimits.patience)
  }

  /// Returns true if a commit is refused, and false if it waits.
  func refuses(_ doubt: ReviewDoubt, at index: Int, after baseline: Baseline) -> Bool {
    // The review may have held when the commit was new.
    if reviews.role == .reconciler, inputs.options.isRepeated,
      baseline.mayHaveBeenLive(commitAt: index)
    {
      return false
    }
    return switch inputs.reviews {
    case .presumed: true
    case .unavailable: doubt.culprits.isEmpty
    case .from(let provider):
      reviews.role == .reconciler
        ? doubt.refuses(given: provider.facts) : doubt.isAnswered(by: provider.facts)
    }
  }

  /// Returns true if a doubt lasts because the provider has not answered.
  func lacksAnswer(about doubt: ReviewDoubt) -> Bool {
    inputs.reviews.provider.map { !doubt.isAnswered(by: $0.facts) } ?? false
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
}
