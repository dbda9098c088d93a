package import Compiler
package import GitSource
import Reconciler
package import RecordModel

/// The state of the base branch after a pull request is merged, as `validate --base` and
/// `plan --base` predict it without a cluster.
package struct PredictedMerge: Sendable {
  /// A source whose tip is the pull request's head or, if that is behind the base, a trial merge.
  package let source: GitConfigSource
  /// The source's latest commit on the base branch.
  package let base: CommitID
  /// The commit that is live before the merge; nil if the base branch has no valid one.
  package let live: CommitID?

  /// - Parameter base: a branch or another name, whose commits may have been refused. A commit ID
  ///   states that this commit is live.
  /// - Throws: `CheckoutError` if the branches conflict; `GitError` or `ReconcileError`.
  package init(
    of revision: String, into base: String, in repository: GitRepository,
    trusting signers: TrustedSigners, cache: CompileCache
  ) async throws {
    let head: CommitID = try repository.resolve(revision)
    let target: CommitID = try repository.resolve(base)
    var source = GitConfigSource(repository, branch: revision, trusting: signers)
    if let fork: CommitID = try repository.mergeBase(of: head, and: target), fork != head,
      fork != target
    {
      try await repository.fill([fork, head, target])
      let facts: CommitFacts = try repository.facts(of: head)
      guard
        let merge = try repository.trialMerge(
          of: facts, into: target, message: "Trial merge of \(head.short) into \(target.short)")
      else {
        throw CheckoutError(
          .invalid, "\(oneLine(revision)) conflicts with \(oneLine(base)): merge or rebase first")
      }
      source = GitConfigSource(repository, branch: merge.text, trusting: signers)
      source.trialMerge = (merge, head)
    }
    self.source = source
    self.base = try await source.resolve(target.text)
    let tip: CommitID = try await source.resolve(source.trialMerge?.commit.text ?? head.text)
    let tree: SourceTree = try await source.tree(of: self.base)
    // Without a new commit, nothing goes live that a refused one has left behind.
    let isStated: Bool = target.text.hasPrefix(base.lowercased()) || tip == self.base
    if isStated, compileValues(tree, cache: cache).keySpace != nil {
      live = self.base
    } else {
      live = try await CommitReview(of: source, cache: cache, cut: repository.shallowCommits())
        .liveCommit(at: self.base)
    }
  }

  /// An explanation for the user if the base is not live; otherwise nil.
  package var note: String? {
    guard live != base else { return nil }
    guard let live else { return "the base branch has no valid commit, so all keys are new" }
    return
      "the reconciler refuses the base commit \(base.short), so this compares with \(live.short). "
      + "If the base commit is live, pass its ID as --base"
  }
}
