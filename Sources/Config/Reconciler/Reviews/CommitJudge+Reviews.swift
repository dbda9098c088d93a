import Compiler
import RecordModel

extension CommitJudge {
  static let noProvider: String =
    "the reconciler has no token for the Git provider. Set --status-forge and --status-token-file, "
    + "or 'statuses' in its config file"

  /// Returns the known pull request of a commit, provided that a later commit has all of it.
  ///
  /// A force push may have removed the end of a rebase merge, and its earlier commits were never approved alone.
  func pullRequest(of commit: CommitID, within later: CommitID) async throws -> MergedPullRequest? {
    guard let request = inputs.reviews.provider?.facts.pullRequests[commit]?.value,
      try await source.hasFetched(request.last),
      try await source.isAncestor(request.last, of: later)
    else { return nil }
    return request
  }

  /// Refuses a valid commit unless it has its reviews, and the provider knows the names that it adds.
  ///
  /// - Parameters:
  ///   - added: the new names in `owners`.
  ///   - isAlone: true if the commit goes live without those before it.
  func checkReviews(
    of pending: PendingCommits, adding added: Set<Account>, isAlone: Bool = false,
    in verdict: inout Verdict
  ) async throws {
    let compilation: Compilation = verdict.compilation
    guard compilation.keySpace != nil, !compilation.reviewNeeds.isEmpty || !added.isEmpty,
      !hasRecordedVerdict
    else { return }
    let facts: ReviewFacts = inputs.reviews.provider?.facts ?? ReviewFacts()
    var check = ReviewCheck(
      compilation.reviewNeeds, of: try await steps(of: pending, isAlone: isAlone, given: facts),
      given: facts)
    var obstacle: String?
    let isDecided = try await inputs.isDecided(reviewOf: pending.latest.facts.commit)
    switch isDecided ? .presumed : inputs.reviews {
    case .presumed: break
    case .unavailable: obstacle = Self.noProvider
    case .from where inputs.options.requiresSignatures:
      obstacle = "accounts can't be combined with the reconciler's --require-signatures"
    case .from: check.check(added: added, in: compilation.settings)
    }
    verdict.doubt = check.doubt
    if let obstacle, !added.isEmpty {
      verdict.doubt = ReviewDoubt(
        errors: added.sorted().map { compilation.settings.error(aboutOwner: $0, obstacle) })
    }
    verdict.compilation.settleReviews(leaving: check.open, errors: verdict.doubt?.errors ?? [])
  }

  private func steps(of pending: PendingCommits, isAlone: Bool, given facts: ReviewFacts)
    async throws -> [ReviewCheck.Step]
  {
    // Only the first refusal is known to be for the commit's own change.
    let refused: CommitID? = pending.steps.map(\.facts.commit).first { commit in
      inputs.options.storedFacts?.refusals[commit]?.contains {
        $0.code == DiagnosticCode.ownerReview.rawValue
      } == true
    }
    var steps: [ReviewCheck.Step] = []
    for step in pending.steps {
      let commit: CommitID = step.facts.commit
      var evidence: ReviewCheck.Evidence = .unknown
      if try await isPresumed(commit) {
        let trailers: [CommitFacts.Trailer] =
          pending.refused.isEmpty ? [] : try await pending.commits(of: step).flatMap(\.trailers)
        evidence =
          commit == refused || inputs.options.unreviewed.contains(commit)
          ? .known(nil, since: .zero) : .presumed(endorsing: Set(Approval.all(in: trailers)))
      } else if let answer = facts.pullRequests[commit] {
        var request: MergedPullRequest? = try await pullRequest(
          of: commit, within: pending.latest.facts.commit)
        // A fast-forward can bring commits that were not part of the reviewed diff.
        if let found: MergedPullRequest = request,
          case let brought = try await pending.commits(of: step).map(\.commit),
          !found.commits.isSuperset(of: brought) || isAlone && found.base != step.base
        {
          request = nil
        }
        evidence = .known(request, since: answer.since)
      }
      steps.append(ReviewCheck.Step(commit: commit, approval: step.approval, evidence: evidence))
    }
    return steps
  }

  private func isPresumed(_ commit: CommitID) async throws -> Bool {
    if try await inputs.isDecided(reviewOf: commit) { return true }
    switch inputs.reviews {
    case .presumed: return true
    case .unavailable: return false
    case .from(let provider):
      guard let tip: CommitID = provider.branchTip else { return false }
      return try await !source.isAncestor(commit, of: tip)
    }
  }
}
