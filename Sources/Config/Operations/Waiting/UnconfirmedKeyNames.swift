import Compiler
import GitSource
import RecordModel

/// Names the keys that a source has recorded only as checksums. The names appear in messages, and decide nothing.
struct UnconfirmedKeyNames: Sendable {
  let commit: String
  let clone: GitRepository?

  func list(_ unconfirmed: [(directory: String, keys: KeyPatterns)]) -> String {
    // The clone may lack the commit or its parent.
    let names: [String] = unconfirmed.flatMap { directory, keys in
      ((try? changedKeys(in: directory)) ?? []).filter(keys.overlaps)
    }
    return names.isEmpty
      ? "the commit's keys for other sources, which only a clone with its parent can name"
      : shortList(of: names.map { oneLine($0) })
  }

  private func changedKeys(in path: String) throws -> [String] {
    guard let clone, let directory = SourceDirectory(path), case let id = try clone.resolve(commit),
      try !clone.shallowCommits().contains(id)
    else { return [] }
    let repository = try GitRepository(clone.path, directory: directory)
    let cache = CompileCache()
    func keys(of commit: CommitID) throws -> KeySpace {
      compileValues(try repository.tree(of: commit), cache: cache).knownKeys ?? .empty
    }
    let old: KeySpace = try repository.facts(of: id).parents.first.map(keys) ?? .empty
    return KeySpaceDiff(from: old, to: try keys(of: id)).changes.map(\.key.text)
  }
}
