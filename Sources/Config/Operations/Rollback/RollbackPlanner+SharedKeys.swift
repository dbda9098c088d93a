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

  /// The last commit that compiles has the values that an error hides.
  func changesOfOtherSources(from commit: CommitID, to files: SourceTree) throws -> [VisibleChange]
  {
    guard !cache.only.isAll else { return [] }
    let parent: SourceTree = try repository.tree(of: commit)
    let valid: SourceTree = try lastValidTree(upTo: commit) ?? parent
    var (old, new) = (wholeCompilation(of: parent), wholeCompilation(of: files))
    var before: Compilation = wholeCompilation(of: valid)
    if new.keySpace == nil {
      // The error stays, so the change is tried on files that lack it.
      let changes: [SourceTree.Difference] = files.changes(since: parent)
      old = wholeCompilation(of: valid.applying(changes.map { ($0.path, $0.old) }))
      new = wholeCompilation(of: valid.applying(changes.map { ($0.path, $0.new) }))
      if old.keySpace != nil { before = old }
    }
    let result: KeySpace = new.knownKeys ?? .empty
    var diff = KeySpaceDiff(from: before.knownKeys ?? .empty, to: result)
    let own = Set(KeySpaceDiff(from: old.knownKeys ?? .empty, to: result).changes.map(\.key))
    diff.changes.removeAll {
      cache.only.contains($0.key) || new.hides($0.key)
        || !own.contains($0.key) && !old.hides($0.key)
    }
    return diff.visible(
      given: (before.diagnostics, new.diagnostics), declassified: Declassification(in: diff))
  }

  /// Extends a revert to the files that only other sources read, as `git revert` does.
  ///
  /// The source's own rollback never depends on that. It stays as it is if the rest can't be undone, or if the revision
  /// also carries commits that don't concern the source.
  ///
  /// - Parameter plan: plans the same revert for some keys.
  /// - Returns: also the keys of other sources that don't get their earlier values.
  func extending(
    _ own: Rollback, of goal: Rollback.Goal, plan: (KeyFilter) async throws -> Rollback
  ) async throws -> (rollback: Rollback, kept: [ConfigPath]) {
    guard !cache.only.isAll, case .revert(let state, let previous) = goal else { return (own, []) }
    let isAhead: Bool = state.isAhead || previous?.isAhead == true
    let undone: (commits: [CommitID], areAll: Bool) =
      isAhead
      ? ([state.latestCommit], false)
      : try await concerningCommits(after: own.earlier, upTo: state.commit)
    func keys(of tree: SourceTree, _ cache: CompileCache) -> KeySpace {
      compileValues(tree, cache: cache).knownKeys ?? .empty
    }
    // A conflict in another source's file is no reason to fail.
    if undone.areAll, let whole: Rollback = try? await plan(.all), whole.mismatch == nil,
      (try? whole.checkRecipients()) != nil, !addsError(whole.files, to: own.files),
      KeySpaceDiff(from: keys(of: own.files, cache), to: keys(of: whole.files, cache)).changes
        .isEmpty
    {
      return (whole, [])
    }
    let bad: KeySpace = keys(of: try repository.tree(of: state.latestCommit), cache.unfiltered)
    let result: KeySpace = keys(of: own.files, cache.unfiltered)
    let changed = Set(try undone.commits.flatMap(keysOfOtherSources(changedBy:)))
    let earlier: KeySpace? = compileValues(
      try repository.tree(of: own.earlier), cache: cache.unfiltered
    ).keySpace
    let kept: Set<ConfigPath> = changed.filter { key in
      earlier.map { !result[key].hasValue(of: $0[key]) } ?? result[key].hasValue(of: bad[key])
    }
    return (own, kept.sorted())
  }

  /// Returns a warning if a freeze covers some keys of other sources.
  func freezeWarnings(for keys: [ConfigPath], at commit: CommitID) throws -> [String] {
    guard let settings: Settings = readSettings(try repository.tree(of: commit)),
      let freeze: Freeze = try? clock.freeze(
        by: settings.freezes.filter { keys.contains(where: $0.under.contains) })
    else { return [] }
    return [
      "keys of other sources are frozen until \(freeze.endText), and the rollback passes that freeze: "
        + shortList(of: keys.filter(freeze.under.contains).map(\.text))
    ]
  }

  /// Returns the errors with which other sources would deny the author of a rollback, and the reviews that they need.
  func denialsOfOtherSources(for decision: Decision, onto parent: CommitID) async throws
    -> (errors: [Diagnostic], needs: [ReviewNeed])
  {
    guard !decision.sharedKeys.isEmpty else { return ([], []) }
    let git = GitConfigSource(repository)
    let review = CommitReview(
      of: git, as: .gitAlone(cache.unfiltered), cut: try repository.shallowCommits())
    let keys = Set(decision.sharedKeys)
    // The live files are derived from Git, so undoing a commit that was denied itself needs no owner.
    guard readSettings(try repository.tree(of: parent))?.hasOwners != false,
      let live = try await review.liveFiles(at: git.resolve(parent.text))
    else { return ([], []) }
    let prediction = try await review.predict(
      git.resolve(decision.commit.text), on: live, arriving: .now)
    return (
      (prediction.denial ?? prediction.compilation.diagnostics).filter {
        $0.code == .ownerDenied && $0.key.map(keys.contains) == true
      },
      prediction.reviewNeeds.filter { !keys.isDisjoint(with: $0.keys) }
    )
  }

  /// Returns the commits of a revision that concern the source, and whether it has no others.
  private func concerningCommits(after base: CommitID, upTo tip: CommitID) async throws -> (
    commits: [CommitID], areAll: Bool
  ) {
    let git = GitConfigSource(repository)
    let all: [CommitID] = try await git.firstParents(
      from: tip, until: base, limit: Self.searchedCommits)
    guard all.count > 1 else { return (all, true) }
    let concern = SourceConcern(
      of: CommitReview(of: git, as: .gitAlone(cache)), assuming: LiveFiles(base))
    var found: [CommitID] = []
    for commit in all where try await concern.includes(commit) { found.append(commit) }
    return (found, found == all && all.count < Self.searchedCommits)
  }

  private func addsError(_ files: SourceTree, to other: SourceTree) -> Bool {
    let known: [Diagnostic] = wholeCompilation(of: other).diagnostics
    return wholeCompilation(of: files).diagnostics.contains {
      $0.severity == .error && !known.contains(where: $0.isSameProblem)
    }
  }

  private func wholeCompilation(of tree: SourceTree) -> Compilation {
    compileValues(tree, cache: cache.unfiltered)
  }

  private func lastValidTree(upTo tip: CommitID) throws -> SourceTree? {
    var next: CommitID? = tip
    for _ in 0..<Self.searchedCommits {
      guard let commit: CommitID = next, try repository.holds(commit) else { break }
      let tree: SourceTree = try repository.tree(of: commit)
      if wholeCompilation(of: tree).keySpace != nil { return tree }
      next = try repository.facts(of: commit).parents.first
    }
    return nil
  }
}
