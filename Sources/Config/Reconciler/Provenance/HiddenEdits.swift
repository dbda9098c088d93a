import Compiler
import RecordModel

/// Finds the commits that wrote a value while an error hid it.
///
/// `AuthorSearch` may credit such a value to the commit that fixed the error. That is no approval of the lines around it.
struct HiddenEdits {
  let source: any ConfigSource
  let cache: CompileCache
  let old: ValueProbe.Snapshot
  let new: ValueProbe.Snapshot

  /// Returns the commits just before the credited ones that don't compile, with the keys in whose change they have a share.
  ///
  /// - Parameter commits: the commits between `old` and `new`, oldest first. Each is compiled at most once.
  func find(before credits: [CommitRecord.Credit], among commits: [CommitFacts]) async throws
    -> [(commit: CommitID, keys: [ConfigPath])]
  {
    var wanted: [CommitID: Set<ConfigPath>] = [:]
    for credit in credits {
      let keys: [ConfigPath] = credit.keys.map { ConfigPath(key: $0) }
      for parent in credit.facts.parents { wanted[parent, default: []].formUnion(keys) }
    }
    var found: [(commit: CommitID, keys: [ConfigPath])] = []
    for facts in commits.reversed() {
      guard let keys: Set<ConfigPath> = wanted.removeValue(forKey: facts.commit) else { continue }
      let tree: SourceTree = try await source.tree(of: facts.commit)
      guard compileValues(tree, cache: cache).keySpace == nil else { continue }
      var parents: [SourceTree] = []
      for parent in facts.parents {
        wanted[parent, default: []].formUnion(keys)
        parents.append(try await source.tree(of: parent))
      }
      let edit = TracedEdit(
        of: tree, after: parents, between: old.tree, and: new.tree, cache: cache)
      found.append((facts.commit, keys.filter { hasShare(edit, in: $0) }.sorted()))
    }
    return found
  }

  private func hasShare(_ edit: TracedEdit, in key: ConfigPath) -> Bool {
    let item: KeySpace.Item? = new.keys[key]
    let file: String = (item ?? old.keys[key])?.origin.file ?? ""
    return edit.remains(in: file, at: item?.origin.start.line)
      || edit.matters(besides: file) { $0.has(item, at: key) }
  }
}
