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

  /// Returns the commits just before the credited ones that hide a key, and whose edit of its definition remains.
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
      let hidden: [ConfigPath] = keys.filter(compileValues(tree, cache: cache).hides).sorted()
      guard !hidden.isEmpty else { continue }
      var parents: [SourceTree] = []
      for parent in facts.parents {
        wanted[parent, default: []].formUnion(hidden)
        parents.append(try await source.tree(of: parent))
      }
      found.append((facts.commit, written(among: hidden, in: tree, after: parents)))
    }
    return found
  }

  private func written(among keys: [ConfigPath], in tree: SourceTree, after parents: [SourceTree])
    -> [ConfigPath]
  {
    let byFile: [String: [ConfigPath]] = Dictionary(grouping: keys) {
      (new.keys[$0] ?? old.keys[$0])?.origin.file ?? ""
    }
    return byFile.flatMap { path, keys -> [ConfigPath] in
      let latest = FileLines(of: new.tree.file(at: path))
      let original = FileLines(of: old.tree.file(at: path))
      let after = FileLines(of: tree.file(at: path))
      let earlier: [FileLines] = parents.map { FileLines(of: $0.file(at: path)) }
      return keys.filter { key in
        earlier.allSatisfy {
          latest.keepsEdit(
            from: $0, to: after, at: new.keys[key]?.origin.start.line, since: original)
        }
      }
    }.sorted()
  }
}
