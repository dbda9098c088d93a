extension CommitFacts {
  /// True if the message may say that the commit is a revert. Only values can prove it, and a message without
  /// `hasRevertTitle` counts only if it names the commit that is undone.
  package var claimsRevert: Bool { hasRevertTitle || !claimedReverts.isEmpty }

  /// True if the title has the word "revert", or is one that `rollback --to` writes.
  package var hasRevertTitle: Bool {
    title.lowercased().split { !$0.isLetter }.contains("revert")
      || title.contains("Roll back to \"")
  }

  /// The commits that the message claims to revert.
  package var claimedReverts: [CommitID] { commits(after: "This reverts commit ") }

  /// The commit that a message of `rollback` names as live before the reverted one, unless it is the parent.
  package var claimedBase: CommitID? { commits(after: Self.baseMarker).first }

  package static let baseMarker: String = "with the changes that it carried since "

  private func commits(after marker: String) -> [CommitID] {
    guard let body else { return [] }
    return body.ranges(of: marker).compactMap {
      CommitID(body[$0.upperBound...].prefix(while: \.isHexDigit))
    }
  }
}
