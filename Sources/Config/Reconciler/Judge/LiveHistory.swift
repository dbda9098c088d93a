package import Compiler
import HostSystem
package import RecordModel
import Records

/// The commits that were live before the one that is validated. They decide whether it is a rollback.
package struct LiveHistory: Sendable {
  /// The evidence for commits before `recent`.
  enum Evidence: Sendable {
    /// The store's records, which are exact.
    case records(StateReader)
    /// Without a store, this commit and its first parents count as live if they are valid. That can be
    /// too generous, and the reconciler has the last word.
    case ancestry(from: CommitID?)
  }

  /// The commits that have passed validation without being applied, latest first.
  private var recent: [CommitID] = []
  private let evidence: Evidence

  init(recordedBy reader: StateReader) { evidence = .records(reader) }

  /// Assumes that `commit` and its valid ancestors were live.
  package init(assumingAncestorsOf commit: CommitID?) { evidence = .ancestry(from: commit) }

  /// Counts a commit as the latest live one.
  mutating func add(_ commit: CommitID) {
    recent = [commit] + recent.prefix(RollbackSearch.depth)
  }

  /// Compiles a tree, with the exemption for rollbacks if the settings and the history grant it.
  ///
  /// - Complexity: only if `prune` or a policy refuses the tree, up to `RollbackSearch.depth` incremental
  ///   compilations more.
  package func compile(
    _ tree: SourceTree, after history: CommitHistory, of source: any ConfigSource,
    cache: CompileCache
  ) async throws -> Compilation {
    let compilation: Compilation = Compiler.compile(tree, after: history, cache: cache)
    guard compilation.unknown == nil, let search: RollbackSearch = compilation.rollbackSearch,
      try await completes(search, in: source, cache: cache)
    else { return compilation }
    var exempt: CommitHistory = history
    exempt.restoresLiveValues = true
    return Compiler.compile(tree, after: exempt, cache: cache)
  }

  private func completes(
    _ start: RollbackSearch, in source: any ConfigSource, cache: CompileCache
  ) async throws -> Bool {
    var search: RollbackSearch = start
    let commits: [CommitID] = try await recent + earlierCommits(in: source)
    // The first commit is the one that the search starts from.
    for commit in commits.prefix(RollbackSearch.depth + 1) {
      try Task.checkCancellation()
      Watchdog.noteProgress()
      // A force push may have removed the commit.
      guard try await source.holds(commit) else { continue }
      let compilation: Compilation = compileValues(try await source.tree(of: commit), cache: cache)
      if let failure = compilation.unknown { throw ReconcileError.uncompiled(failure.message) }
      guard let keySpace: KeySpace = compilation.keySpace else { continue }
      var next: RollbackSearch = search
      next.step(to: keySpace)
      if next.pendingCount < search.pendingCount, case .ancestry = evidence,
        !recent.contains(commit), try await !passesPolicies(commit, in: source, cache: cache)
      {
        continue
      }
      search = next
      if search.pendingCount == 0 { return true }
    }
    return false
  }

  private func earlierCommits(in source: any ConfigSource) async throws -> [CommitID] {
    let limit: Int = RollbackSearch.depth + 1
    switch evidence {
    case .records(let reader):
      return try await reader.records.latestCommits(limit, of: reader.source).commits
        .map(\.record.facts.commit)
    case .ancestry(let latest):
      guard let latest else { return [] }
      return try await source.firstParents(from: latest, until: nil, limit: limit)
    }
  }

  /// Returns true if the policies accept a commit after its parent.
  private func passesPolicies(
    _ commit: CommitID, in source: any ConfigSource, cache: CompileCache
  ) async throws -> Bool {
    var earlier: [SourceTree] = []
    if let parent = try await source.facts(of: commit).parents.first, try await source.holds(parent)
    {
      earlier = [try await source.tree(of: parent)]
    }
    let tree: SourceTree = try await source.tree(of: commit)
    let history: CommitHistory = CommitHistory(by: nil) { [earlier] ago in
      ago == 1 ? earlier.first : nil
    }
    return Compiler.compile(tree, after: history, cache: cache).keySpace != nil
  }
}
