import ConfigSyncClient
import EtcdAPI
import EtcdProtos
import Foundation
import Logging
import RelayCore
import Store
import SwiftProtobuf
import Synchronization

/// A watch stream to the upstream, with the reads that confirm what it delivers.
final class UpstreamStream: Sendable {
  private struct State {
    var feed: ReplicaFeed
    /// True from a progress request until its answer.
    var hasAsked: Bool = false
    /// True while the stream's task works, and so takes no message.
    var isBusy: Bool = false
    var isVerified: Bool = false
    var lastWork: ContinuousClock.Instant = .now
  }

  private let follower: Follower
  private let kind: Upstream.Kind
  private let ranges: [KeyRange]
  private let start: ReplicaFeed.Position
  /// The upstream's revision when the stream was planned.
  private let head: Revision
  private let state: Mutex<State>
  /// The stream has a request for each range, and at most a few for progress.
  private let requests = AsyncStream.makeStream(of: [UInt8].self, bufferingPolicy: .unbounded)
  private let retries = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
  /// Ends once the replica has the keys at `start`.
  private let verified = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))

  private var upstream: Upstream { follower.upstream }
  private var keeper: ReplicaKeeper { follower.keeper }

  init(
    of follower: Follower, kind: Upstream.Kind, ranges: [KeyRange],
    after start: ReplicaFeed.Position, head: Revision
  ) {
    self.follower = follower
    self.kind = kind
    self.ranges = ranges
    self.start = start
    self.head = head
    state = Mutex(State(feed: ReplicaFeed(after: start.revision, watches: ranges.count)))
  }

  /// Runs until the stream fails.
  func run(inSync: @escaping @Sendable () -> Void) async throws {
    for range in ranges { requests.continuation.yield(try watchRequest(for: range)) }
    let rounds: AsyncStream<Void> = keeper.restartRounds()
    let metadata: [String: String] = [
      "hasleader": "true", "configsync-secrets": "hidden", "configsync-detail": "true",
      WatchSender.progressHeader: "true",
    ]
    try await withThrowingTaskGroup(of: Void.self) { group in
      defer { group.cancelAll() }
      group.addTask { [self] in
        try await upstream.client.stream(
          RawCall("/etcdserverpb.Watch/Watch", metadata: metadata), requests: requests.stream
        ) { try await self.receive(try Etcdserverpb_WatchResponse(serializedBytes: $0)) }
        throw RelayError("the upstream closed the watch")
      }
      group.addTask { try await self.keepConfirming(on: rounds) }
      group.addTask { try await self.keepAsking() }
      group.addTask { try await self.keepBeating(inSync: inSync) }
      group.addTask { try await self.keepCheckingAccess() }
      try await group.next()
    }
  }

  private func watchRequest(for range: KeyRange) throws -> [UInt8] {
    var request: Etcdserverpb_WatchRequest = Etcdserverpb_WatchRequest()
    request.createRequest.key = Data(range.wire.start)
    request.createRequest.rangeEnd = Data(range.wire.end)
    // etcd reports no progress before it has reached a watch's start, and a relay may lack the start's own events.
    request.createRequest.startRevision =
      (kind == .plain ? start.revision : start.revision.next).rawValue
    return try request.serializedBytes()
  }

  // MARK: - Responses

  private func receive(_ response: Etcdserverpb_WatchResponse) async throws {
    guard response.compactRevision == 0 else {
      throw Upstream.Failure(
        kind: .historyLost, description: "the upstream no longer has the missed revisions")
    }
    guard !response.canceled else {
      throw RelayError("the upstream cancelled the watch: \(response.cancelReason)")
    }
    guard response.header.clusterID == start.cluster else {
      throw RelayError("the endpoints belong to different clusters")
    }
    if response.created {
      let isComplete: Bool = state.withLock { state in
        state.feed.noteCreatedWatch()
        return state.feed.isComplete
      }
      if isComplete { try await working { try await verify() } }
    } else if !response.events.isEmpty {
      try hold(response.events)
    } else if response.watchID == -1 {
      try await release(through: Revision(response.header.revision))
    }
  }

  /// Compares the replica with the cluster, and replaces it if they differ. This follows the creation of the
  /// watches, so that a restore of the cluster after the comparison breaks the stream.
  private func verify() async throws {
    let items: [ReplicaItem] = try await upstream.items(in: ranges, at: start)
    if items.contains(where: { $0.secret != nil }) { try await follower.learnSecretsEpoch() }
    try follower.verify(against: items, in: ranges, at: start, head: head)
    state.withLock { $0.isVerified = true }
    await follower.authority.poll(mayOpen: true)
    verified.continuation.finish()
    askForProgress()
  }

  private func hold(_ events: [Mvccpb_Event]) throws {
    let changes: [ReplicaItem] = events.map { event in
      let item: KeyValue = KeyValue(event.kv)
      return event.type == .delete
        ? ReplicaItem(deleting: item.key, at: item.modRevision) : ReplicaItem(item)
    }
    let heldBytes: Int? = state.withLock { state in
      state.lastWork = .now
      return (try? state.feed.hold(changes)).map { state.feed.heldBytes }
    }
    guard let heldBytes else {
      throw Upstream.Failure(
        kind: .historyLost, description: "the upstream sent an event after its progress")
    }
    guard heldBytes <= upstream.settings.maxBytes else {
      throw Upstream.Failure(
        kind: .historyLost, description: "the missed revisions exceed --max-bytes")
    }
    // A member or a relay follows its events with a notification.
    if kind == .plain { askForProgress() } else { retries.continuation.yield() }
  }

  private func release(through revision: Revision) async throws {
    let (batches, isHolding): ([ReplicaBatch]?, Bool) = state.withLock { state in
      state.hasAsked = false
      return (state.feed.release(through: revision), state.feed.isHolding)
    }
    guard let batches else { return }
    if batches.isEmpty {
      try follower.apply([], through: revision)
    } else {
      try await working { try follower.apply(try await withSecrets(batches), through: revision) }
    }
    if isHolding || keeper.isCatchingUp { askForProgress() }
  }

  /// Reads the values that the events have hidden.
  private func withSecrets(_ batches: [ReplicaBatch]) async throws -> [ReplicaBatch] {
    var complete: [ReplicaBatch] = []
    var hasSecrets: Bool = false
    for var batch in batches {
      let hidden: [Key] = batch.changes.filter { $0.item.value == ReplicaItem.hidden }.map(
        \.item.key)
      let position = ReplicaFeed.Position(cluster: start.cluster, revision: batch.revision)
      var found: [Key: ReplicaItem] = [:]
      for range in ranges
      where upstream.settings.holdsSecrets && hidden.contains(where: range.contains) {
        for item in try await upstream.items(in: range, changedAt: position) {
          found[item.item.key] = item
        }
      }
      hasSecrets = hasSecrets || !hidden.isEmpty
      batch.changes = batch.changes.map { change in
        guard change.item.value == ReplicaItem.hidden else { return change }
        return found[change.item.key] ?? ReplicaItem(change.item, secret: .withheld)
      }
      complete.append(batch)
    }
    // The commit that replaces a secret may also have revoked the permission to read it.
    if hasSecrets {
      try await follower.authority.refreshVersion()
      try await follower.learnSecretsEpoch()
    }
    return complete
  }

  private func working(_ body: () async throws -> Void) async rethrows {
    state.withLock { $0.isBusy = true }
    defer {
      state.withLock { state in
        state.isBusy = false
        state.lastWork = .now
      }
    }
    try await body()
  }

  // MARK: - Progress

  private func askForProgress() {
    let mustAsk: Bool = state.withLock { $0.feed.isComplete && !exchange(&$0.hasAsked, with: true) }
    if mustAsk { requests.continuation.yield(Upstream.progressRequest) }
    retries.continuation.yield()
  }

  private func keepAsking() async throws {
    for await _ in retries.stream {
      try await Task.sleep(for: RelayLimits.progressRetry)
      let isCatchingUp: Bool = keeper.isCatchingUp
      let isDue: Bool? = state.withLock { state in
        guard !state.isBusy else { return nil }
        state.hasAsked = false
        return isCatchingUp || state.feed.isHolding
      }
      if isDue == true { askForProgress() }
      if isDue == nil { retries.continuation.yield() }
    }
  }

  /// Asks the cluster for its revision whenever linearizable reads wait.
  private func keepConfirming(on rounds: AsyncStream<Void>) async throws {
    for await _ in verified.stream {}
    try Task.checkCancellation()
    keeper.addHeartbeat()
    for await _ in rounds {
      while let applied: Revision = keeper.beginRound() {
        let head: Upstream.Head = try await upstream.head()
        guard head.term != 0 else { throw RelayError("the upstream relay can't reach the cluster") }
        guard head.position.cluster == start.cluster, head.position.revision >= applied else {
          throw RelayError("the cluster has an older revision, as after a restore")
        }
        keeper.endRound(with: head)
        if keeper.isCatchingUp { askForProgress() }
      }
    }
  }

  /// Confirms the replica at intervals, and fails if that no longer works.
  private func keepBeating(inSync: () -> Void) async throws {
    let began: ContinuousClock.Instant = .now
    var nextBeat: ContinuousClock.Instant = began + RelayLimits.heartbeat
    var isInSync: Bool = false
    var link = LinkProgress(timeout: keeper.timeout)
    while true {
      try await Task.sleep(for: isInSync ? RelayLimits.heartbeat / 4 : RelayLimits.progressRetry)
      if !isInSync, keeper.contact > began {
        isInSync = true
        follower.logger.info("the replica is in sync")
        keeper.note(problem: "the upstream does not respond")
        inSync()
      }
      if .now >= nextBeat {
        nextBeat = .now + RelayLimits.heartbeat
        keeper.addHeartbeat()
      }
      let lastWork: ContinuousClock.Instant = state.withLock { $0.isBusy ? .now : $0.lastWork }
      guard
        link.isAlive(
          lastMessage: max(lastWork, keeper.contact).uptime,
          receivedBytes: upstream.client.receivedBytes, at: ContinuousClock.now.uptime)
      else {
        throw RelayError("the upstream does not respond")
      }
    }
  }

  // MARK: - Upkeep

  /// Fails if the relay's user has gained or lost a range, follows compactions, and retries the secrets that were
  /// unavailable.
  private func keepCheckingAccess() async throws {
    var generation: UInt64 = follower.authority.generation
    var nextCheck: ContinuousClock.Instant = .now + RelayLimits.accessRetry
    while true {
      try await Task.sleep(for: RelayLimits.heartbeat)
      await follower.authority.poll(mayOpen: state.withLock { $0.isVerified })
      if keeper.isOnline { try await follower.followCatchUp() }
      guard generation != follower.authority.generation || .now >= nextCheck else { continue }
      generation = follower.authority.generation
      nextCheck = .now + RelayLimits.accessRetry
      guard try await upstream.readableRanges(holding: keeper.served?.replica) == ranges else {
        throw RelayError("the relay's permissions have changed")
      }
      try await followCompaction()
      guard upstream.settings.holdsSecrets, let newest: ReplicaState = keeper.served?.replica.newest
      else { continue }
      let withheld: [Key] = newest.withheldKeys
      let lacking: [KeyRange] = ranges.filter { withheld.contains(where: $0.contains) }
      let position = ReplicaFeed.Position(cluster: start.cluster, revision: newest.revision)
      // After a compaction, the next attempt reads a later revision.
      follower.supply(secretsOf: (try? await upstream.items(in: lacking, at: position)) ?? [])
    }
  }

  /// An operator may compact the history to erase a leaked value.
  private func followCompaction() async throws {
    guard let served: ReplicaKeeper.Served = keeper.served else { return }
    let first: Int64 = served.replica.oldestEvents.rawValue - 1
    let last: Int64 = served.replica.revision.rawValue
    guard first < last else { return }
    let oldest: Revision = try await upstream.oldestRevision(among: first...last)
    if oldest.rawValue > first { served.compact(at: oldest) }
  }
}
