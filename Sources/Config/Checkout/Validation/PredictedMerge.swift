package import Compiler
package import GitSource
package import Reconciler
package import RecordModel

/// The state of the base branch after a pull request is merged, as `validate --base` and
/// `plan` predict it.
package struct PredictedMerge: Sendable {
  /// A source whose tip is the pull request's head or, unless that directly follows the base, a trial merge.
  package let source: GitConfigSource
  /// The source's latest commit on the base branch.
  package let base: CommitID
  /// The source's latest commit after the merge.
  package let tip: CommitID
  /// Nil if the base has the revision already.
  private let trial: TrialMerge?
  private var review: CommitReview
  /// The files that are live before the merge; nil if the base branch has no valid commit.
  package private(set) var live: LiveFiles?
  /// True if `owners` may have refused a commit before those that were replayed.
  private var hasUncheckedHistory: Bool = false
  /// True if the live files are derived from Git.
  private var isDerived: Bool = false

  /// - Parameters:
  ///   - base: a branch or another name, whose commits may have been refused. A commit ID states that this commit is live.
  ///   - stored: the store's knowledge of the source; nil without a cluster.
  /// - Throws: `OperationError` if the branches conflict; `GitError` or `ReconcileError`.
  package init(
    of revision: String, into base: String, in repository: GitRepository,
    trusting signers: TrustedSigners, pullRequest: PullRequestFacts = PullRequestFacts(),
    given stored: SourceFacts? = nil, cache: CompileCache
  ) async throws {
    let target: CommitID = try repository.resolve(base)
    let isCommitID: Bool = target.text.hasPrefix(base.lowercased())
    var source = GitConfigSource(repository, branch: revision, trusting: signers)
    let facts: CommitFacts = try repository.facts(of: repository.resolve(revision))
    let request: PullRequestFacts = pullRequest.resolved(for: facts)
    let head: CommitID = Self.head(of: request, checkedOutAs: facts, in: repository)
    let fork: CommitID = try repository.mergeBase(of: head, and: target) ?? head
    let isMerged: Bool =
      head == facts.commit && request.title == nil && fork == target
      && (isCommitID || facts.parents.first == target)
    var result: CommitID = facts.commit
    if fork != head, !isMerged {
      try await repository.fill([fork, head, target])
      guard
        let merge: CommitID = try repository.trialMerge(
          of: head, into: target, titled: request.title)
      else {
        throw OperationError(
          .refused, "\(oneLine(revision)) conflicts with \(oneLine(base)): merge or rebase first")
      }
      result = merge
      source = GitConfigSource(repository, branch: merge.text, trusting: signers)
      source.trialCommits = [merge]
    }
    let isPullRequest: Bool =
      result != facts.commit || facts.parents == [target] && !isCommitID
    trial =
      fork == head
      ? nil
      : TrialMerge(
        source: source, result: result, head: head, target: target, request: request,
        isOpen: isPullRequest)
    let cut: Set<CommitID> = try repository.shallowCommits()
    review = CommitReview(of: source, as: .gitAlone(cache), cut: cut)
    self.source = source
    self.base = try await source.resolve(target.text)
    tip = try await source.resolve(result.text)
    let tree: SourceTree = try await source.tree(of: self.base)
    // Without a new commit, nothing goes live that a refused one has left behind.
    let isStated: Bool = tip == self.base || isCommitID
    if let known: LiveFiles = stored?.live, try await source.isAncestor(known.commit, of: self.base)
    {
      // A pipeline lacks the reconciler's trusted signers, so only the repository can ask it for signatures.
      let view = SourceView(facts: stored, requiresSignatures: false, clock: .system, cache: cache)
      review = CommitReview(of: source, as: view, cut: cut)
      live = known
    } else if isStated, compileValues(tree, cache: cache).keySpace != nil {
      live = LiveFiles(self.base)
    } else {
      review.unreviewed = unreviewed
      try await deriveLiveFiles(from: tree, in: repository, trusting: signers)
    }
  }

  /// See `ReconcileOptions.unreviewed`.
  private var unreviewed: Set<CommitID> {
    Set(trial?.approvals.compactMap { if case .commit(let id) = $0 { id } else { nil } } ?? [])
  }

  /// Replays the base. With `--cache-dir`, a pipeline's later commands reuse the result.
  private mutating func deriveLiveFiles(
    from tree: SourceTree, in repository: GitRepository, trusting signers: TrustedSigners
  ) async throws {
    isDerived = true
    let hasOwners: Bool = readSettings(tree)?.hasOwners == true
    // Trusted keys and the end of a shallow clone can change between two commands.
    let isReproducible: Bool =
      try signers.isEmpty && review.unreviewed.isEmpty && review.cache.only.isAll
      && tree.hasSettings
      && repository.shallowCommits().isEmpty
    let statement: String? =
      isReproducible ? "live \(base.text) \(repository.directory.prefix)" : nil
    if statement.map(review.cache.hasStored) == true {
      live = LiveFiles(base)
    } else {
      live = try await review.liveFiles(
        at: base, before: source.tree(of: tip), isThorough: hasOwners)
      // A refusal may be due to a busy machine, so it is never stored.
      if let statement, live == LiveFiles(base) { review.cache.store(statement) }
    }
    guard hasOwners else { return }
    let depth: Int = CommitReview.thoroughDepths[0]
    hasUncheckedHistory =
      try await source.firstParents(from: base, until: nil, limit: depth + 1).count > depth
  }

  /// Returns the commit to judge. A merge with changes of its own is no trial merge, and stands for itself.
  private static func head(
    of request: PullRequestFacts, checkedOutAs facts: CommitFacts, in repository: GitRepository
  ) -> CommitID {
    guard let head: CommitID = request.head, head != facts.commit,
      (try? repository.mergedTree(of: facts.parents[0], and: head)) == facts.tree
    else { return facts.commit }
    return head
  }

  /// Returns nil if the base has the revision already.
  package func verdict() async throws -> MergeVerdict? {
    guard let trial else { return nil }
    return try await MergeVerdict(of: trial, on: live, by: review)
  }

  /// Returns the changes that the merge would make.
  ///
  /// - Parameter reconciler: one that reads `source`.
  package func plan(
    by reconciler: SourceReconciler, _ given: ReconcileOptions, following verdict: MergeVerdict?
  )
    async throws -> ReconcilePlan
  {
    var options: ReconcileOptions = given
    options.presumedApprovers = verdict?.presumedApprovers ?? [:]
    options.storedFacts = review.facts
    options.unreviewed = review.unreviewed
    var plan: ReconcilePlan = try await reconciler.plan(
      options, after: review.facts == nil ? live : verdict?.before ?? live, mergingInto: base)
    if let verdict, verdict.isUnrelated, !verdict.compilation.diagnostics.hasErrors {
      plan.commits.removeAll { !$0.findings.isEmpty }
    }
    return plan
  }

  /// The facts that only a cluster has and that the prediction lacks, for people; nil if it lacks none.
  package var missingFacts: String? {
    guard isDerived, trial?.isOpen == true, live != nil else { return nil }
    return
      "only the cluster knows of rejected commits, failed rollouts and unreadable secrets; this assumes none"
  }

  /// Returns the warnings that the base branch has already.
  package func standingWarnings(cache: CompileCache) async throws -> StandingWarnings {
    var trees: [SourceTree] = []
    if let live { trees.append(try await source.tree(of: live.commit)) }
    if let live, live.commit != base { trees.append(try await source.tree(of: base)) }
    return StandingWarnings(in: trees, cache: cache)
  }

  /// Returns the waivers of the pull request's commits and title.
  func waivers() async throws -> Set<Waiver> {
    // A shallow clone may lack some of the commits, and then only the latest one counts.
    let commits = (try? await source.commits(reachableFrom: tip, butNotFrom: base)) ?? [tip]
    return try Waiver.all(in: commits.flatMap { try source.repository.facts(of: $0).trailers })
  }

  /// Returns true if the change says that it is a revert, and its values confirm that.
  func isRollback() async throws -> Bool {
    guard let live else { return false }
    return try await review.isRollback(tip, after: live)
  }

  /// An explanation for the user if the base is not live; otherwise nil.
  package var note: String? {
    guard review.facts == nil else { return nil }
    guard live != LiveFiles(base) else {
      return hasUncheckedHistory
        ? "this assumes that 'owners' has refused nothing before the last \(CommitReview.thoroughDepths[0]) commits of the base. "
          + "For an exact result, pass the live commit's ID as --base" : nil
    }
    guard let live else {
      return
        "the base branch has no configsync.yaml or no valid commit, so all keys are new. If the base commit is live, pass its ID as --base"
    }
    return
      "the reconciler refuses the base commit \(base.short), so this compares with "
      + ([live.commit.short] + live.reverts.map { "the rollback " + $0.short }).joined(
        separator: " and ") + ". "
      + "If the base commit is live, pass its ID as --base"
  }
}
