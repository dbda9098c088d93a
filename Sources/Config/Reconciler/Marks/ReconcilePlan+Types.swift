import Compiler
import RecordModel

extension SourceReconciler {
  /// Adds the changes of type between two sets of files to the changes of a plan.
  ///
  /// They come from Git and not from the store's marks, which may be missing or unreadable.
  func addingTypes(
    to changes: [ReconcilePlan.Change], from live: LiveFiles?, to last: LiveFiles?,
    in history: FileHistory
  ) async -> [ReconcilePlan.Change] {
    // If the source lacks a commit, the plan shows only bytes.
    guard let last, last != live, let tree: SourceTree = try? await history.tree(of: last),
      case let after = compileValues(tree, cache: history.cache), let keys = after.keySpace,
      after.settings.publishesTypes,
      let before: KeySpace = live == nil ? .empty : try? await history.keys(of: live ?? last)
    else { return changes }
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
