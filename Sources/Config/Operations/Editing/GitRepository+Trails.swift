package import Compiler
package import GitSource
package import RecordModel

/// The commit that has given some keys their present definitions.
package struct ValueWriter: Sendable {
  /// Nil for an uncommitted change.
  let commit: CommitID?
  let keys: [ConfigPath]
  /// The last commit up to which the keys are known to keep those definitions.
  var keptThrough: CommitID?
}

extension GitRepository {
  /// The most commits that are searched for the origin of a value.
  private static let searchedCommits: Int = 1_000

  /// Returns the latest first parent that has changed each key's definition. If the search or the clone ends before that, its
  /// oldest commit stands in.
  ///
  /// - Parameter files: those of `tip`, or of a working tree on top of it.
  package func writers(
    of keys: [ConfigPath], in files: SourceTree, at tip: CommitID?, cache: CompileCache
  )
    async throws -> [ValueWriter]
  {
    guard !keys.isEmpty else { return [] }
    guard var trail = DefinitionTrail(of: keys, in: files, cache: cache) else {
      return [ValueWriter(commit: nil, keys: keys)]
    }
    var found: [ValueWriter] = []
    var later: CommitID?
    try await walk(from: tip) { commit, tree in
      let changed = trail.step(to: tree)
      if !changed.isEmpty {
        found.append(ValueWriter(commit: later, keys: changed, keptThrough: tip))
      }
      trail.keys.removeAll(where: changed.contains)
      later = commit
      return !trail.keys.isEmpty
    }
    return found
      + (trail.keys.isEmpty ? [] : [ValueWriter(commit: later, keys: trail.keys, keptThrough: tip)])
  }

  /// Does the same, but prefers the default branch's commit for a value that it has too, as after a squash.
  func mergedWriters(
    of keys: [ConfigPath], in files: SourceTree, at tip: CommitID?, cache: CompileCache
  )
    async throws -> [ValueWriter]
  {
    guard !keys.isEmpty, let tip,
      let merged = defaultBranch.flatMap({ try? resolve("refs/remotes/origin/" + $0) }),
      (try? isAncestor(merged, of: tip)) == false, let mergedFiles = try? tree(of: merged),
      var trail = DefinitionTrail(of: keys, in: files, cache: cache)
    else { return try await writers(of: keys, in: files, at: tip, cache: cache) }
    let own = trail.step(to: mergedFiles)
    return try await writers(of: own, in: files, at: tip, cache: cache)
      + writers(of: keys.filter { !own.contains($0) }, in: files, at: merged, cache: cache)
  }

  /// Visits a commit and those of its first parents that change the source's directory, until `visit` returns false.
  func walk(from tip: CommitID?, visit: (CommitID, SourceTree) -> Bool) async throws {
    let history = DirectoryHistory(of: self)
    var next = try tip.map(history.nearest)
    for _ in 0..<Self.searchedCommits {
      guard let commit = next else { return }
      try await fill([commit])
      guard visit(commit, try tree(of: commit)) else { return }
      next = try history.firstParents(from: commit, until: nil, limit: 2).commits.dropFirst().first
    }
  }
}
