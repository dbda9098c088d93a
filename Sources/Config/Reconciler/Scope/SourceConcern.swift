import Compiler
package import RecordModel

/// Decides whether a commit concerns a source. Checks, events, the audit trail and waits all ask it.
///
/// A commit concerns a source with a filter if it changes that source's keys or rules, adds an error that its parent
/// lacks, or approves or reverts a commit that concerns it. The changes and errors of earlier commits don't count.
/// Every commit concerns a source without a filter.
package struct SourceConcern: Sendable {
  /// The most commits that are followed through trailers. Beyond them, a commit concerns the source.
  private static let namedCommitLimit: Int = 50

  private let review: CommitReview
  private let scope: SourceScope
  private let liveCommit: CommitID?
  /// The errors that don't count, because they depend on a merge that doesn't exist yet.
  package var ignoredErrors: Set<DiagnosticCode> = []

  private var source: any ConfigSource { review.source }

  /// - Parameters:
  ///   - review: its cache has the source's filter.
  ///   - live: the files that are assumed to be live if the review has no facts.
  package init(of review: CommitReview, assuming live: LiveFiles? = nil) {
    self.review = review
    liveCommit = (review.facts?.live ?? live)?.commit
    scope = SourceScope(only: review.cache.only, ignoresAccess: review.facts?.ignoresAccess == true)
  }

  /// - Parameter base: the commit that the change starts from; nil for the first parent.
  package func includes(_ commit: CommitID, since base: CommitID? = nil) async throws -> Bool {
    guard !scope.only.isAll,
      case let parent = try await source.facts(of: commit).parents.first,
      let base: CommitID = base ?? parent
    else { return true }
    if try await includes(valid: commit, since: base) { return true }
    let known: [Diagnostic] = try await errors(of: base)
    return try await errors(of: commit).contains { error in
      !ignoredErrors.contains(error.code) && !known.contains(where: error.isSameProblem)
    }
  }

  /// Does the same for a commit that the reconciler has found valid.
  func includes(valid commit: CommitID, since base: CommitID) async throws -> Bool {
    var changes: [(base: CommitID, commit: CommitID)] = [(base, commit)]
    var seen: Set<CommitID> = [commit]
    while let change: (base: CommitID, commit: CommitID) = changes.popLast() {
      if try await changesKeysOrRules(from: change.base, to: change.commit) { return true }
      for named in try await commits(namedAfter: change.base, upTo: change.commit)
      where seen.insert(named).inserted {
        guard try await source.holds(named) else { continue }
        guard seen.count <= Self.namedCommitLimit,
          let parent: CommitID = try await source.facts(of: named).parents.first
        else { return true }
        changes.append((parent, named))
      }
    }
    return false
  }

  private func changesKeysOrRules(from base: CommitID, to commit: CommitID) async throws -> Bool {
    let old: SourceTree = try await source.tree(of: base)
    let new: SourceTree = try await source.tree(of: commit)
    if new.changesRules(since: old, for: scope, cache: review.cache) { return true }
    if let isChanged: Bool = changesKeys(from: old, to: new) { return isChanged }
    // An earlier error hides some keys, so the change is tried on the live files, which lack that error.
    let changes: [SourceTree.Difference] = new.changes(since: old)
    guard let commit: CommitID = liveCommit else { return !changes.isEmpty }
    let live: SourceTree = try await source.tree(of: commit)
    return changesKeys(
      from: live.applying(changes.map { ($0.path, $0.old) }),
      to: live.applying(changes.map { ($0.path, $0.new) })) ?? true
  }

  /// Returns nil if errors leave that open.
  private func changesKeys(from old: SourceTree, to new: SourceTree) -> Bool? {
    func state(of tree: SourceTree) -> PublishedState? {
      let compilation: Compilation = compileValues(tree, cache: review.cache)
      return compilation.completeKeys.map { PublishedState($0, compilation.settings) }
    }
    guard let before: PublishedState = state(of: old), let after: PublishedState = state(of: new)
    else { return nil }
    return !after.changes(since: before).isEmpty
  }

  /// Returns the commits that a range of commits approves or claims to revert.
  private func commits(namedAfter base: CommitID, upTo tip: CommitID) async throws -> [CommitID] {
    let isSingle: Bool = try await source.facts(of: tip).parents == [base]
    var named: [CommitID] = []
    for commit in isSingle
      ? [tip] : try await source.withoutFetching.commits(reachableFrom: tip, butNotFrom: base)
    {
      let facts: CommitFacts = try await source.facts(of: commit)
      named += facts.claimedReverts
      for approval in Approval.all(in: facts.trailers) {
        switch approval {
        case .commit(let approved): named.append(approved)
        case .range(let after, let last):
          guard try await source.holds(last) else { continue }
          named += try await source.firstParents(
            from: last, until: after, limit: Self.namedCommitLimit + 1)
        }
      }
    }
    return named
  }

  /// Returns the errors that a commit has after the live one, whatever holds the commits in between.
  private func errors(of commit: CommitID) async throws -> [Diagnostic] {
    let diagnostics: [Diagnostic]
    if let live: CommitID = liveCommit,
      try await !source.isAncestor(commit, of: live)
    {
      diagnostics = try await CommitJudge(
        inputs: review.inputs(to: commit),
        live: review.facts?.history() ?? LiveHistory(assumingAncestorsOf: live)
      ).verdict(on: source.facts(of: commit), after: live).compilation.diagnostics
    } else {
      diagnostics =
        compileValues(try await source.tree(of: commit), cache: review.cache).diagnostics
    }
    return diagnostics.filter { $0.severity == .error }
  }
}
