/// An operator's decision that a first sync or a catch-up goes on, although the Git provider can't confirm old reviews.
package struct ReviewDecision: Hashable, Sendable, Codable {
  /// The last commit that it covers.
  package let through: CommitID
  package var override: CommitRecord.Override

  package init(through commit: CommitID, by: String, reason: String) {
    through = commit
    override = CommitRecord.Override(by: by, reason: reason)
  }
}
