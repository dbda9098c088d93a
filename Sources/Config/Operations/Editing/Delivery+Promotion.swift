import Checkout
package import Compiler
import GitSource
import Reconciler
import RecordModel
import Records

extension Delivery {
  /// Reads the change of a commit, from the user's clone or from the repository at a URL.
  ///
  /// - Throws: `OperationError` if it has no single environment's change.
  package func promotion(of revision: String, to environment: String, cache: CompileCache)
    async throws -> Promotion
  {
    let clone: TemporaryClone? = try await temporaryClone(of: selection.repo)
    defer { withExtendedLifetime(clone) {} }
    let repository: GitRepository =
      try clone?.repository ?? GitRepository.nearest(to: selection.repo, path: selection.path)
    let commit: CommitFacts = try repository.facts(of: repository.resolve(revision))
    guard let parent: CommitID = commit.parents.first, try repository.holds(parent) else {
      throw OperationError(
        .unknown,
        "\(commit.commit.short) has no parent in this clone. If that is shallow, run 'git fetch --deepen 50'"
      )
    }
    let current: SourceTree =
      repository.isBare
      ? try repository.tree(of: repository.resolve())
      : try await JudgedTree.workingTree(of: repository)
    try await repository.fill([parent, commit.commit])
    let new: SourceTree = try repository.tree(of: commit.commit).adopted(like: current)
    let old: SourceTree = try repository.tree(of: parent).adopted(like: new)
    let promotion: Promotion
    do {
      promotion = try Promotion(of: commit, from: old, to: new, into: environment, cache: cache)
    } catch {
      throw OperationError(.refused, "nothing was written: " + TerminalText.line(error.description))
    }
    return promotion
  }
}
