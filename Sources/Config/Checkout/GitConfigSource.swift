public import GitSource
public import Reconciler
public import RecordModel

/// Source of the reconciler that reads a Git repository: a local one, or the mirror of a remote
/// one.
public struct GitConfigSource: ConfigSource {
  public let repository: GitRepository
  /// Branch, tag or commit that `tip` resolves.
  private let given: String
  /// The branch that `HEAD` stood for at the start. The source doesn't follow a checkout to another one.
  private var pinned: String?
  let mirror: GitMirror?
  private let verifier: SignatureVerifier
  private let history: DirectoryHistory
  private var fetchesHistory: Bool = true
  /// Commits that only predict real ones. They count as signed by someone who owns nothing.
  package var trialCommits: Set<CommitID> = []
  /// True if the branch counts as the default branch in a clone that doesn't know which one that is.
  package var presumesDefaultBranch: Bool = false

  /// - Parameters:
  ///   - branch: the branch, tag or commit to follow; `HEAD` is the branch that is checked out.
  ///   - signers: the keys that may sign commits.
  public init(
    _ repository: GitRepository, branch: String = "HEAD",
    trusting signers: TrustedSigners = TrustedSigners()
  ) {
    self.repository = repository
    // As in a mirror, a tag never replaces a followed branch, nor a branch a followed tag.
    given = repository.reference(named: branch) ?? branch
    pinned =
      branch == "HEAD" && repository.workingDirectory != nil
      ? repository.branchName(of: branch) : nil
    mirror = nil
    history = DirectoryHistory(of: repository)
    verifier = SignatureVerifier(repository, trusting: signers)
  }

  /// Follows the branch, tag or commit of the mirror.
  public init(_ mirror: GitMirror, trusting signers: TrustedSigners) {
    repository = mirror.repository
    given = "HEAD"
    pinned = nil
    self.mirror = mirror
    history = DirectoryHistory(of: repository)
    verifier = SignatureVerifier(repository, trusting: signers)
  }

  /// The same source, which follows `HEAD` to whichever branch or commit is checked out.
  package var followingCheckout: GitConfigSource {
    var source: GitConfigSource = self
    source.pinned = nil
    return source
  }

  private var revision: String {
    guard let pinned else { return given }
    let hasNoCommit: Bool =
      repository.branchName(of: pinned) == nil && repository.branchName(of: given) == pinned
    return hasNoCommit ? given : "refs/heads/" + pinned
  }

  /// Name of the followed branch.
  public var branch: String? {
    if let mirror { mirror.branch } else { pinned ?? repository.branchName(of: given) }
  }

  public var directory: String? { repository.directory.path }

  public var followsDefaultBranch: Bool {
    guard mirror == nil else { return branch == "HEAD" }
    return repository.defaultBranch.map { $0 == branch } ?? presumesDefaultBranch
  }

  public var withoutFetching: any ConfigSource {
    var source: GitConfigSource = self
    source.fetchesHistory = false
    return source
  }

  public func refresh() async throws { _ = try await mirror?.fetch() }

  public func closeFiles() { repository.closeFiles() }

  /// Fetches new commits and runs `body`. If that fails because the mirror is corrupt, the mirror is
  /// fetched again and `body` runs once more.
  package func withLatestCommits<Value>(_ body: () async throws -> Value) async throws -> Value {
    try await refresh()
    do {
      return try await body()
    } catch {
      guard try await mirror?.repair() == true else { throw error }
      return try await body()
    }
  }

  public func tip() async throws -> CommitID {
    let latest: CommitID = try await latestCommit()
    guard let directory else { return latest }
    let tip: CommitID = try await nearest(to: latest)
    try repository.requireSettings(in: try await tree(of: tip))
    // Another clone would skip this commit if it belongs to another directory.
    guard try !repository.shallowCommits().contains(tip) else {
      throw GitError.failed(
        operation: "find the latest commit of '\(directory)'",
        reason: "the clone is shallow; run 'git fetch --unshallow'")
    }
    return tip
  }

  func latestCommit() async throws -> CommitID {
    guard let mirror else { return try repository.resolve(revision) }
    guard let tip = try mirror.tip() else {
      throw await mirror.failure
        ?? GitError.failed(operation: "read the mirror", reason: "nothing has been fetched yet")
    }
    return tip
  }

  // MARK: - Answers

