import RecordModel

extension RunInputs {
  /// Returns true if an operator's decision stands in for the review of a commit.
  func isDecided(reviewOf commit: CommitID) async throws -> Bool {
    guard let last = options.reviewDecision?.through, try await source.hasFetched(last),
      try await source.isAncestor(last, of: tip)
    else { return false }
    return try await source.isAncestor(commit, of: last)
  }

  /// Returns the override that is recorded with the revision after a commit; nil if there is none.
  func reviewOverride(after head: CommitID?) async throws -> CommitRecord.Override? {
    guard let decision = options.reviewDecision, head != decision.through,
      try await isDecided(reviewOf: head ?? decision.through)
    else { return options.reviewOverride }
    return decision.override
  }
}
