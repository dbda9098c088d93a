import ConfigSyncClient
import HostSystem
import Logging
import Store
import StoreModel
import Synchronization

/// Keeps a relay's replica in sync: it opens one upstream stream after another, and is the only writer of the replica.
final class Follower: Sendable {
  enum Change: Sendable {
    case revisions([ReplicaBatch])
    /// There is another replica, or none, or keys have changed without a revision.
    case everything
  }

  /// The replica's history can't be continued.
  struct HistoryLost: Error, CustomStringConvertible {
    var description: String
  }

  let upstream: Upstream
  let keeper: ReplicaKeeper
  let authority: Authority
  let logger: Logger
  private let changed: @Sendable (Change) -> Void
  /// Serializes all changes of the replica and its view.
  private let writing: Mutex<Void> = Mutex(())
  private let loads: Atomic<Int> = Atomic(0)

  init(
    upstream: Upstream, keeper: ReplicaKeeper, authority: Authority, logger: Logger,
    changed: @escaping @Sendable (Change) -> Void
  ) {
    self.upstream = upstream
    self.keeper = keeper
    self.authority = authority
    self.logger = logger
    self.changed = changed
  }

  /// The number of replicas that were read from the cluster.
  var loadCount: Int { loads.load(ordering: .relaxed) }

  /// Follows the cluster until the task is cancelled.
  ///
  /// - Parameter attempted: is called each time that the replica is in sync, and after each failure. It gets a
  ///   failure that needs an operator.
  func run(attempted: @escaping @Sendable ((any Error)?) -> Void) async {
    var backoff: Backoff = RelayLimits.reconnect
    var mayResume: Bool = true
    var lastProblem: String?
    while !Task.isCancelled {
      let began: ContinuousClock.Instant = .now
      let wasLost: Bool = !mayResume
      let loadsBefore: Int = loadCount
      do {
        try await follow(resuming: mayResume ? keeper.served?.replica : nil) { attempted(nil) }
      } catch {
        guard !Task.isCancelled else { break }
        let isLost: Bool = error is HistoryLost || (error as? RawStatus)?.cause == .compacted
        mayResume = !isLost && (mayResume || loadCount > loadsBefore)
        if keeper.contact > began {
          backoff.reset()
          lastProblem = nil
        }
        if lastProblem != "\(error)" { log(error) }
        lastProblem = "\(error)"
        keeper.note(problem: "\(error)")
        if forbidsReplica(error) { replace(with: nil) }
        if isLost, !wasLost { continue }
        attempted(needsOperator(error) ? error : nil)
      }
      // The loop notices a cancellation.
      try? await backoff.wait()
    }
    keeper.failReaders()
  }

  /// Starts to serve a replica, or none.
  func replace(with replica: Replica?, age: Duration? = nil) {
    writing.withLock { _ in
      guard replica != nil || keeper.served != nil else { return }
      keeper.replace(with: replica.map(served), age: age)
    }
    changed(.everything)
  }

  /// Ends a canary's view of a candidate whose lifetime has passed without contact to the cluster.
  func expireCandidate() {
    let hasExpired: Bool = writing.withLock { _ in
      guard let current: ReplicaKeeper.Served = keeper.served,
        let seconds: Int = current.canary?.selectionSeconds,
        !keeper.trustsSelection(lasting: seconds)
      else { return false }
      keeper.replace(with: served(current.replica))
      return true
    }
    if hasExpired { changed(.everything) }
  }

  // MARK: - Calls of a stream

  func load(_ items: [ReplicaItem], of ranges: [KeyRange], at position: ReplicaFeed.Position) {
    loads.add(1, ordering: .relaxed)
    replace(
      with: Replica(
        of: ranges, cluster: position.cluster, revision: position.revision, items: items,
        historyBytes: upstream.settings.historyBytes))
    logger.info(
      "loaded the replica",
      metadata: ["revision": "\(position.revision)", "keys": "\(items.count)"])
  }

  func apply(_ batches: [ReplicaBatch], through revision: Revision) throws {
    let byteCount: Int = writing.withLock { _ in
      guard let served: ReplicaKeeper.Served = keeper.served else { return 0 }
      served.replica.apply(batches, through: revision)
      served.canary?.follow(batches, through: revision, of: served.replica)
      keeper.noteApplied(revision)
      return served.replica.newest.byteCount
    }
    changed(.revisions(batches))
    try upstream.checkSize(byteCount)
  }

  /// Gives the replica the secrets that it lacks, if it still has their versions.
  func supply(secretsOf items: [ReplicaItem]) {
    let hasChanged: Bool = writing.withLock { _ in
      guard let served: ReplicaKeeper.Served = keeper.served else { return false }
      let missing: [ReplicaItem] = served.replica.newest.lackingSecrets(among: items)
      served.replica.amend(missing)
      if let view: Replica = served.canary?.replica {
        view.amend(view.newest.lackingSecrets(among: items))
      }
      return !missing.isEmpty
    }
    if hasChanged { changed(.everything) }
  }

  // MARK: - One attempt

  private func follow(resuming replica: Replica?, inSync: @escaping @Sendable () -> Void)
    async throws
  {
    let kind: Upstream.Kind = try await upstream.identify()
    await authority.connect(to: kind)
    let ranges: [KeyRange] = try await upstream.readableRanges()
    let head: Upstream.Head = try await upstream.head()
    guard head.term != 0 else {
      if keeper.served == nil {
        load(try await upstream.items(in: ranges, at: head.position), of: ranges, at: head.position)
      }
      throw RelayError("the upstream relay can't reach the cluster")
    }
    let own: Replica? = replica?.ranges == ranges ? replica : nil
    let start: Revision = ReplicaFeed.start(
      of: own.map { ReplicaFeed.Position(cluster: $0.cluster, revision: $0.revision) },
      following: head.position)
    try await UpstreamStream(
      of: self, kind: kind, ranges: ranges,
      after: ReplicaFeed.Position(cluster: head.position.cluster, revision: start), resuming: own
    ).run(inSync: inSync)
  }

  private func served(_ replica: Replica) -> ReplicaKeeper.Served {
    let settings: RelaySettings = upstream.settings
    return ReplicaKeeper.Served(
      replica: replica,
      canary: settings.isCanary
        ? CanaryView(of: replica, folders: upstream.scope.folders, settings: settings) : nil)
  }

  /// A relay must not serve keys that it may no longer read, or that it can never bring up to date.
  private func forbidsReplica(_ error: any Error) -> Bool {
    error is Upstream.Unusable || (error as? RawStatus)?.cause == .permissionDenied
  }

  private func needsOperator(_ error: any Error) -> Bool {
    forbidsReplica(error) || (error as? RawStatus)?.cause == .unauthenticated
      || (error as? ClientError).map { $0.kind == .refused || $0.cause == .tlsFailed } == true
  }

  private func log(_ error: any Error) {
    logger.log(
      level: needsOperator(error) ? .error : .warning, "the replica is out of sync",
      metadata: ["reason": "\(error)"])
  }
}

extension ReplicaState {
  fileprivate func lackingSecrets(among items: [ReplicaItem]) -> [ReplicaItem] {
    items.filter { found in
      guard case .known = found.secret else { return false }
      return secret(of: found.item) == .withheld
    }
  }
}
