import RecordModel

/// A commit that says that it is a revert, or that merges one.
struct RevertClaim: Sendable {
  /// The number of a merged branch's commits that are searched for a revert.
  private static let mergedCommitLimit: Int = 20

  let facts: CommitFacts
  /// The parent against which the commit makes the revert's change.
  let parent: CommitID
  /// The commit whose message makes the claim: `facts`, or the one that it merges.
  let origin: CommitFacts

  var change: LiveFiles.Rollback { LiveFiles.Rollback(commit: facts.commit, parent: parent) }

  /// Returns the claims that a commit of the followed branch brings, its own first.
  ///
  /// After `git pull`, the branch is the second parent, so both sides of a merge are searched.
  static func all(in facts: CommitFacts, after head: CommitID, of source: any ConfigSource)
    async throws -> [RevertClaim]
  {
    guard facts.parents.count == 2 else {
      return facts.claimsRevert
        ? facts.parents.prefix(1).map { RevertClaim(facts: facts, parent: $0, origin: facts) } : []
    }
    var own: [RevertClaim] = []
    var merged: [RevertClaim] = []
    for (parent, side) in zip(facts.parents, facts.parents.reversed()) {
      let reverts: [CommitFacts] = try await reverts(from: side, notIn: [head, parent], of: source)
      if let origin: CommitFacts = reverts.first ?? (facts.claimsRevert ? facts : nil),
        try await source.isAncestor(head, of: parent)
      {
        own.append(RevertClaim(facts: facts, parent: parent, origin: origin))
      }
      merged += reverts.reversed().map { RevertClaim(facts: $0, parent: $0.parents[0], origin: $0) }
    }
    return own + merged
  }

  /// Returns the last commit of the followed branch that brings a claim; nil if none does.
  static func lastCommit(after head: CommitID, to tip: CommitID, of source: any ConfigSource)
    async throws -> CommitID?
  {
    for commit in try await (source.commits(after: head, to: tip) ?? []).reversed()
    where try await !all(in: source.facts(of: commit), after: head, of: source).isEmpty {
      return commit
    }
    return nil
  }

  private static func reverts(
    from tip: CommitID, notIn others: [CommitID], of source: any ConfigSource
  ) async throws -> [CommitFacts] {
    var found: [CommitFacts] = []
    var commit: CommitID = tip
    for _ in 0..<mergedCommitLimit where !others.contains(commit) {
      // A shallow clone may end here, and its older commits are live.
      guard let facts: CommitFacts = try? await source.withoutFetching.facts(of: commit),
        let parent: CommitID = facts.parents.first
      else { break }
      if facts.claimsRevert {
        for other in others where try await source.isAncestor(commit, of: other) { return found }
        found.append(facts)
      }
      commit = parent
    }
    return found
  }
}
