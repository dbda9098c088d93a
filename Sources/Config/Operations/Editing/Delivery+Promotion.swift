import Checkout
package import Compiler
import GitSource
package import RecordModel

extension Delivery {
  /// Reads the change of a commit or of a range `A..B`, from the user's clone or from the repository at a URL.
  ///
  /// - Parameter origin: the environment whose change is meant; nil if there is only one.
  /// - Throws: `OperationError` if it is no single environment's change.
  package func promotion(
    of name: String, from origin: String?, to environment: String, cache: CompileCache
  )
    async throws -> Promotion
  {
    try await withClone { repository in
      let (ids, start) = try repository.firstParents(namedBy: name)
      let current = try await repository.currentFiles()
      try await repository.fill(ids)
      let commits = try Promotion.Commits(
        through: repository.facts(of: ids[ids.count - 1]), after: start,
        trees: ids.map { try repository.tree(of: $0).adopted(like: current) })
      do throws(EditableFile.Problem) {
        return try Promotion(of: commits, from: origin, into: environment, cache: cache)
      } catch {
        throw OperationError(
          .refused, "nothing was written: " + TerminalText.line(error.description))
      }
    }
  }

  /// Returns the commit after which a range has no conflicts, because the destination is only behind; nil if it has diverged.
  package func startOfRange(resolving conflicts: Promotion.Conflicts, cache: CompileCache)
    async throws
    -> CommitID?
  {
    try await withClone { repository in
      let tip = conflicts.promotion.commit.commit
      var open = conflicts.rows
      let current = try await repository.currentFiles()
      guard
        var trail = DefinitionTrail(
          of: open.map(\.origin), in: try repository.tree(of: tip).adopted(like: current),
          cache: cache)
      else { return nil }
      var start: CommitID?
      var count = 0
      try await repository.walk(from: tip) { commit, tree in
        _ = trail.step(to: tree.adopted(like: current))
        open.removeAll { $0.isBehind(at: trail) }
        if open.isEmpty { start = commit }
        count += 1
        return start == nil && count <= Promotion.Commits.limit
      }
      return start
    }
  }

  private func withClone<Result>(_ body: (GitRepository) async throws -> Result) async throws
    -> Result
  {
    let clone = try await temporaryClone(of: selection.repo)
    defer { withExtendedLifetime(clone) {} }
    return try await body(
      clone?.repository ?? GitRepository.nearest(to: selection.repo, path: selection.path))
  }
}

extension GitRepository {
  /// Returns the files whose settings stand in for those that commits from before the adoption lack.
  fileprivate func currentFiles() async throws -> SourceTree {
    isBare ? try tree(of: resolve()) : try await JudgedTree.workingTree(of: self)
  }

  /// Returns the commits of a name, oldest first and after the one that precedes them. For a range, it also returns that one.
  fileprivate func firstParents(namedBy name: String) throws -> (
    commits: [CommitID], start: CommitID?
  ) {
    let ends = name.split(separator: "..", omittingEmptySubsequences: false).map {
      $0.isEmpty ? "HEAD" : String($0)
    }
    guard ends.count <= 2, !name.contains("...") else {
      throw OperationError(.unknown, "name one commit, or a range with two dots, as in A..B")
    }
    let last = try resolve(ends[ends.count - 1])
    guard ends.count == 2 else {
      guard let parent = try facts(of: last).parents.first, try holds(parent) else {
        throw OperationError(
          .unknown,
          "\(last.short) has no parent in this clone. If that is shallow, run 'git fetch --deepen 50'"
        )
      }
      return ([parent, last], nil)
    }
    let start = try resolve(ends[0])
    guard start != last, try isAncestor(start, of: last) else {
      throw OperationError(
        .unknown,
        "\(start.short) is no ancestor of \(last.short). A range starts with the commit before the first change"
      )
    }
    let history = DirectoryHistory(of: self)
    let inside = try history.firstParents(
      from: last, until: nil, limit: Promotion.Commits.limit + 1
    )
    .commits.prefix { try !isAncestor($0, of: start) }
    guard inside.count <= Promotion.Commits.limit else {
      throw OperationError(
        .refused, "nothing was written: a range has at most \(Promotion.Commits.limit) commits")
    }
    return ([start] + inside.filter { $0 != last }.reversed() + [last], start)
  }
}
