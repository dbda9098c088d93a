import Checkout
import Compiler
import ConfigSyncClient
import Foundation
import GitSource
import Operations
import Reconciler
import RecordModel
import Records

extension Delivery {
  /// The source that a commit is for, and its repository.
  struct Site {
    /// Nil if the cluster does not respond, or has no source for the repository.
    let status: SourceStatus?
    let repository: GitRepository
    /// The path or URL of the repository.
    let location: String
    let clone: TemporaryClone?
    /// True if the commit goes to a remote, and not to the current branch.
    let publishes: Bool
    /// True if the only source of the repository is that of `configsync dev`, which doesn't count for a remote.
    let hasIgnoredDev: Bool
  }

  /// The facts about the commit that help to find its source.
  struct Clues {
    var revision: Int64?
    var commit: CommitID?
    var key: ConfigPath?
    /// True if the command fails without an answer of the cluster. It always does outside a clone.
    var needsCluster: Bool = false
    /// True if the command's argument has a meaning only in a cluster, as a revision has.
    var isRelativeToStore: Bool = false
    /// True if the command's argument has a meaning only in the current clone.
    var isRelativeToHead: Bool = false
    /// See `SourceSearch.isRestore`.
    var isRestore: Bool = false
  }

  /// The source that a command acts on.
  struct Resolution {
    /// Nil if the cluster does not respond, or has no source for the repository.
    let status: SourceStatus?
    /// The user's clone, or a temporary one of the URL that they named.
    let repository: GitRepository?
    fileprivate let temporary: TemporaryClone?
    fileprivate let isCloneFollowed: Bool
    fileprivate let isRelativeToHead: Bool
    fileprivate let hasIgnoredDev: Bool
  }

  private typealias Match = (sources: [SourceStatus], isCloneFollowed: Bool)

  /// The time that the cluster gets to respond if the command can do without it.
  private static let clusterTimeout: Duration = .seconds(5)

  func locate(by clues: (GitRepository?) throws -> Clues) async throws -> Site {
    try await site(of: resolve(by: clues))
  }

  /// Finds the one source that the flags, the environment and the current clone mean.
  ///
  /// - Parameter clues: gets the clone, if there is one.
  func resolve(by clues: (GitRepository?) throws -> Clues) async throws -> Resolution {
    let (repo, path, branch) = (flags.repo, flags.path, flags.branch)
    let clone: TemporaryClone? = bypassesGit ? nil : try await temporaryClone(of: repo)
    var search = SourceSearch()
    // Without --repo, the current directory need not be a clone.
    search.clone =
      try clone?.repository
      ?? (repo == "." || bypassesGit
        ? try? GitRepository.nearest(to: repo, path: path)
        : GitRepository.nearest(to: repo, path: path))
    search.branch = branch ?? (clone == nil ? search.clone?.upstreamBranch : "HEAD")
    let clues: Clues = try clues(search.clone)
    let answer: Match? = try await find(search, by: clues)
    let real: Match? = try withoutDev(answer, for: clues, in: search.clone)
    if real == nil { try requireBranchOfNamedSource(in: search.clone) }
    let match: Match = real ?? ([], false)
    let status: SourceStatus? = match.sources.count == 1 ? match.sources[0] : nil
    // A commit for the current branch needs no source, only a directory.
    guard
      match.sources.count <= 1
        || !bypassesGit && (!prefersRemote || branch != nil)
          && match.sources.allSatisfy({ $0.directory == search.clone?.directory })
    else {
      throw CommandFailure(
        .unknown,
        "the sources \(printableLine(shortList(of: match.sources.map(\.name)))) all match; choose one with --source"
      )
    }
    if let status, let path, path != status.directory {
      throw CommandFailure(
        .unknown,
        printableLine(
          "source '\(status.name)' is in another directory; pass --path \(status.directory.path ?? "."), or omit it"
        ))
    }
    return Resolution(
      status: status, repository: search.clone, temporary: clone,
      isCloneFollowed: match.isCloneFollowed,
      isRelativeToHead: clues.isRelativeToHead, hasIgnoredDev: answer != nil && real == nil)
  }

