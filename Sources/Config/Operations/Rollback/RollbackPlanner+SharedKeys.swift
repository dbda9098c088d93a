import Compiler
import GitSource
import RecordModel

/// Finds the keys outside a source's filter that a change affects, because they share its files.
extension RollbackPlanner {
  func keysOfOtherSources(from commit: CommitID, to files: SourceTree) throws -> [ConfigPath] {
    guard !cache.only.isAll,
      let old: KeySpace = compileValues(try repository.tree(of: commit), cache: cache.unfiltered)
        .keySpace,
      let new: KeySpace = compileValues(files, cache: cache.unfiltered).keySpace
    else { return [] }
    return KeySpaceDiff(from: old, to: new).changes.map(\.key).filter { !cache.only.contains($0) }
  }

  func keysOfOtherSources(changedBy commit: CommitID) throws -> [ConfigPath] {
    guard !cache.only.isAll, let parent: CommitID = try repository.facts(of: commit).parents.first
    else { return [] }
    return try keysOfOtherSources(from: parent, to: repository.tree(of: commit))
  }
}
