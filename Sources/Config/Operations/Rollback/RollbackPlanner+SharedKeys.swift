import Checkout
import Compiler
import GitSource
import Reconciler
import RecordModel

/// The effect of a rollback on the keys outside its source's filter. Their values and owners come from the repository.
extension RollbackPlanner {
  /// The number of commits that are searched for one that compiles, and of those in a revision that is undone everywhere.
  private static let searchedCommits: Int = 50

  func keysOfOtherSources(from commit: CommitID, to files: SourceTree) throws -> [ConfigPath] {
    try changesOfOtherSources(from: commit, to: files).map(\.key)
  }

  func keysOfOtherSources(changedBy commit: CommitID) throws -> [ConfigPath] {
    guard !cache.only.isAll, let parent: CommitID = try repository.facts(of: commit).parents.first
    else { return [] }
    return try keysOfOtherSources(from: parent, to: repository.tree(of: commit))
  }

  /// Returns none if the files don't compile. The last commit that does has the values that an error hides.
  func changesOfOtherSources(from commit: CommitID, to files: SourceTree) throws -> [VisibleChange]
  {
    guard !cache.only.isAll, case let new = compileValues(files, cache: cache.unfiltered),
      let result: KeySpace = new.keySpace
    else { return [] }
    let old: Compilation = compileValues(try repository.tree(of: commit), cache: cache.unfiltered)
    let valid: Compilation = try lastValidCompilation(upTo: commit) ?? old
    var diff = KeySpaceDiff(from: valid.knownKeys ?? .empty, to: result)
    let own = Set(KeySpaceDiff(from: old.knownKeys ?? .empty, to: result).changes.map(\.key))
    diff.changes.removeAll {
      cache.only.contains($0.key) || !own.contains($0.key) && !old.hides($0.key)
    }
    return diff.visible(
      given: (valid.diagnostics, new.diagnostics), declassified: Declassification(in: diff))
  }

  /// Extends a revert to the files that only other sources read, as `git revert` does.
  ///
  /// The source's own rollback never depends on that. It stays as it is if the rest can't be undone, or if the revision
  /// also carries commits that don't concern the source.
  ///
  /// - Parameter plan: plans the same revert for some keys.
  /// - Returns: also the keys of other sources that keep the reverted values.
  func extending(
    _ own: Rollback, of goal: Rollback.Goal, plan: (KeyFilter) async throws -> Rollback
  ) async throws -> (rollback: Rollback, kept: [ConfigPath]) {
    guard !cache.only.isAll, !own.changesNothing, case .revert(let state, let previous) = goal,
      !state.isAhead, previous?.isAhead != true,
      try await allConcernSource(after: own.earlier, upTo: state.commit)
    else { return (own, []) }
    func keys(of tree: SourceTree, _ cache: CompileCache) -> KeySpace {
      compileValues(tree, cache: cache).keySpace ?? .empty
    }
    // A conflict in another source's file is no reason to fail.
    if let whole: Rollback = try? await plan(.all), whole.mismatch == nil,
      (try? whole.checkRecipients()) != nil,
      KeySpaceDiff(from: keys(of: own.files, cache), to: keys(of: whole.files, cache)).changes
        .isEmpty
    {
      return (whole, [])
    }
    let reverted: SourceTree = try repository.tree(of: state.commit)
    let (bad, result) = (
      keys(of: reverted, cache.unfiltered), keys(of: own.files, cache.unfiltered)
    )
    return (
      own,
      try keysOfOtherSources(from: own.earlier, to: reverted).filter {
        result[$0].hasValue(of: bad[$0])
      }
    )
  }

  /// Returns the errors with which other sources would deny the author of a rollback.
  func denialsOfOtherSources(for decision: Decision, onto parent: CommitID) async throws
    -> [Diagnostic]
  {
    guard !decision.sharedKeys.isEmpty else { return [] }
    let git = GitConfigSource(repository)
    let review = CommitReview(
      of: git, cache: cache.unfiltered, cut: try repository.shallowCommits())
    let keys = Set(decision.sharedKeys)
    return try await review.denials(ofRollback: decision.commit, after: git.resolve(parent.text))
      .filter { $0.key.map(keys.contains) == true }
  }

  private func allConcernSource(after base: CommitID, upTo tip: CommitID) async throws -> Bool {
    let git = GitConfigSource(repository)
    let commits: [CommitID] = try await git.firstParents(
      from: tip, until: base, limit: Self.searchedCommits)
    guard commits.count > 1 else { return true }
    let concern = SourceConcern(of: CommitReview(of: git, cache: cache))
    for commit in commits where try await !concern.includes(commit) { return false }
    return commits.count < Self.searchedCommits
  }

  private func lastValidCompilation(upTo tip: CommitID) throws -> Compilation? {
    var next: CommitID? = tip
    for _ in 0..<Self.searchedCommits {
      guard let commit: CommitID = next, try repository.holds(commit) else { break }
      let compilation: Compilation = compileValues(
        try repository.tree(of: commit), cache: cache.unfiltered)
      if compilation.keySpace != nil { return compilation }
      next = try repository.facts(of: commit).parents.first
    }
    return nil
  }
}
