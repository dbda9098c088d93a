public import ConfigModel

/// A search through earlier live states that decides whether a commit only restores previously live values.
///
/// Every key was absent once, so a deletion needs more evidence: the commit must delete all remaining
/// keys that one earlier commit added. Otherwise losing half of an import would pass for its rollback.
public struct RollbackSearch: Sendable {
  /// The number of live commits before the store's commit that are searched. Older values count as new.
  public static let depth: Int = 100

  private let desired: KeySpace
  /// The oldest state so far.
  private var oldest: KeySpace
  /// The changed keys whose desired value has not been found yet.
  private var pending: Set<ConfigPath>

  /// - Returns: nil if the commit changes no key.
  init?(from live: KeySpace, to desired: KeySpace) {
    self.desired = desired
    oldest = live
    pending = Set(KeySpaceDiff(from: live, to: desired).changes.map(\.key))
    if pending.isEmpty { return nil }
  }

  /// The number of changed keys that are not known to be restored. The commit is a rollback if it is 0.
  public var pendingCount: Int { pending.count }

  /// Continues with the state that was live before the oldest one so far.
  ///
  /// - Complexity: as `KeySpaceDiff`.
  public mutating func step(to earlier: KeySpace) {
    let changes: [KeySpaceDiff.Change] = KeySpaceDiff(from: earlier, to: oldest).changes
    let undoesAllAdditions: Bool = changes.allSatisfy {
      $0.kind != .added || desired[$0.key] == nil
    }
    for change in changes where change.old.hasValue(of: desired[change.key]) {
      if change.kind != .added || undoesAllAdditions { pending.remove(change.key) }
    }
    oldest = earlier
  }
}
