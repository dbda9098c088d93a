import EtcdAPI
import GRPCServer
import RecordModel
import RelayCore
import Store
import Synchronization

/// The replica that a relay serves, and the relay's contact with the cluster.
final class ReplicaKeeper: Sendable {
  /// A replica, and the view of it that plain clients get from a canary.
  struct Served: Sendable {
    let replica: Replica
    var canary: CanaryView?

    /// Consumers and relays ask for a view of secrets. They take part in rollouts themselves, so they need the live keys.
    func replica(for secrets: SecretsView) -> Replica {
      secrets == .opened ? canary?.replica ?? replica : replica
    }

    func compact(at revision: Revision) {
      replica.compact(at: revision)
      canary?.replica.compact(at: revision)
    }
  }

  /// A linearizable read.
  private struct Reader: Sendable {
    let arrival: ContinuousClock.Instant = .now
    /// Nil for the heartbeat.
    var continuation: CheckedContinuation<Result<Served, GRPCStatus>, Never>?
  }

  private struct State {
    let timeout: Duration
    var served: Served?
    /// The revision that the replica and its view have reached.
    var applied: Revision = Revision(0)
    /// The highest revision in a forwarded response. A caller's next read must not be older.
    var floor: Revision = Revision(0)
    var problem: String = "it is starting"
    /// The last time at which the replica was known to be current.
    var contact: ContinuousClock.Instant = .now
    /// The replica has all that the cluster had at this time.
    var confirmedAsOf: ContinuousClock.Instant?
    var hasHadContact: Bool = false
    /// The start of the first attempt to reach the upstream; nil once it has failed.
    var firstAttempt: ContinuousClock.Instant? = .now
    var term: UInt64 = 0
    var origin = StoreOrigin()
    var isOriginAwaited: Bool = false
    var savedCluster: UInt64?
    var rounds: ReadRounds<Reader> = ReadRounds()
    var wake: AsyncStream<Void>.Continuation?

    var isOnline: Bool { hasHadContact && contact.duration(to: .now) < timeout }
  }

  /// The relay's id in headers and in the member list.
  let id: UInt64 = UInt64.random(in: 1 ... .max)
  private let state: Mutex<State>

  /// - Parameter timeout: the time without a confirmation after which the cluster counts as unreachable.
  init(timeout: Duration) { state = Mutex(State(timeout: timeout)) }

  var timeout: Duration { state.withLock { $0.timeout } }
  var served: Served? { state.withLock { $0.served } }
  var isOnline: Bool { state.withLock { $0.isOnline } }
  /// The last time at which the replica was known to be current.
  var contact: ContinuousClock.Instant { state.withLock { $0.contact } }
  /// The time for which the relay may have missed changes.
  var staleness: Duration { contact.duration(to: .now) }
  /// The last failure of the upstream.
  var problem: String { state.withLock { $0.problem } }

  /// The upstream's origin, as of the last attempt to follow it.
  var origin: StoreOrigin {
    get { state.withLock { $0.origin } }
    set { state.withLock { $0.origin = newValue } }
  }
  /// The cluster of the replica that the relay has started from; nil if it had none, or has since found another history.
  var savedCluster: UInt64? {
    get { state.withLock { $0.savedCluster } }
    set { state.withLock { $0.savedCluster = newValue } }
  }
  var applied: Revision { state.withLock { $0.applied } }

  /// Returns the origin, and has it refreshed for the reader's next attempt.
  func originForWaitingReader() -> StoreOrigin {
    state.withLock {
      $0.isOriginAwaited = true
      return $0.origin
    }
  }

  /// Returns true if a source lags, or if a reader has asked for the origin since the last call.
  func takeOriginDemand() -> Bool {
    state.withLock {
      exchange(&$0.isOriginAwaited, with: false) || !$0.origin.laggingPrefixes.isEmpty
    }
  }

  func contact(since arrival: ContinuousClock.Instant) -> Delivery.Contact {
    state.withLock {
      $0.confirmedAsOf.map { $0 >= arrival } == true ? .confirmed : $0.isOnline ? .online : .offline
    }
  }

  /// The status of a request that needs the cluster. It is that of a member without a leader, so clients fail over.
  var unreachable: GRPCStatus {
    var status: GRPCStatus = .noLeader
    status.detail = "the relay is not in sync with the cluster: \(problem)"
    return status
  }

  /// True while a new relay doesn't know yet whether it can reach the cluster, for at most `timeout`.
  var isStarting: Bool {
    state.withLock { state in
      guard !state.hasHadContact, let start = state.firstAttempt else { return false }
      return start.duration(to: .now) < state.timeout
    }
  }

  /// Returns true if a candidate with this lifetime may still be served. One from the disk may not.
  func trustsSelection(lasting seconds: Int) -> Bool {
    state.withLock { $0.hasHadContact && $0.contact.duration(to: .now) < .seconds(seconds) }
  }

