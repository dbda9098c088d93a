package import GitSource
package import Reconciler
package import RecordModel

/// Finds pull requests and their approvals at GitHub, GitLab or Gitea, and checks them against the repository.
package actor ProviderReviews: ReviewSource {
  package typealias Connect = @Sendable (GitHubApp.Purpose) async throws -> ForgeClient

  /// The most commits of a rebase merge. GitHub lists no more.
  private static let rebasedLimit: Int = 250
  /// Commits that are remembered to have no pull request. At the limit, all are forgotten.
  private static let memoryLimit: Int = 10_000

  private let repository: GitRepository
  private let mirror: GitMirror?
  private let connect: Connect
  /// Makes the repeated checks of users and teams conditional.
  private let responses: ResponseCache = .init()
  private let tip: @Sendable () async throws -> CommitID
  /// Nil for the default branch, until the provider has named it.
  private var branch: String?
  private var unmerged: Set<CommitID> = []

  /// - Parameters:
  ///   - branch: the followed branch; nil or `HEAD` for the default one.
  ///   - tip: returns its latest commit.
  package init(
    of repository: GitRepository, mirror: GitMirror?, following branch: String?,
    tip: @escaping @Sendable () async throws -> CommitID, connect: @escaping Connect
  ) {
    self.repository = repository
    self.mirror = mirror
    self.branch = branch == "HEAD" ? nil : branch
    self.tip = tip
    self.connect = connect
  }

  package init(of source: GitConfigSource, connect: @escaping Connect) {
    self.init(
      of: source.repository, mirror: source.mirror, following: source.branch,
      tip: { try await source.latestCommit() }, connect: connect)
  }

  package func discardAnswers() { unmerged = [] }

  package nonisolated func pause(after error: any Error) -> Duration? {
    ForgeClient.pause(after: error)
  }

  package func membership(of account: Account) async throws -> Membership {
    do {
      let client: ForgeClient = try await connect(account.team == nil ? .reviews : .teams)
      return .members(try await client.caching(in: responses).members(of: account))
    } catch let error as UnknownAccount {
      return error.isDenied ? .denied(error.description) : .unresolved(error.description)
    } catch let error as OutgoingError where error.lacksPermission {
      return .denied(error.description)
    }
  }

  package func pullRequest(merging commit: CommitID) async throws -> MergedPullRequest? {
    let client: ForgeClient = try await connect(.reviews)
    let later: ArraySlice<CommitID> = try await history(from: commit)
    for known in later.prefix(client.findsEveryCommit ? 1 : later.count)
    where !unmerged.contains(known) {
      let merges: [ProviderMerge] = try await client.merges(of: known) {
        try await name(asking: client)
      }
      for merge in merges {
        let proposed: [ProviderMerge.Commit] = try await client.commits(ofPullRequest: merge.number)
        // A pull request that merely contains the commit is no evidence.
        guard let last: CommitID = try merge.last ?? end(of: proposed, from: known, among: later),
          later.contains(last),
          let range = try MergedRange(endingAt: last, of: proposed, in: repository),
          range.commits.contains(commit)
        else { continue }
        return try await describe(merge, of: proposed, bringing: range, asking: client)
      }
      // No pull request extends across the commits of another.
      guard merges.isEmpty else { return nil }
      if unmerged.count >= Self.memoryLimit { unmerged = [] }
      unmerged.insert(known)
    }
    return nil
  }

  private func describe(
    _ merge: ProviderMerge, of proposed: [ProviderMerge.Commit], bringing range: MergedRange,
    asking client: ForgeClient
  ) async throws -> MergedPullRequest {
    let listed: ProviderApprovals = try await client.approvals(
      ofPullRequest: merge.number, by: merge.opener, from: merge.ownBranch, until: merge.time)
    let history = DirectoryHistory(of: repository)
    var request = try MergedPullRequest(
      merge.reference, base: history.nearest(to: range.base), last: history.nearest(to: range.last),
      commits: range.commits)
    request.authors = Set(proposed.filter { !$0.isMerge }.map(\.email)).sorted()
    request.merger = merge.merger
    request.problem = listed.problem
    let change = ReviewedChange(from: range.base, to: range.last, in: repository, mirror: mirror)
    for approval in listed.all {
      guard case .success(let confirmed) = try await change.confirm(approval) else { continue }
      if try change.requiresWriteAccess(of: approval.account),
        try await client.caching(in: responses).isReadOnly(approval.account)
      {
        continue
      }
      request.approvals.append(confirmed)
    }
    return request
  }

  /// Returns a commit and those after it on the branch, oldest first; none if the branch lacks it.
  private func history(from commit: CommitID) async throws -> ArraySlice<CommitID> {
    let latest: CommitID = try await tip()
    guard try repository.isAncestor(commit, of: latest) else { return [] }
    return try ([commit] + repository.firstParents(from: latest, until: commit).reversed())
      .prefix(Self.rebasedLimit)
  }

  /// Returns the last commit of a fast-forward at GitLab, which names none.
  private func end(
    of proposed: [ProviderMerge.Commit], from commit: CommitID, among later: ArraySlice<CommitID>
  ) throws -> CommitID? {
    try later.drop { $0 != commit }.prefix(proposed.count).prefix { id in
      try proposed.contains { $0.id == id } || repository.facts(of: id).isCopy(ofOneOf: proposed)
    }.last
  }

  private func name(asking client: ForgeClient) async throws -> String {
    if let branch { return branch }
    let name: String = try await client.defaultBranch()
    branch = name
    return name
  }
}