  /// Opens the source's repository, and clones it if the user's clone is of another one.
  func site(of found: Resolution) async throws -> Site {
    let (repo, status) = (flags.repo, found.status)
    var location: String = repo
    var clone: TemporaryClone? = found.temporary
    if repo == ".", !found.isCloneFollowed, let followed: String = status?.repository,
      found.repository?.remote(at: followed) == nil,
      found.repository == nil || prefersRemote && !found.isRelativeToHead
    {
      location = followed
      clone = try await temporaryClone(of: followed)
    }
    let repository = try GitRepository(
      clone?.repository.path ?? location,
      directory: status?.directory ?? found.repository?.directory ?? flags.path ?? .root)
    return Site(
      status: status, repository: repository, location: location, clone: clone,
      publishes: flags.namesRemote && (location == repo || repository.isBare)
        || prefersRemote && repository.hasRemote && !repository.isPolled(by: status),
      hasIgnoredDev: found.hasIgnoredDev)
  }

  private func temporaryClone(of url: String) async throws -> TemporaryClone? {
    guard try GitRemote(url) != nil else { return nil }
    guard prefersRemote else {
      throw CommandFailure(
        .unknown, "--push is required without a clone, because the commit would be lost")
    }
    var credentials: GitCredentials = git.credentials
    credentials.githubApp = credentials.githubApp?.scoped(to: .pushing)
    return try await TemporaryClone(
      of: url, with: credentials == GitCredentials() ? nil : credentials,
      directory: flags.path ?? .root)
  }

  /// Returns nil if a commit for a remote has only `configsync dev` as its source.
  private func withoutDev(_ match: Match?, for clues: Clues, in clone: GitRepository?) throws
    -> Match?
  {
    guard let match, let dev: SourceStatus = match.sources.first(where: \.followsCheckout),
      // In the checkout of `dev` itself, only a flag asks for a push.
      flags.namesRemote
        || prefersRemote && !bypassesGit
          && clone.map({ $0.hasRemote && !$0.isPolled(by: dev) }) == true
    else { return match }
    let others: [SourceStatus] = match.sources.filter { !$0.followsCheckout }
    guard others.isEmpty else { return (others, match.isCloneFollowed) }
    guard !clues.isRelativeToStore else {
      throw CommandFailure(
        .unknown,
        "nothing was written: the cluster is 'configsync dev', whose revisions are not those of the remote's branch. "
          + "Name a commit, or choose the real cluster with --context or --endpoints")
    }
    printError(
      "configsync: note: ignoring 'configsync dev', which follows only a checkout. To confirm the \(noun), pass the real cluster's --context or --endpoints to 'wait'"
    )
    return nil
  }

  /// Only the cluster knows which branch and directory a source's name stands for.
  private func requireBranchOfNamedSource(in clone: GitRepository?) throws {
    guard let source: String = flags.sourceName, flags.branch == nil, prefersRemote,
      (clone.flatMap { try? $0.tree(of: $0.resolve()) }.flatMap(readSettings)?.name
        ?? Settings().name) != source
    else { return }
    throw CommandFailure(
      .unknown,
      "the cluster does not respond, so the branch of source '\(source)' is unknown; name it with --branch"
    )
  }

  /// Asks the cluster. A commit can do without it, since it may be meant to repair the cluster.
  ///
  /// - Returns: nil if the cluster does not respond.
  private func find(_ start: SourceSearch, by clues: Clues) async throws -> Match? {
    var search: SourceSearch = start
    search.name = flags.sourceName
    search.ignoresOtherClone = bypassesGit
    search.directory = flags.path
    search.revision = clues.revision
    search.commit = clues.commit
    search.key = clues.key
    search.isRestore = clues.isRestore
    let ask: @Sendable () async throws -> Result<Match, OperationError> = { [search] in
      try await cluster.withReadingClient { client in
        do {
          let origin: StoreOrigin = try await client.origin()
          let found: [SourceStatus] = try await search.candidates(in: client.records()).map {
            $0.afterRestore(in: origin, now: ReconcilerClock.system.now())
          }
          guard let first: SourceStatus = found.first else { return .success(([], false)) }
          return .success((found, try await search.isFollowed(by: first, in: client.records())))
        } catch let error as OperationError {
          return .failure(error)
        }
      }
    }
    if clues.needsCluster || bypassesGit || search.clone == nil { return try await ask().get() }
    let answer: Result<Match, OperationError>? = await withTaskGroup(
      of: Result<Match, OperationError>?.self
    ) { group in
      group.addTask { try? await ask() }
      group.addTask {
        try? await Task.sleep(for: Self.clusterTimeout)
        return nil
      }
      defer { group.cancelAll() }
      return await group.next().flatMap { $0 }
    }
    return try answer?.get()
  }
}
