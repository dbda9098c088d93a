import Checkout
import GitSource
import RecordModel
import Records

/// Fetches the branch that gets the commit, and finds the sources that follow it.
extension Delivery {
  func destination(at site: Site) async throws -> DeliveryBranch {
    let repository: GitRepository = site.repository
    let followed: String? = selection.branch ?? site.status?.branch
    if site.status == nil, !site.hasIgnoredDev {
      tell(
        "note: the live state was not checked\(group.others.isEmpty ? "" : " in the current cluster"), because the cluster "
          + (site.isClusterSilent ? "can't be read" : "has no source for this repository")
      )
    }
    if let clone: TemporaryClone = site.clone {
      return try await DeliveryBranch(
        named: followed ?? "HEAD", in: clone, of: site.location, as: repository)
    }
    if followed == nil, subject == .change || site.hasIgnoredDev {
      try await requireDefaultBranch(in: repository)
    }
    do {
      return try await DeliveryBranch(
        named: followed ?? repository.upstreamBranch ?? "HEAD",
        from: site.status?.repository.flatMap { repository.remote(at: $0) }, into: repository)
    } catch {
      let advice: String =
        subject == .rollback
        ? ". If the Git server is down, run 'configsync rollback --emergency --reason TEXT'" : ""
      throw OperationError(
        .unknown, "nothing was written: \(error). To use another branch, pass --branch" + advice)
    }
  }

  /// Lists the sources that the commit reaches, and warns of those that can't be listed.
  ///
  /// - Parameter remote: nil for a commit on the current branch.
  func reach(from site: Site, on remote: DeliveryBranch?) async -> ReachedSources {
    let reach = await ReachedSources(
      of: site.status, or: remote.map { SourceOrigin(of: $0, in: site.repository) },
      clone: site.repository, in: group)
    for warning in reach.warnings { tell("warning: " + warning) }
    return reach
  }

  /// Deepens a shallow clone. If that fails, the commits that it has may still be enough.
  func completeHistory(of remote: DeliveryBranch) async throws {
    guard try !remote.repository.shallowCommits().isEmpty else { return }
    tell("note: fetching the history that this shallow clone lacks")
    do {
      try await remote.completeHistory()
    } catch let error as GitError {
      tell("warning: \(error)")
    }
  }

  func location(of remote: DeliveryBranch?, at site: Site) -> DeliveryProgress.Location {
    let repository: GitRepository = site.repository
    let current: String = remote?.name ?? repository.branchName(of: "HEAD") ?? "HEAD"
    if remote == nil || selection.branch != nil,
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

  /// Without a source, a checked-out branch other than the default one may be a feature branch, or the followed one.
  private func requireDefaultBranch(in repository: GitRepository) async throws {
    guard let current: String = repository.upstreamBranch,
      // If the remote can't be reached, the next fetch reports that.
      let usual: String = try? await repository.fetch(branch: "HEAD").name, usual != current
    else { return }
    throw OperationError(
      .unknown,
      "nothing was written: no cluster has named the branch that the source follows. Pass --branch \(usual) or --branch \(current)"
    )
  }
}