  /// Returns the answer of `body`. If a mirror lacks old commits and the answer may depend on them,
  /// the whole history is fetched and `body` is called again.
  ///
  /// - Parameter isSure: returns whether old commits can't change the answer. `cut` holds the
  ///   commits whose parents are missing.
  private func whole<Value>(
    _ body: () throws -> Value, unless isSure: (Value, _ cut: Set<CommitID>) -> Bool
  ) async throws -> Value {
    guard let mirror, fetchesHistory else { return try body() }
    let cut = try mirror.repository.shallowCommits()
    if cut.isEmpty { return try body() }
    let answer = Result { try body() }
    if case .success(let value) = answer, isSure(value, cut) { return value }
    guard try await mirror.deepen() else { return try answer.get() }
    return try body()
  }

  /// Returns the commit that a revision names or, if that changes only other directories, the source's
  /// latest commit before it.
  public func resolve(_ revision: String) async throws -> CommitID {
    let named: CommitID = try await whole {
      try repository.resolve(revision)
    } unless: { _, _ in
      true
    }
    return try await nearest(to: named)
  }

  private func nearest(to commit: CommitID) async throws -> CommitID {
    guard directory != nil else { return commit }
    return try await whole {
      try history.nearest(to: commit)
    } unless: { nearest, cut in
      !cut.contains(nearest)
    }
  }

  public func hasFetched(_ commit: CommitID) async throws -> Bool { try repository.holds(commit) }

  public func holds(_ commit: CommitID) async throws -> Bool {
    try await whole {
      try repository.holds(commit)
    } unless: { isHeld, _ in
      isHeld
    }
  }

  public func facts(of commit: CommitID) async throws -> CommitFacts {
    // Newer versions of libgit2 return no parents for a commit whose parents are missing.
    try await whole {
      try history.facts(of: commit)
    } unless: { facts, cut in
      !cut.contains(commit) && (directory == nil || !facts.parents.contains(where: cut.contains))
    }
  }

  public func tree(of commit: CommitID) async throws -> SourceTree {
    if mirror == nil { try await repository.fill([commit]) }
    return try await whole {
      try repository.tree(of: commit)
    } unless: { _, _ in
      true
    }
  }

  public func firstParents(
    from tip: CommitID, until end: CommitID?, limit: Int
  ) async throws -> [CommitID] {
    guard directory == nil else {
      return try await whole {
        try history.firstParents(from: tip, until: end, limit: limit)
      } unless: { found, _ in
        !found.isCut
      }.commits
    }
    return try await whole {
      try repository.firstParents(from: tip, until: end, limit: limit)
    } unless: { commits, cut in
      commits.count == limit || !commits.contains(where: cut.contains)
    }
  }

  public func isAncestor(_ ancestor: CommitID, of commit: CommitID) async throws -> Bool {
    try await whole {
      try repository.isAncestor(ancestor, of: commit)
    } unless: { isSo, _ in
      isSo
    }
  }

  public func commits(
    reachableFrom tip: CommitID, butNotFrom end: CommitID?
  ) async throws -> [CommitID] {
    // Signature checks use this list, so no commit may be missing.
    try await whole {
      try history.commits(reachableFrom: tip, butNotFrom: end)
    } unless: { _, _ in
      false
    }
  }

  public func signature(of commit: CommitID) async throws -> SignatureVerdict {
    guard trialCommits.contains(commit) else { return try await verifier.verdict(of: commit) }
    return .trusted(Signer(key: "the merger's key", addresses: ["merger@configsync.invalid"]))
  }

  public func sourceDirectories(changedBy commit: CommitID, since base: CommitID?) async throws
    -> [String]?
  {
    try repository.sourceDirectories(changedBy: commit, since: base)
  }

  public func recentCommits(limit: Int) async throws -> [(commit: CommitID, nearest: CommitID)] {
    directory == nil ? [] : try await history.recentCommits(from: latestCommit(), limit: limit)
  }

  public func isCleanMerge(_ facts: CommitFacts) async throws -> Bool {
    // For a source in a directory, `facts` may skip the first parent.
    let parents: [CommitID] = try repository.facts(of: facts.commit).parents
    return try parents.count == 2
      && repository.mergedTree(of: parents[0], and: parents[1]) == facts.tree
  }

  public func withWholeHistory(_ body: @Sendable (any ConfigSource) async throws -> Void)
    async throws
  {
    guard let mirror, try !repository.shallowCommits().isEmpty else {
      return try await body(
        GitConfigSource(GitRepository(repository.path, directory: repository.directory)))
    }
    try await mirror.withCompleteCopy {
      try await body(GitConfigSource($0, trusting: TrustedSigners()))
    }
  }
}
