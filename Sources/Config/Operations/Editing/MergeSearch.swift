import Compiler
import GitSource
import RecordModel

/// Finds the commit that brings a pull request's edit to the branch. A squash or rebase gives it another ID.
struct MergeSearch {
  private static let pollInterval: Duration = .seconds(2)
  /// The most commits of one fetch that are examined.
  private static let commitLimit: Int = 50

  private let edit: KeyEdit
  private let base: CommitID
  private let repository: GitRepository
  private let cache: CompileCache

  /// - Parameter base: the commit on which the edit was made.
  init(for edit: KeyEdit, after base: CommitID, in repository: GitRepository, cache: CompileCache) {
    self.edit = edit
    self.base = base
    self.repository = repository
    self.cache = cache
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
      for commit in commits.reversed() where try hasEdit(repository.tree(of: commit)) {
        return commit
      }
      examined = tip
    }
    return nil
  }

  private func hasEdit(_ tree: SourceTree) -> Bool {
    // An edit that changes no value, such as an override that equals its default, shows only in its files.
    guard !edit.diff.changes.isEmpty else {
      return Set(tree.changes(since: edit.tree).map(\.path)).isDisjoint(with: edit.files)
    }
    let compilation: Compilation = compileValues(tree, cache: cache)
    return edit.diff.changes.allSatisfy { change in
      !compilation.hides(change.key)
        && ValueEdit(change).statuses(in: compilation.knownKeys?.part(at: change.key))
          .allSatisfy { $0 == .present }
    }
  }
}