  /// Returns a response header. Its term is 0 while the cluster is unreachable.
  func header(revision: Revision?, of replica: Replica) -> ResponseHeader {
    ResponseHeader(
      clusterID: replica.cluster, memberID: id, revision: (revision ?? replica.revision).rawValue,
      term: state.withLock { $0.isOnline ? $0.term : 0 })
  }

  // MARK: - Reading

  func current() throws(GRPCStatus) -> Served {
    guard let served else { throw unreachable }
    return served
  }

  /// Throws if the cluster is unreachable and the client has sent `hasleader`.
  func checkLeader(_ call: GRPCCall) throws(GRPCStatus) {
    if call.metadata["hasleader"] == "true", !isOnline { throw unreachable }
  }

  /// Returns the replica once it has all revisions that the cluster had at the call.
  func confirmed() async throws(GRPCStatus) -> Served {
    let result: Result<Served, GRPCStatus> = await withCheckedContinuation { reader in
      let (isOnline, hasRoom): (Bool, Bool) = state.withLock { state in
        let hasRoom: Bool = state.rounds.count < RelayLimits.waitingReads
        guard state.isOnline, hasRoom else { return (state.isOnline, hasRoom) }
        state.rounds.add(Reader(continuation: reader))
        state.wake?.yield()
        return (true, true)
      }
      guard !isOnline || !hasRoom else { return }
      reader.resume(returning: .failure(isOnline ? .tooManyRequests : unreachable))
    }
    return try result.get()
  }

  /// Returns the replica once it has the writes that the relay has forwarded, or at once if the cluster is unreachable.
  func caughtUp() async throws(GRPCStatus) -> Served {
    let isBehind: Bool = state.withLock { $0.floor > $0.applied }
    if isBehind, let served: Served = try? await confirmed() { return served }
    return try current()
  }

  func noteForwarded(_ position: ReplicaFeed.Position) {
    state.withLock { state in
      guard state.served?.replica.cluster == position.cluster else { return }
      state.floor = max(state.floor, position.revision)
    }
  }

  // MARK: - Following

  /// Starts to serve another history, or none, and ends the watches of the former one.
  ///
  /// - Parameter age: the time since the replica was current, if it comes from the disk or from a stale relay.
  func replace(with served: Served?, age: Duration? = nil) {
    let former: Served? = state.withLock { state in
      state.applied = served?.replica.revision ?? Revision(0)
      state.floor = Revision(0)
      if let age { state.contact = .now - age }
      if age != nil, state.served == nil { state.savedCluster = served?.replica.cluster }
      if served == nil || age != nil { state.hasHadContact = false }
      return exchange(&state.served, with: served)
    }
    guard let former else { return }
    let oldest: Revision = (served ?? former).replica.revision.next
    if former.replica !== served?.replica { former.replica.hub.retire(oldest: oldest) }
    former.canary?.replica.hub.retire(oldest: oldest)
  }

  /// Notes that the upstream is a stale relay with the same keys, which it has confirmed more recently.
  func note(age: Duration) {
    state.withLock { if !$0.hasHadContact { $0.contact = max($0.contact, .now - age) } }
  }

  func note(problem: String) {
    state.withLock { state in
      state.problem = problem
      state.firstAttempt = nil
    }
  }

  /// Returns the signals to start rounds for a new upstream stream.
  func restartRounds() -> AsyncStream<Void> {
    let (wakes, wake) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
    state.withLock { state in
      state.rounds.restart()
      state.wake = wake
    }
    return wakes
  }

  func addHeartbeat() {
    state.withLock { state in
      state.rounds.add(Reader())
      state.wake?.yield()
    }
  }

  /// Starts a round, and returns the replica's revision; nil if no reader waits.
  func beginRound() -> Revision? { state.withLock { $0.rounds.begin() ? $0.applied : nil } }

  func endRound(with head: Upstream.Head) {
    releaseReaders { state in
      state.term = head.term
      state.rounds.answer(with: head.position.revision)
    }
  }

  func noteApplied(_ revision: Revision) { releaseReaders { $0.applied = revision } }

  /// True if readers wait for the replica to catch up.
  var isCatchingUp: Bool { state.withLock { $0.rounds.isCatchingUp } }

  /// Fails the readers that wait.
  func failReaders() {
    let readers: [Reader] = state.withLock { $0.rounds.removeAll() }
    let status: GRPCStatus = unreachable
    for reader in readers { reader.continuation?.resume(returning: .failure(status)) }
  }

  private func releaseReaders(after change: (inout State) -> Void) {
    let (readers, served): ([Reader], Served?) = state.withLock { state in
      change(&state)
      guard state.served != nil else { return ([], nil) }
      let readers: [Reader] = state.rounds.release(at: state.applied)
      guard !readers.isEmpty else { return ([], nil) }
      state.contact = .now
      state.confirmedAsOf = readers.lazy.map(\.arrival).max()
      state.hasHadContact = true
      return (readers, state.served)
    }
    guard let served else { return }
    for reader in readers { reader.continuation?.resume(returning: .success(served)) }
  }
}

extension GRPCStatus {
  static let tooManyRequests: GRPCStatus = GRPCStatus(
    .resourceExhausted, "etcdserver: too many requests")
}
