import Compiler
import ConfigSyncClient
import GitSource
import RecordModel
import Records

/// The cluster's knowledge of the source and the commit that `rollback` works on.
struct RollbackSource: Sendable {
  /// Time that the cluster gets to respond if the rollback can do without it.
  private static let patience: Duration = .seconds(5)
  /// The number of a clone's latest commits that are looked for among the records of a source.
  private static let searchedCommits: Int = 20

  var status: SourceStatus?
  /// The record of the named commit or revision; nil if it was never applied.
  var applied: AppliedCommit?
  /// The commit that was live before that.
  var previous: CommitID?
  var rejected: Set<CommitID> = []
  /// The sources that follow the repository, if there are several to choose from.
  var ambiguous: [String] = []
  /// A name that was asked for, and that the cluster does not have.
  var unknownName: String?

  /// - Throws: `CommandFailure` if no commit was applied or restored at the revision.
  static func find(revision: Int64, in cluster: ClusterOptions) async throws -> RollbackSource {
    try await cluster.withReadingClient { client in
      let records: RecordReader = client.records()
      guard let applied: AppliedCommit = try await records.commits(at: [revision])[revision] else {
        throw noCommit(at: revision)
      }
      return try await RollbackSource(
        status: records.status(of: applied.source), applied: applied,
        previous: records.commit(before: revision, of: applied.source),
        rejected: records.latestRejections(of: applied.source))
    }
  }

  static func noCommit(at revision: Int64) -> CommandFailure {
    CommandFailure(
      .unknown,
      "no commit was applied at revision \(revision); 'configsync log' lists the revisions")
  }

  /// Finds the source with that name, or else the one that has applied commits of the repository.
  static func find(
    named name: String?, commit: CommitID?, branch: String?, of repository: GitRepository,
    in cluster: ClusterOptions
  ) async throws -> RollbackSource {
    try await cluster.withReadingClient { client in
      let records: RecordReader = client.records()
      var found: [RollbackSource] = []
      let candidates: [SourceStatus] = try await statuses(named: name, of: repository, in: records)
      guard !candidates.isEmpty else { return RollbackSource(unknownName: name) }
      for status in candidates {
        guard status.head != nil,
          name != nil || status.headRecord?.directory == repository.directory.path
        else { continue }
        var source = RollbackSource(status: status)
        if let commit, let applied = try await records.commit(commit, of: status.name) {
          source.applied = applied
          source.previous = try await records.commit(before: applied.revision, of: status.name)
        }
        if name == nil, source.applied == nil,
          try await !follows(status, repository, records: records)
        {
          continue
        }
        source.rejected = try await records.latestRejections(of: status.name)
        found.append(source)
      }
      let onBranch: [RollbackSource] = found.filter {
        $0.status?.branch == branch || $0.followedBranch(in: repository) == branch
      }
      if let source = onBranch.first ?? (found.count == 1 ? found[0] : nil) { return source }
      return RollbackSource(ambiguous: found.compactMap { $0.status?.name })
    }
  }

  /// Returns no source if a search fails or is slow: the cluster may be the reason for the rollback.
  static func ifAvailable(_ search: @escaping @Sendable () async throws -> RollbackSource) async
    -> RollbackSource
  {
    await withTaskGroup(of: RollbackSource?.self) { group in
      group.addTask { try? await search() }
      group.addTask {
        try? await Task.sleep(for: patience)
        return nil
      }
      defer { group.cancelAll() }
      return await group.next().flatMap { $0 } ?? RollbackSource()
    }
  }

  /// Returns true if the source has applied a commit of this clone, which may be behind.
  private static func follows(
    _ source: SourceStatus, _ repository: GitRepository, records: RecordReader
  ) async throws -> Bool {
    if let head = source.head, try repository.holds(head.commit) { return true }
    let history = DirectoryHistory(of: repository)
    let names: [String] = ["origin/" + (source.branch ?? "HEAD"), source.branch ?? "HEAD", "HEAD"]
    var next: CommitID? = try names.lazy.compactMap { try? repository.resolve($0) }.first.flatMap {
      try history.nearest(to: $0)
    }
    for _ in 0..<searchedCommits {
      guard let commit: CommitID = next else { break }
      if try await records.commit(commit, of: source.name) != nil { return true }
      // A shallow clone lacks the parent.
      next = try? history.facts(of: commit).parents.first
    }
    return false
  }

  private static func statuses(
    named name: String?, of repository: GitRepository, in records: RecordReader
  )
    async throws -> [SourceStatus]
  {
    // A team may be allowed to read only the records of its own source.
    if name == nil, let all: [SourceStatus] = try? await records.statuses() { return all }
    let settings: Settings? = (try? repository.tree(of: repository.resolve())).flatMap(readSettings)
    return try await records.status(of: name ?? (settings ?? Settings()).name).map { [$0] } ?? []
  }

  /// Returns the branch that the source follows; nil if the clone can't tell without a fetch.
  func followedBranch(in repository: GitRepository) -> String? {
    status?.branch == "HEAD" ? repository.defaultBranch : status?.branch
  }

  /// - Throws: `CommandFailure` if there is no live commit, or if `tip` does not contain it.
  func liveCommit(below tip: CommitID, in repository: GitRepository) throws -> CommitID {
    guard let status, let live: CommitID = status.head?.commit else {
      throw CommandFailure(
        .unknown, "the store has no source for this repository; pass its name with --source")
    }
    guard try repository.isAncestor(live, of: tip) else {
      throw CommandFailure(
        .unknown,
        "the live commit of source '\(printableLine(status.name))' is \(live.short), which this "
          + "branch does not contain; pull, or check --repo, --path and --source")
    }
    return live
  }

  /// Returns an unproven commit that a revert contains; nil if there is none, or if that is unknown.
  func blocker(of revert: CommitID, reverting target: CommitID, in repository: GitRepository)
    -> CommitID?
  {
    guard let record: RolloutRecord = status?.rollout?.record else { return nil }
    let staged: [CommitID] =
      record.failure.map { [$0.commit] }
      ?? (record.commits + record.queue).filter { !$0.folders.isEmpty }.map(\.commit)
    // Reverting a commit that is not live leaves nothing to hurry for.
    guard (try? repository.isAncestor(target, of: record.base)) == true else { return nil }
    return staged.first { $0 != revert && (try? repository.isAncestor($0, of: revert)) == true }
  }
}
