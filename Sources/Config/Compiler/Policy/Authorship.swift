public import ConfigModel

/// A refused commit. Its changes are published together with the next commit that is accepted.
public struct CarriedCommit: Sendable {
  public var facts: CommitFacts
  /// The mail addresses of the people who answer for the commit.
  let authors: [String]
  let tree: SourceTree

  /// - Parameter signer: the signer of the commit, if signatures are required. Otherwise the author
  ///   answers for it.
  public init(_ facts: CommitFacts, signedBy signer: Signer? = nil, _ tree: SourceTree) {
    self.facts = facts
    authors = signer?.addresses ?? [facts.author.email]
    self.tree = tree
  }
}

/// Finds the commit that last changed a file since the last published commit.
public struct Authorship: Sendable {
  private let tree: SourceTree
  private let carried: [CarriedCommit]
  private let published: SourceTree?

  /// - Parameters:
  ///   - tree: the tree of the commit that is compiled.
  ///   - carried: the refused commits between that commit and the published one, newest first.
  ///   - published: the tree of the published commit.
  public init(
    of tree: SourceTree, after carried: [CarriedCommit] = [], since published: SourceTree? = nil
  ) {
    self.tree = tree
    self.carried = carried
    self.published = published
  }

  /// Returns the refused commit that last changed a file.
  ///
  /// - Returns: nil if the compiled commit changed the file itself. It also answers for a file that
  ///   no commit changed, since the file's values may depend on another file.
  public func carried(thatTouched file: String) -> CarriedCommit? {
    guard let newest = carried.first, !isChanged(file, from: newest.tree, to: tree) else {
      return nil
    }
    for (index, commit) in carried.enumerated() {
      let before = index + 1 < carried.count ? carried[index + 1].tree : published
      if isChanged(file, from: before, to: commit.tree) { return commit }
    }
    return nil
  }

  private func isChanged(_ path: String, from old: SourceTree?, to new: SourceTree) -> Bool {
    let (before, after) = (old?.file(at: path), new.file(at: path))
    guard let before, let after else { return before != nil || after != nil }
    if let id = before.objectID { return id != after.objectID }
    // Without object ids the bytes are compared. A file that can't be read counts as changed.
    guard let old = try? before.bytes(), let new = try? after.bytes() else { return true }
    return old != new
  }
}
