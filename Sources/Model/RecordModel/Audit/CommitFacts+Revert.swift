extension CommitFacts {
  /// True if the message may say that the commit is a revert. Only values can prove it, and a message without
  /// `hasRevertTitle` counts only if it names the commit that is undone.
  package var claimsRevert: Bool { hasRevertTitle || !claimedReverts.isEmpty }

  package var hasRevertTitle: Bool { Self.isRevertTitle(title) }

  /// Returns true if a title starts with the word "revert", or as `rollback --to` writes it.
  ///
  /// Leading tags are ignored: those in brackets, with a digit or with a final colon, as in `[prod] INC-42 db: Revert`.
  package static func isRevertTitle(_ title: String) -> Bool {
    // Every commit is asked, and a regular expression is compiled anew for each use.
    guard title.lowercased().contains("revert") || title.contains("Roll back") else { return false }
    var rest: Substring = title[...]
    while true {
      rest = rest.drop(while: \.isWhitespace)
      if rest.prefixMatch(of: /[\[(]?(?i:revert)(?![\w-])|Roll back to "/) != nil { return true }
      guard let tag: Substring = leadingTag(of: rest) else { return false }
      rest = rest[tag.endIndex...]
    }
  }

  /// Returns nil if a text starts with an ordinary word. A dash or an emoji is no word.
  private static func leadingTag(of text: Substring) -> Substring? {
    if let bracketed = text.prefixMatch(of: /\[[^\]]*\]|\([^)]*\)/) { return bracketed.output }
    let word: Substring = text.prefix { !$0.isWhitespace }
    let isTag: Bool =
      word.hasSuffix(":") || word.contains(where: \.isNumber) || !word.contains(where: \.isLetter)
    return isTag && !word.isEmpty ? word : nil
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
