import Compiler
package import GitSource
package import RecordModel

/// The reason why the reconciler would refuse a rollback commit, and the way around it.
package struct RollbackRefusal: Sendable {
  package enum Remedy: Hashable, Sendable {
    /// The commit only deletes too many keys, which its trailer can allow.
    case allowPrune
    /// The commit turns secrets into plaintext, which its trailer can allow.
    case allowPlaintext
    /// Only rules about the change object, and the repository does not exempt rollbacks from them.
    case exemptRollbacks
    /// Rollbacks are exempt, but this one needs values that were not live in the searched commits.
    case restoreRecentValues(commits: Int)
    /// The author neither owns the keys nor may roll them back.
    case askOwner
    /// The result is invalid.
    case fixErrors
  }

  /// Not empty.
  package let errors: [Diagnostic]
  package let remedy: Remedy

  /// Validates a rollback commit as the reconciler does, except for the trust in its signature.
  ///
  /// - Parameter earlier: the commit whose state the rollback returns to.
  /// - Returns: nil if the commit is valid.
  /// - Throws: `CheckoutError` or `GitError` if that can't be decided.
  package init?(
    of judged: JudgedTree, commit: CommitID, returningTo earlier: CommitID,
    in repository: GitRepository
  ) async throws {
    errors = judged.compilation.errorsBesideTrust
    guard !errors.isEmpty else { return nil }
    let cache: CompileCache = CompileCache()
    // The commits that are undone may have been refused. Then the store still holds the earlier one.
    let replayed: JudgedTree? = try? await JudgedTree(
      of: commit.text, in: repository, since: earlier.text, cache)
    if replayed?.compilation.errorsBesideTrust.isEmpty == true { return nil }
    if errors.contains(where: { $0.code == .secretDeclassified }) {
      remedy = .allowPlaintext
      return
    }
    if errors.allSatisfy({ $0.code == .ownerDenied }) {
      remedy = .askOwner
      return
    }
    if errors.allSatisfy({ [.pruneLimit, .pruneEmpty].contains($0.code) }) {
      remedy = .allowPrune
      return
    }
    let live: SourceTree = try repository.tree(of: try repository.resolve(commit.text + "^"))
    var history: CommitHistory = CommitHistory(by: nil) { $0 == 1 ? live : nil }
    history.isExemptRollback = true
    if !errors.allSatisfy(\.mayBeWaivedForRollback)
      || compile(judged.tree, after: history, cache: cache).keySpace == nil
    {
      remedy = .fixErrors
    } else if readSettings(live)?.exemptsRollbacks == true {
      remedy = .restoreRecentValues(commits: RollbackSearch.depth)
    } else {
      remedy = .exemptRollbacks
    }
  }
}

extension Compilation {
  /// The errors that don't depend on the trusted keys, which only the reconciler knows.
  fileprivate var errorsBesideTrust: [Diagnostic] {
    let trust: [DiagnosticCode] = [.signatureUntrusted, .signatureInvalid, .signatureUnchecked]
    return diagnostics.filter { $0.severity == .error && !trust.contains($0.code) }
  }
}
