/// An earlier commit that a revision claims to revert, and of which it has undone at least one edit.
package struct RevertedCommit: Hashable, Sendable, Codable {
  /// The most commits in a record. Further ones count only through `CommitRecord.undoes`.
  package static let limit: Int = 20

  package let commit: CommitID
  /// The commit that claims the revert. A later one may have carried it.
  package let revert: CommitID
  /// The keys in which an edit is undone.
  package let keys: KeyPatterns
  /// True if another edit of the commit is still live.
  package let isPartial: Bool

  package init(commit: CommitID, revert: CommitID, keys: KeyPatterns, isPartial: Bool) {
    self.commit = commit
    self.revert = revert
    self.keys = keys
    self.isPartial = isPartial
  }
}
