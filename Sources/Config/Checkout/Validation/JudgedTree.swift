package import Compiler
package import GitSource
import Reconciler
package import RecordModel

/// The files of a revision or of the working tree, and whether the reconciler would take them.
package struct JudgedTree {
  package var tree: SourceTree
  package var compilation: Compilation
  /// True if a shallow clone lacks the parent commit, so owners, policies and protected keys were not checked.
  package private(set) var lacksParent: Bool = false

  /// Nil if there is no base to merge into.
  package private(set) var merge: PredictedMerge?
  /// Nil unless the revision has commits that the base lacks.
  package private(set) var verdict: MergeVerdict?

  /// The commit that the change starts from, and the judged one, which the working tree lacks.
  private var change: (source: GitConfigSource, base: CommitID, tip: CommitID?)?

  /// - Throws: `OperationError` if the compiler reached no result.
  private init(_ tree: SourceTree, _ compilation: Compilation) throws {
    if let finding = compilation.unknown {
      throw OperationError(.unknown, finding.message + (finding.hint.map { "; \($0)" } ?? ""))
    }
    self.tree = tree
    self.compilation = compilation
  }

  /// Compiles the working tree, and compares it with the newest commit. Owners are not checked,
  /// since nobody has committed it yet.
  ///
  /// - Parameters:
  ///   - edited: the files that take the place of the working tree.
  ///   - waivers: the mistakes that are only notes.
  ///   - message: that of the commit which is about to be made; nil if there is none yet.
  package init(
    workingTreeOf repository: GitRepository, edited: SourceTree? = nil, waivers: Set<Waiver> = [],
    message: String? = nil,
    _ cache: CompileCache
  ) async throws {
    do {
      let head = try JudgedTree.head(of: repository)
      let tree: SourceTree =
        if let edited { edited } else { try await JudgedTree.workingTree(of: repository) }
      try self.init(
        tree,
        WorkingTreeEvidence(
          in: repository, head: head, waivers: waivers, message: message, cache: cache
        ).verdict(
          on: tree))
      change = head.map { (GitConfigSource(repository), $0, nil) }
    } catch let error as GitError {
      throw OperationError(.unknown, "\(error)")
    }
  }

  /// Returns the files that a commit would have. Git would also commit those that a sparse checkout leaves out.
  package static func workingTree(of repository: GitRepository) async throws -> SourceTree {
    try await repository.fill(head(of: repository).map { [$0] } ?? [])
    let tree: SourceTree = try repository.workingTree()
    try repository.requireSettings(in: tree)
    return tree
  }

  /// Judges a commit.
  ///
  /// - Parameters:
  ///   - base: see `PredictedMerge`; nil to derive the live files from the earlier commits.
  ///   - signers: the keys that may sign commits.
  package init(
    of revision: String, in repository: GitRepository, since base: String? = nil,
    trusting signers: TrustedSigners = .init(), pullRequest: PullRequestFacts = PullRequestFacts(),
    _ cache: CompileCache
  ) async throws {
    do {
      var merge: PredictedMerge?
      if let base {
        merge = try await PredictedMerge(
          of: revision, into: base, in: repository, trusting: signers, pullRequest: pullRequest,
          cache: cache)
      }
      let source: GitConfigSource = merge?.source ?? GitConfigSource(repository, trusting: signers)
      let tip: CommitID = try await source.resolve(merge?.tip.text ?? revision)
      try await repository.fill([tip])
      let tree = try repository.tree(of: tip)
      try repository.requireSettings(in: tree)
      let live: CommitID? = merge?.live?.commit
      if let live, !repository.directory.isRoot, try repository.isAncestor(tip, of: live) {
        // The new commits belong to other directories.
        try await self.init(tree, unchangedBy: merge, cache)
        return
      }
      let cut = try repository.shallowCommits()
      if let live, !cut.isEmpty {
        try JudgedTree.requireCommits(from: live, to: tip, in: repository)
      }
      if live == nil, cut.contains(tip), try JudgedTree.isFirstHere(tip, in: repository) {
        try self.init(tree, try JudgedTree.compileAlone(tree, cache))
        lacksParent = compilation.keySpace != nil
        return
      }
      let review = CommitReview(of: source, as: .gitAlone(cache), cut: cut)
      let verdict: MergeVerdict? = try await merge?.verdict()
      if let verdict {
        try self.init(tree, verdict.compilation)
      } else if let files: LiveFiles = merge?.live {
        try self.init(tree, try await review.judge(tip, on: files))
      } else {
        try self.init(tree, try await review.judge(tip, after: nil))
      }
      self.merge = merge
      self.verdict = verdict
      compilation.diagnostics += verdict?.diagnostics ?? []
      change = try (merge?.base ?? repository.facts(of: tip).parents.first).map {
        (source, $0, tip)
      }
    } catch let error as GitError {
      guard case .unknownRevision = error, (try? repository.shallowCommits().isEmpty) == false
      else { throw OperationError(.unknown, "\(error)") }
      throw OperationError(
        .unknown, "\(error): the clone is missing commits; fetch them with 'git fetch --deepen 50'")
    } catch let failure as OperationError {
      throw failure
    } catch {
      throw OperationError(.unknown, "\(error)")
    }
  }

  /// Takes the files of a source that has no commits after the live one.
  private init(_ tree: SourceTree, unchangedBy merge: PredictedMerge?, _ cache: CompileCache)
    async throws
  {
    let verdict: MergeVerdict? = merge?.tip == merge?.base ? try await merge?.verdict() : nil
    var compilation: Compilation = verdict?.compilation ?? compileValues(tree, cache: cache)
    if compilation.diagnostics.hasErrors { compilation.keySpace = nil }
    try self.init(tree, compilation)
    self.merge = merge
    self.verdict = verdict
  }

  /// Judges a revision, or the working tree if the revision is nil.
  package init(
    at revision: String?, of repository: GitRepository, since base: String? = nil,
    trusting signers: TrustedSigners = .init(), pullRequest: PullRequestFacts = PullRequestFacts(),
    _ cache: CompileCache
  ) async throws {
    if let revision {
      try await self.init(
        of: revision, in: repository, since: base, trusting: signers, pullRequest: pullRequest,
        cache)
    } else {
      try await self.init(workingTreeOf: repository, cache)
    }
  }

  /// Returns the diagnostics of `validate`, apart from those of `SealReview`, which `--strict` leaves as warnings.
  package func diagnostics(by review: inout SourceReview, cache: CompileCache) async throws
    -> [Diagnostic]
  {
    var reviewed: Compilation = compilation
    reviewed.diagnostics += try await changeWarnings(cache: cache)
    return review.diagnostics(of: reviewed, in: tree, keys: compilation.keySpace)
  }

  /// Returns the warnings about what the change takes out of layers and schemas.
  package func changeWarnings(cache: CompileCache) async throws -> [Diagnostic] {
    guard let (source, base, tip) = change, compilation.keySpace != nil else { return [] }
    if let tip {
      return try await source.changeWarnings(
        from: base, to: tip, compiledAs: compilation, cache: cache)
    }
    return try await ChangeReview.warnings(
      from: source.tree(of: base), to: tree, compiledAs: compilation, cache: cache)
  }

  /// - Throws: `OperationError` if a shallow clone lacks commits between the two.
  private static func requireCommits(
    from live: CommitID, to tip: CommitID, in repository: GitRepository
  ) throws {
    guard try !repository.isAncestor(live, of: tip) else { return }
    throw OperationError(
      .unknown,
      "the clone is missing commits between \(live.short) and \(tip.short): fetch them "
        + "with 'git fetch --deepen 50'")
  }

  /// Returns true if a shallow clone lacks the commit before this one.
  private static func isFirstHere(
    _ commit: CommitID, in repository: GitRepository
  ) throws -> Bool {
    guard let parent = try repository.facts(of: commit).parents.first else { return true }
    return try !repository.holds(parent)
  }

  /// Compiles a commit whose earlier commits are missing.
  ///
  /// - Throws: `OperationError` if the commits before it decide whether it is valid.
  private static func compileAlone(
    _ tree: SourceTree, _ cache: CompileCache
  ) throws -> Compilation {
    var compilation = compileValues(tree, cache: cache)
    if compilation.diagnostics.hasErrors { compilation.keySpace = nil }
    guard let keySpace = compilation.keySpace else { return compilation }
    // Whether an empty configuration deletes everything depends on the commit before, too.
    guard !compilation.settings.needsHistory, keySpace.count > 0 else {
      throw OperationError(
        .unknown,
        "validating this commit requires earlier commits that are not in this clone: fetch "
          + "them with 'git fetch --unshallow'")
    }
    return compilation
  }

  /// Returns the newest commit; nil if there is none yet.
  private static func head(of repository: GitRepository) throws -> CommitID? {
    do {
      return try DirectoryHistory(of: repository).nearest(to: repository.resolve())
    } catch GitError.unbornBranch {
      return nil
    }
  }
}
