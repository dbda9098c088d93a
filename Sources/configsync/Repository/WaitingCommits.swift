import Compiler
import ConfigModel
import ConfigSyncClient
import GitSource
import Records

/// The commits of a branch that are not live yet, as `rollback` finds them in the cluster.
struct WaitingCommits {
  /// Time that the cluster gets to respond when a note is all that depends on it.
  private static let patience: Duration = .seconds(5)

  private let source: String?
  private let repository: GitRepository
  private let cluster: ClusterOptions
  private let settings: Settings?

  /// - Parameter source: nil for the name in configsync.yaml, or else the store's only source.
  init(source: String?, in repository: GitRepository, cluster: ClusterOptions) {
    self.source = source
    self.repository = repository
    self.cluster = cluster
    // Unreadable settings leave the default name.
    settings = (try? repository.tree(of: repository.resolve())).flatMap(readSettings)
  }

  /// Returns the source's live commit.
  ///
  /// - Throws: `CommandFailure` if there is none, or if the branch lacks it.
  func liveCommit() async throws -> CommitID {
    let status: SourceStatus? = try await status()
    guard let status, let live: CommitID = status.head?.commit else {
      throw CommandFailure(
        .unknown,
        "the store has no source '\(printableLine(name))'; pass its name with --source")
    }
    guard status.headRecord?.directory == repository.directory.path, try repository.holds(live),
      try repository.isAncestor(live, of: repository.resolve())
    else {
      throw CommandFailure(
        .unknown,
        "the live commit of source '\(printableLine(status.name))' is \(live.short), which this "
          + "branch does not contain; pull, or check --repo, --path and --source")
    }
    return live
  }

  /// Returns an unproven commit that a revert contains; nil if there is none, or if that is unknown.
  ///
  /// Without `rollout` in configsync.yaml, the cluster is contacted only if the source was named.
  func blocker(of revert: CommitID, reverting target: CommitID) async -> CommitID? {
    guard settings?.rollout != nil || source != nil else { return nil }
    // The rollback is written already, and may be needed because the cluster is in trouble.
    guard
      let record: RolloutRecord = try? await status(within: WaitingCommits.patience)?.rollout?
        .record
    else { return nil }
    let staged: [CommitID] =
      record.failure.map { [$0.commit] }
      ?? (record.commits + record.queue).filter { !$0.folders.isEmpty }.map(\.commit)
    // Reverting a commit that is not live leaves nothing to hurry for.
    guard (try? repository.isAncestor(target, of: record.base)) == true else { return nil }
    return staged.first { $0 != revert && (try? repository.isAncestor($0, of: revert)) == true }
  }

  private var name: String { source ?? (settings ?? Settings()).name }

  private func status(within limit: Duration? = nil) async throws -> SourceStatus? {
    let name: String = name
    let isDefault: Bool = source == nil && name == Settings().name
    return try await cluster.withReadingClient { client in
      try await withThrowingTaskGroup(of: SourceStatus?.self) { group in
        group.addTask {
          let records: RecordReader = client.records()
          if let status: SourceStatus = try await records.status(of: name) { return status }
          let sources: [String] = isDefault ? try await records.sources() : []
          return sources.count == 1 ? try await records.status(of: sources[0]) : nil
        }
        if let limit {
          group.addTask {
            try await Task.sleep(for: limit)
            return nil
          }
        }
        defer { group.cancelAll() }
        return try await group.next() ?? nil
      }
    }
  }
}
