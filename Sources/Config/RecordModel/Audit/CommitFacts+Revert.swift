extension CommitFacts {
  private static let revertTitles: [String] = ["Revert \"", "Roll back to \""]

  /// True if the message says that the commit is a revert, as those of `git revert`, a provider's
  /// Revert button and `rollback` do, also after a squash. Only values can prove it.
  package var claimsRevert: Bool {
    hasRevertSubject || body?.hasPrefix("Reverts ") == true
      || (Self.revertTitles + ["This reverts commit ", "This reverts merge request "]).contains {
        body?.contains($0) == true
      }
  }

  /// True if the subject says so. Where no values can decide, this is the better guess, because a
  /// squash lists all messages of its branch in the body.
  package var hasRevertSubject: Bool {
    subject.prefix(while: \.isLetter).lowercased() == "revert"
      || Self.revertTitles.contains { subject.contains($0) }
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
