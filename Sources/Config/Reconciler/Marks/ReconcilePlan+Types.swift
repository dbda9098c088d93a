import Compiler
import RecordModel

extension SourceReconciler {
  /// Adds the changes of type between two commits to the changes of a plan.
  ///
  /// They come from Git and not from the store's marks, which may be missing or unreadable.
  func addingTypes(
    to changes: [ReconcilePlan.Change], from head: CommitID?, to last: CommitID?
  ) async -> [ReconcilePlan.Change] {
    // If the source lacks a commit, the plan shows only bytes.
    guard let last, last != head, let tree = try? await source.tree(of: last) else {
      return changes
    }
    let after: Compilation = compileValues(tree, cache: cache)
    var before: KeySpace? = head == nil ? .empty : nil
    if let head, let old = try? await source.tree(of: head) {
      before = compileValues(old, cache: cache).keySpace
    }
    guard let before, let keys = after.keySpace, after.settings.publishesTypes else {
      return changes
    }
    var found: [ConfigPath: ReconcilePlan.Change] = [:]
    for change in KeySpaceDiff(from: before, to: keys).visible(
      given: ([], after.diagnostics), declassified: nil)
    {
      guard let types = change.types else { continue }
      found[change.key] = ReconcilePlan.Change(
        key: change.key.text, old: change.old?.value, new: change.new?.value, types: types)
    }
    guard !found.isEmpty else { return changes }
    var all: [ReconcilePlan.Change] = changes.map { change in
      var change: ReconcilePlan.Change = change
      change.types = found.removeValue(forKey: ConfigPath(key: change.key))?.types
      return change
    }
    all += found.values.filter(\.isTypeOnly)
    return all.sorted { $0.key.utf8.lexicographicallyPrecedes($1.key.utf8) }
  }
}

extension ReconcilePlan {
  /// Reduces the plan to the changes of bytes.
  mutating func removeTypes() {
    changes.removeAll(where: \.isTypeOnly)
    for index in changes.indices { changes[index].types = nil }
  }
}

extension ReconcilePlan.Change {
  fileprivate var isTypeOnly: Bool { types != nil && old == new && secret == nil }
}
