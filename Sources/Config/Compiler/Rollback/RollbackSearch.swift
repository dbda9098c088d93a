package import ConfigModel

/// A search through earlier revisions that decides whether a commit only restores previously live
/// values. That is an excuse, even if the commit undoes no revision as a whole.
///
/// Every key was absent once, so a deletion needs more evidence: the commit must delete all remaining
/// keys that one earlier commit added. Otherwise losing half of an import would pass for its rollback.
public struct RollbackSearch: Sendable {
  /// The number of revisions with changes that are searched. Older values count as new.
  public static let depth: Int = 100

  package let liveTree: SourceTree
  package let desired: KeySpace
  /// The changed keys whose desired value has not been found yet.
  package private(set) var pending: Set<ConfigPath>

  /// - Returns: nil if the commit changes no key.
  package init?(from live: KeySpace, in tree: SourceTree, to desired: KeySpace) {
    liveTree = tree
    self.desired = desired
    pending = Set(KeySpaceDiff(from: live, to: desired).changes.map(\.key))
    if pending.isEmpty { return nil }
  }

  /// Continues with the changes of the next older revision.
  package mutating func step(over changes: [KeySpaceDiff.Change]) {
    let undoesAllAdditions: Bool = changes.allSatisfy {
      $0.kind != .added || desired[$0.key] == nil
    }
    for change in changes where change.old.hasValue(of: desired[change.key]) {
      if change.kind != .added || undoesAllAdditions { pending.remove(change.key) }
    }
  }
}
