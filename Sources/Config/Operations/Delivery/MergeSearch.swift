import Compiler
import GitSource
import RecordModel

/// Finds the commit that brings a pull request's change to the branch. A squash or rebase gives it another ID.
struct MergeSearch {
  private static let pollInterval: Duration = .seconds(2)
  /// The most commits of one fetch that are examined.
  private static let commitLimit: Int = 50

  private let repository: GitRepository
  private let cache: CompileCache
  /// The commit on which the change was made.
  private let base: CommitID
  private let subject: String
  private let proposed: SourceTree
  private let paths: Set<String>
  private let changes: [KeySpaceDiff.Change]

  /// - Parameter commit: the pull request's only commit.
  init(for commit: CommitID, in repository: GitRepository, cache: CompileCache) throws {
    self.repository = repository
    self.cache = cache
    let facts: CommitFacts = try repository.facts(of: commit)
    base = facts.parents.first ?? commit
    subject = facts.subject
    let before: SourceTree = try repository.tree(of: base)
    proposed = try repository.tree(of: commit)
    paths = Set(proposed.changes(since: before).map(\.path))
    let keys: [KeySpace] = [before, proposed].map {
      compileValues($0, cache: cache).knownKeys ?? .empty
    }
    changes = KeySpaceDiff(from: keys[0], to: keys[1]).changes
  }

  /// Returns the first commit of the branch that has the planned values; nil if the time is up.
  func merge(into branch: DeliveryBranch, until deadline: ContinuousClock.Instant) async throws
    -> CommitID?
  {
    var examined: CommitID = base
    while .now < deadline {
      try await Task.sleep(for: Self.pollInterval)
      // A failed fetch is repeated.
      guard let tip: CommitID = try? await branch.refetched().tip else { continue }
      let commits: [CommitID] = try repository.firstParents(
        from: tip, until: examined, limit: Self.commitLimit)
      try await repository.fill(commits)
      for commit in commits.reversed() where try hasChange(commit) { return commit }
      examined = tip
    }
    return nil
  }

  private func hasChange(_ commit: CommitID) throws -> Bool {
    let tree: SourceTree = try repository.tree(of: commit)
    // An empty commit can only be known by its subject, which a squash extends and a merge brings along.
    guard !paths.isEmpty else {
      return try repository.commits(reachableFrom: commit, butNotFrom: base)
        .contains { try repository.facts(of: $0).subject.contains(subject) }
    }
    // A change of no value, such as an override that equals its default, shows only in its files.
    guard !changes.isEmpty else {
      return paths.isDisjoint(with: tree.changes(since: proposed).map(\.path))
    }
    let compilation: Compilation = compileValues(tree, cache: cache)
    return changes.allSatisfy { change in
      !compilation.hides(change.key)
        && ValueEdit(change).statuses(in: compilation.knownKeys?.part(at: change.key))
          .allSatisfy { $0 == .present }
    }
  }
}
