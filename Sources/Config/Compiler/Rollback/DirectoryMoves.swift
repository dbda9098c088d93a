import ConfigModel

/// Finds directories that a change has moved as a whole. A rollback must not split one: a chart's
/// values, for example, only work beside its templates.
enum DirectoryMoves {
  /// Returns the old and new paths of all files that moved together with one of the `required` ones.
  static func paths(
    movingWith required: Set<String>, among changes: [SourceTree.Difference], to after: SourceTree
  ) -> Set<String> {
    let removed: [SourceTree.Difference] = changes.filter { $0.new == nil }
    let added: [SourceTree.Difference] = changes.filter { $0.old == nil }
    let newPaths = Set(added.map(\.path))
    let byContent: [String?: [SourceTree.Difference]] = Dictionary(
      grouping: added, by: \.new?.objectID)
    var moves: [String: String] = [:]
    for file in removed {
      guard let copies = byContent[file.old?.objectID], copies.count == 1 else { continue }
      var old: [String] = ConfigPath.segments(of: file.path)
      var new: [String] = ConfigPath.segments(of: copies[0].path)
      while old.count > 1, new.count > 1, old.removeLast() == new.removeLast() {
        moves[old.joined(separator: "/") + "/"] = new.joined(separator: "/") + "/"
      }
    }
    var paths: Set<String> = []
    for (old, new) in moves
    where !after.hasFiles(below: old) && required.contains(where: { $0.hasPrefix(old) }) {
      for file in removed where file.path.hasPrefix(old) {
        let target: String = new + file.path.dropFirst(old.count)
        if newPaths.contains(target) { paths.formUnion([file.path, target]) }
      }
    }
    return paths
  }
}
