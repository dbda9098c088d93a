import ConfigSyncClient
import HostSystem
import Logging
import RecordModel
import RelayCore
import Store
import StoreModel
import Synchronization

/// Keeps a relay's replica in sync: it opens one upstream stream after another, and is the only writer of the replica.
/// `FollowerState` makes its decisions.
final class Follower: Sendable {
  enum Change: Sendable {
    case revisions([ReplicaBatch])
    /// There is another replica, or none, or keys have changed without a revision.
    case everything
    /// The cluster has another history, so earlier revisions mean nothing.
    case restore
    /// The relay's user has lost its permission, so no copy may stay on the disk.
    case revocation
  }

  let upstream: Upstream
  let keeper: ReplicaKeeper
  let authority: Authority
  let logger: Logger
  private let changed: @Sendable (Change) -> Void
  /// Serializes all changes of the replica and its view.
  private let writing: Mutex<Void> = Mutex(())
  private let state: Mutex<FollowerState>
  private let hasWarnedOfEtcd = Atomic<Bool>(false)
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
    state = Mutex(
      FollowerState(prefixes: upstream.scope.required, maxBytes: upstream.settings.maxBytes))
  }

  /// The number of replicas that were read from the cluster.
  var loadCount: Int { loads.load(ordering: .relaxed) }

  /// Follows the cluster until the task is cancelled.
  ///
  /// - Parameter attempted: is called each time that the replica is in sync, and after each failure. It gets a
  ///   failure that needs an operator.
  func run(attempted: @escaping @Sendable ((any Error)?) -> Void) async {
    var backoff: Backoff = RelayLimits.reconnect
    var beats: Int = RelayLimits.reloadBeats.lowerBound
    var lastProblem: String?
    while !Task.isCancelled {
      let began: ContinuousClock.Instant = .now
      do {
        try await follow { attempted(nil) }
      } catch {
        guard !Task.isCancelled else { break }
        let failure: Upstream.Failure = classify(error)
        let reaction: FollowerState.Reaction = state.withLock { $0.react(to: failure.kind) }
        if keeper.contact > began {
          backoff.reset()
          beats = RelayLimits.reloadBeats.lowerBound
          lastProblem = nil
        }
        if exchange(&lastProblem, with: "\(failure)") != "\(failure)" {
          logger.log(
            level: reaction.needsOperator ? .error : .warning, "the replica is out of sync",
            metadata: ["reason": "\(failure)"])
        }
        keeper.note(problem: "\(failure)")
        if reaction.copy != .serve { replace(with: nil) }
        if reaction.copy == .erase { changed(.revocation) }
        if reaction.retry == .now { continue }
        attempted(reaction.needsOperator ? failure : nil)
        if reaction.retry == .afterCatchUp {
          changed(.restore)
          await waitForCatchUp()
        }
        if reaction.retry == .rarely {
          await pause(beats: beats)
          beats = min(2 * beats, RelayLimits.reloadBeats.upperBound)
        }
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

  /// Continues or replaces the replica, given all keys at the start of a stream.
  func verify(
    against items: [ReplicaItem], in ranges: [KeyRange], at start: ReplicaFeed.Position,
    head: Revision
  ) throws {
    let replica: Replica? = keeper.served?.replica
    let origin: StoreOrigin = keeper.origin
    let result: FollowerState.Verification = try state.withLock {
      try $0.checkRestore(
        of: replica, against: items, at: start, head: head, origin: origin,
        now: ContinuousClock.now.uptime)
      return try $0.verify(replica, against: items, in: ranges, at: start)
    }
    // A rebuilt cluster may have other secrets at the same revisions.
    let epoch: UInt64 = replica?.secretsEpoch.load(ordering: .acquiring) ?? 0
    guard result != .resume || epoch != 0 && epoch != origin.secretsEpoch else {
      return supply(secretsOf: items)
    }
    // The relay has waited for the source on behalf of its HTTP clients.
    if result == .restore { keeper.savedCluster = nil }
    load(items, of: ranges, at: start)
    if result == .restore { changed(.restore) }
  }

  private func load(
    _ items: [ReplicaItem], of ranges: [KeyRange], at position: ReplicaFeed.Position,
    age: Duration? = nil
  ) {
    loads.add(1, ordering: .relaxed)
    let replica = Replica(
      of: ranges, cluster: position.cluster, revision: position.revision, items: items,
      historyBytes: upstream.settings.historyBytes)
    replica.secretsEpoch.store(keeper.origin.secretsEpoch, ordering: .releasing)
    replace(with: replica, age: age)
    logger.info(
      "loaded the replica",
      metadata: ["revision": "\(position.revision)", "keys": "\(items.count)"])
  }

  /// Asks for the epoch unless it is known. A cluster creates it with its first secret.
  func learnSecretsEpoch() async throws {
    guard keeper.origin.secretsEpoch == 0 else { return }
    keeper.origin.secretsEpoch = try await upstream.client.origin().secretsEpoch
  }

  /// Follows the progress of a restore, for which readers with newer values wait.
  func followCatchUp() async throws {
    guard keeper.takeOriginDemand() else { return }
    let origin: StoreOrigin = try await upstream.client.origin(.withSources)
    guard origin != keeper.origin else { return }
    _ = try await keeper.confirmed()
    keeper.origin = origin
    changed(.everything)
  }

  func apply(_ batches: [ReplicaBatch], through revision: Revision) throws {
    let newest: ReplicaState? = writing.withLock { _ in
      guard let served: ReplicaKeeper.Served = keeper.served else { return nil }
      served.replica.secretsEpoch.store(keeper.origin.secretsEpoch, ordering: .releasing)
      served.replica.apply(batches, through: revision)
      served.canary?.follow(batches, through: revision, of: served.replica)
      return served.replica.newest
    }
    // The cached responses must be gone before a reader is told that the replica is current.
    changed(keeper.served?.canary?.takeSwitch() == true ? .everything : .revisions(batches))
    keeper.noteApplied(revision)
    if let newest, !batches.isEmpty { try state.withLock { try $0.checkSize(of: newest) } }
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

  private func follow(inSync: @escaping @Sendable () -> Void) async throws {
    let kind: Upstream.Kind = try await upstream.identify()
    if kind == .plain { warnOfPlaintext() }
    let replica: Replica? = keeper.served?.replica
    await authority.connect(to: kind)
    let ranges: [KeyRange] = try await upstream.readableRanges(holding: replica)
    keeper.origin = try await upstream.client.origin(.withSources)
    if !upstream.settings.holdsSecrets,
      kind == .plain
        ? try await !upstream.implements("/configsync.v1.Configuration/Authors")
        : authority.followsEtcd
    {
      throw Upstream.Failure(
        kind: .misconfigured,
        description:
          "--no-secrets can't keep secrets out, because etcd does not mark them. Follow only prefixes without secrets, and remove the flag"
      )
    }
    let head: Upstream.Head = try await upstream.head()
    switch state.withLock({
      $0.plan(for: replica, in: ranges, head: head.position, isStale: head.term == 0)
    }) {
    case .follow(let start):
      return try await UpstreamStream(
        of: self, kind: kind, ranges: ranges, after: start, head: head.position.revision
      ).run(
        inSync: inSync)
    case .copy:
      let age: Duration = try await upstream.age(of: head) ?? keeper.timeout
      load(
        try await upstream.items(in: ranges, at: head.position), of: ranges, at: head.position,
        age: age)
    case .keep:
      if let replica, replica.cluster == head.position.cluster {
        try await supplement(replica, from: head)
      }
    }
    upstream.client.noteStaleResponse()
    throw RelayError("the upstream relay can't reach the cluster")
  }

  /// Takes the secrets and the age that a stale upstream has for the same keys.
  private func supplement(_ replica: Replica, from head: Upstream.Head) async throws {
    if let age: Duration = try await upstream.age(of: head) { keeper.note(age: age) }
    guard upstream.settings.holdsSecrets else { return }
    var found: [ReplicaItem] = []
    for key in replica.newest.withheldKeys {
      // The upstream may lack its secrets too.
      guard let item = try? await upstream.items(in: [.single(key)], at: head.position) else {
        break
      }
      found += item
    }
    supply(secretsOf: found)
  }

  /// Waits, but keeps following the permissions.
  private func pause(beats: Int) async {
    for _ in 0..<beats where (try? await Task.sleep(for: RelayLimits.heartbeat)) != nil {
      await authority.poll()
    }
  }

  private func waitForCatchUp() async {
    for _ in 0..<RelayLimits.reloadBeats.upperBound
    where (try? await Task.sleep(for: RelayLimits.heartbeat / 2)) != nil {
      guard (try? await upstream.client.origin(.withSources)) == keeper.origin else { return }
    }
  }

  private func warnOfPlaintext() {
    guard upstream.settings.dataDirectory != nil, upstream.settings.cacheKeyFile == nil,
      !hasWarnedOfEtcd.exchange(true, ordering: .relaxed)
    else { return }
    logger.warning(
      "etcd does not mark secrets, so any that it has are saved in plaintext",
      metadata: ["fix": "set --cache-key-file"])
  }

  private func served(_ replica: Replica) -> ReplicaKeeper.Served {
    let settings: RelaySettings = upstream.settings
    return ReplicaKeeper.Served(
      replica: replica,
      canary: settings.isCanary
        ? CanaryView(of: replica, folders: upstream.scope.folders, settings: settings) : nil)
  }

  private func classify(_ error: any Error) -> Upstream.Failure {
    var kind: FollowerState.Failure = .unreachable
    switch error {
    case let known as Upstream.Failure: return known
    case FollowerState.Failure.tooLarge:
      return Upstream.Failure(
        kind: .tooLarge,
        description:
          "the prefixes have more than \(upstream.settings.maxBytes) bytes: raise --max-bytes, or follow fewer prefixes"
      )
    case FollowerState.Failure.lagging:
      return Upstream.Failure(kind: .lagging, description: RestoreWait.Reason.lagging.description)
    case FollowerState.Failure.historyLost:
      return Upstream.Failure(kind: .historyLost, description: "the upstream has another history")
    case FollowerState.Failure.noLiveSource:
      return Upstream.Failure(
        kind: .noLiveSource,
        description:
          "\(RestoreWait.Reason.noLiveSource). To follow it anyway, restart the relay with an empty --data-dir"
      )
    case let status as RawStatus where status.cause == .compacted: kind = .historyLost
    case let status as RawStatus where [.permissionDenied, .unauthenticated].contains(status.cause):
      kind = .misconfigured
    case let error as ClientError where error.kind == .refused || error.cause == .tlsFailed:
      kind = .misconfigured
    default: break
    }
    return Upstream.Failure(kind: kind, description: "\(error)")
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
