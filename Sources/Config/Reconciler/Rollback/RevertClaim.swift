import RecordModel

/// A commit of the followed branch that says that its whole change is a revert.
package struct RevertClaim: Sendable {
  /// The number of a merged branch's commits that are read. A longer one needs a title that makes the claim.
  private static let mergedCommitLimit: Int = 20

  let facts: CommitFacts
  /// The parent against which the commit makes its change.
  let parent: CommitID
  /// The commits that it merges, oldest first and without merge commits.
  private var merged: [CommitFacts] = []

  /// Returns nil unless the commit's message makes the claim, or it merges nothing but reverts.
  ///
  /// - Parameter head: the live commit. After `git pull`, it may be only on the side of the second parent.
  init?(_ facts: CommitFacts, after head: CommitID, of source: any ConfigSource) async throws {
    guard var parent: CommitID = facts.parents.first else { return nil }
    if facts.parents.count == 2 {
      if try await !source.isAncestor(head, of: parent) { parent = facts.parents[1] }
      // A shallow clone may end within the merged branch.
      let commits: [CommitID] =
        (try? await source.withoutFetching.commits(reachableFrom: facts.commit, butNotFrom: parent))
        ?? []
      for commit in commits where commits.count <= Self.mergedCommitLimit {
        if case let own = try await source.facts(of: commit), own.parents.count == 1 {
          merged.append(own)
        }
      }
    }
    guard facts.claimsRevert || !merged.isEmpty && merged.allSatisfy(\.claimsRevert) else {
      return nil
    }
    self.facts = facts
    self.parent = parent
  }

  var change: LiveFiles.Rollback { LiveFiles.Rollback(commit: facts.commit, parent: parent) }

  /// The commits that wrote the revert: those that it merges, unless it also merges others. Not empty.
  var origins: [CommitFacts] {
    merged.count == 1 || !merged.isEmpty && merged.allSatisfy(\.claimsRevert) ? merged : [facts]
  }

  /// The commits that the messages name as reverted.
  var named: [CommitID] { ([facts] + merged).flatMap(\.claimedReverts) }

  /// True if a title makes the claim. Otherwise one of `named` must be undone, since a squash lists all messages of
  /// its branch.
  var isInTitle: Bool {
    facts.hasRevertTitle || !merged.isEmpty && merged.allSatisfy(\.hasRevertTitle)
  }

  var trailers: [CommitFacts.Trailer] { ([facts] + merged).flatMap(\.trailers) }
}
