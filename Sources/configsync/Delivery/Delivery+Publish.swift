import Daemon
import Foundation
import GitSource
import Operations
import RecordModel
import Records

extension Delivery {
  /// The branch of a remote that gets the commit.
  struct Destination {
    var branch: String
    var tip: CommitID
    var url: String
    var repository: GitRepository
    var push: (_ commit: CommitID, _ branch: String) async throws -> Void
  }

  /// Fetches the branch that the source follows.
  func destination(at site: Site) async throws -> Destination {
    let repository: GitRepository = site.repository
    let followed: String? = flags.branch ?? site.status?.branch
    if let clone: TemporaryClone = site.clone {
      try await clone.checkOut(followed ?? "HEAD")
      return Destination(
        branch: clone.branch, tip: try repository.resolve(), url: site.location,
        repository: repository
      ) {
        try await clone.push($0, as: $1)
      }
    }
    do {
      let remote: RemoteBranch = try await repository.fetch(
        branch: followed ?? repository.upstreamBranch ?? "HEAD",
        from: site.status?.repository.flatMap { repository.remote(at: $0) })
      return Destination(
        branch: remote.name, tip: remote.tip, url: repository.url(ofRemote: remote.remote),
        repository: repository
      ) { try await repository.push($0, as: $1, to: remote.remote) }
    } catch {
      throw CommandFailure(
        .unknown,
        "nothing was written: \(error). To use another branch, pass --branch" + offlineAdvice
      )
    }
  }

  /// Fetches the branch again.
  func refetched(at site: Site) async throws -> Destination {
    try await site.clone?.fetch()
    return try await destination(at: site)
  }

  func location(of remote: Destination?, at site: Site) -> DeliveryProgress.Location {
    let repository: GitRepository = site.repository
    let current: String = remote?.branch ?? repository.branchName(of: "HEAD") ?? "HEAD"
    if remote == nil || flags.branch != nil,
      let followed: String = site.status?.followedBranch(in: repository), followed != current
    {
      return .otherBranch(followed: followed)
    }
    if let remote, let followed: String = site.status?.repository,
      ![remote.url, repository.workingDirectory ?? ""].contains(where: {
        GitRepository.isSame($0, as: followed)
      })
    {
      return .otherRepository(followed: followed)
    }
    return remote == nil && repository.hasRemote && !repository.isPolled(by: site.status)
      ? .local : .published(branch: current)
  }

  /// Returns nil once the branch has the commit, or else the branch on which another push came first.
  func push(_ commit: CommitID, to remote: Destination, at site: Site)
    async throws -> Destination?
  {
    do {
      try await push(commit, to: remote, from: site.repository)
      return nil
    } catch {
      // The pause keeps the losers from meeting again.
      try await Task.sleep(for: .milliseconds(.random(in: 50...250)))
      // If the fetch fails too, the push's error says more.
      guard let current: Destination = try? await refetched(at: site),
        current.tip != remote.tip
      else { throw error }
      // A push can fail after the server has accepted it.
      return try site.repository.isAncestor(commit, of: current.tip) ? nil : current
    }
  }

  /// Adds the commit to the branch. A clone that has the branch checked out follows if it can.
  private func push(_ commit: CommitID, to destination: Destination, from repository: GitRepository)
    async throws
  {
    do {
      try await destination.push(commit, destination.branch)
    } catch {
      throw CommandFailure(
        .unknown,
        "the \(noun) is not live: \(error). If '\(printableLine(destination.branch))' is "
          + "protected, replace --push with --pull-request github, gitlab or gitea; otherwise retry"
      )
    }
    guard repository.branchName(of: "HEAD") == destination.branch else { return }
    do {
      try repository.advance(to: commit)
    } catch {
      printError(
        "note: this clone has changes of its own, so it was not updated; run 'git pull --rebase'")
    }
  }

  /// Pushes the commit to a new branch, and opens its pull request, unless one with the same purpose is open.
  ///
  /// - Parameter purpose: see `ProposalBranch`.
  func propose(
    _ facts: CommitFacts, purpose: [UInt8], to destination: Destination, at provider: ForgeKind
  ) async throws -> (url: String, isNew: Bool) {
    let branch = ProposalBranch(for: facts.commit, into: destination.branch, purpose: purpose)
    let forge = Result { try client(of: provider, for: destination) }
    do {
      if let url: String = try await branch.duplicate(among: forge.get().openPullRequests())?.url {
        return (url, false)
      }
    } catch {
      // Otherwise the second request reports the error.
      if requiresProvider {
        throw CommandFailure(.unknown, "nothing was written: can't open a pull request: \(error)")
      }
    }
    try await destination.push(facts.commit, branch.name)
    do {
      // Providers limit the title, which must keep its consents.
      let end: String.Index =
        facts.subject.firstRange(of: " [allow-")?.lowerBound ?? facts.subject.endIndex
      let url: String = try await forge.get().openPullRequest(
        from: branch.name, into: destination.branch,
        title: oneLine(String(facts.subject[..<end]), bytes: 200)
          + facts.subject[end...].prefix(40),
        text: facts.body ?? "")
      return (url, true)
    } catch {
      throw CommandFailure(
        .unknown,
        "can't open a pull request: \(error). The \(noun) is not live: it was pushed as the branch "
          + "'\(branch.name)', which must be merged into '\(printableLine(destination.branch))'")
    }
  }

  private func client(of provider: ForgeKind, for destination: Destination) throws -> ForgeClient {
    guard let token: String = environment("FORGE_TOKEN"), !token.isEmpty else {
      throw CommandFailure(.unknown, "CONFIGSYNC_FORGE_TOKEN is not set")
    }
    var address = try StatusAddress(
      provider, api: flags.forgeApi, repository: nil, ofRepositoryAt: destination.url)
    address.settings = "--forge-api"
    let sender = try RequestSender(
      authorities: git.gitCacert.isEmpty
        ? destination.repository.caFile(for: flags.forgeApi ?? destination.url) : git.gitCacert)
    return ForgeClient(
      address, token: token.trimmingCharacters(in: .whitespacesAndNewlines), by: sender)
  }
}
