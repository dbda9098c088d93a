import Cluster
import GRPCServer
import Store

/// A line of clients that wait for the same lock or leadership. Each client has a key under a
/// common prefix, bound to its lease. The client whose key was created first is served (etcd's
/// recipe for locks and elections).
struct WaitingLine: Sendable {
  struct Place: Sendable {
    var key: Key
    /// The create revision of the key. It differs if the key was deleted and created again.
    var created: Revision
    var lease: Int64
    /// True if the place was the first when the client entered.
    var isFirst = false
    /// True if the client's lease had the place before the client entered.
    var isHeld = false
    /// True if the lease was granted for this place alone, so that no other call knows it.
    var isLent = false
  }

  /// Seconds of the lease for a client that has none.
  private static let defaultTTL: Int64 = 60

  let session: Session
  let prefix: Key

  init(session: Session, name: [UInt8]) {
    self.session = session
    prefix = Key(name + [UInt8(ascii: "/")])
  }

  private var range: KeyRange { .prefix(prefix) }

  /// Takes a place at the end of the line. If the lease already has a place, returns that one.
  ///
  /// - Throws: `StoreError.leaseNotFound`.
  func enter(lease: Int64, value: [UInt8]) async throws -> Place {
    // The rights are checked first, so that no lease is granted in vain.
    let rights = try await session.rights()
    try rights.checkWrite(range)
    try rights.checkRead(range)
    return lease == 0 ? try await enterOnLentLease(value) : try await enter(on: lease, value)
  }

  private func enterOnLentLease(_ value: [UInt8]) async throws -> Place {
    let lease = try await session.grantLease(0, ttl: WaitingLine.defaultTTL).id
    do {
      try checkCaller()
      var place = try await enter(on: lease, value)
      place.isLent = true
      return place
    } catch {
      await ending(lease)()
      throw error
    }
  }

  private func enter(on lease: Int64, _ value: [UInt8]) async throws -> Place {
    let key = Key(prefix.bytes + Array(String(lease, radix: 16).utf8))
    let owner = Operation.range(
      RangeQuery(range, limit: 1, sort: RangeQuery.Sort(.create, .ascending), content: .keysOnly))
    let entry = Transaction(
      compares: [Compare(.single(key), .create(Revision(0)))],
      success: [.put(PutRequest(key, .set(value), lease: .set(lease))), owner],
      failure: [.range(RangeQuery(.single(key))), owner])
    let outcome = try await session.propose(.transaction(entry))
    guard case .transaction(let result) = try outcome.result.get() else {
      throw GRPCStatus(.internalError, "etcdserver: a transaction gave another result")
    }
    var isFirst = false
    if case .range(let owner)? = result.results.last {
      isFirst = owner.items.first?.key == key
    }
    guard !result.hasSucceeded, case .range(let found)? = result.results.first,
      let item = found.items.first
    else { return Place(key: key, created: outcome.revision, lease: lease, isFirst: isFirst) }
    let place = Place(
      key: key, created: item.createRevision, lease: lease, isFirst: isFirst, isHeld: true)
    if item.value != value { try await replace(value, at: place) }
    return place
  }

  /// Changes the value of a place. Returns false if the place was lost.
  @discardableResult
  func replace(_ value: [UInt8], at place: Place) async throws -> Bool {
    try await change(
      place, by: .put(PutRequest(place.key, .set(value), lease: .set(place.lease))))
  }

  /// Gives up a place. Returns false if it was already lost.
  @discardableResult
  func leave(_ place: Place) async throws -> Bool {
    try await change(place, by: .delete(DeleteRequest(.single(place.key))))
  }

  private func change(_ place: Place, by operation: Operation) async throws -> Bool {
    let outcome = try await session.propose(
      .transaction(
        Transaction(
          compares: [Compare(.single(place.key), .create(place.created))],
          success: [operation])))
    guard case .transaction(let result) = try outcome.result.get() else { return false }
    return result.hasSucceeded
  }

  /// Waits until `place` is the first. If that fails, gives up the place. A place that the client
  /// already held as the first is kept in any case.
  ///
  /// - Throws: `GRPCStatus` if the place is lost meanwhile, or the caller has gone.
  func wait(at place: Place) async throws {
    if place.isFirst, place.isHeld { return }
    // If the answer is lost, a caller with a lease of its own finds its place again on the next
    // try. A place on a lent lease can't be found again, and is given up.
    let end = await ending(place.lease)
    if place.isLent { session.answer.onLoss(end) }
    do {
      while !place.isFirst, let (before, revision) = try await neighbour(of: place) {
        try await waitForDeletion(of: before, after: revision)
      }
      try await session.member.readBarrier()
      let left = try await session.range(RangeQuery(.single(place.key))).result.items.first
      guard left?.createRevision == place.created else {
        throw GRPCStatus(.unknown, "mutex: session is expired")
      }
      // If the caller has gone, it would not learn that it has the place.
      try checkCaller()
    } catch {
      // In a new task, because the task of the call may be cancelled. `leave` is not tried again if
      // it fails: another call with the same lease may have got the place since.
      if place.isLent { end() } else { Task { try await leave(place) } }
      throw error
    }
  }

  private func checkCaller() throws {
    if Task.isCancelled { throw GRPCStatus(.cancelled, "context canceled") }
  }

  /// Returns a function that ends a lease that only this call knows, and with it the place.
  private func ending(_ lease: Int64) async -> @Sendable () -> Void {
    // The session's answer keeps the function. If that held the session, neither would ever be freed.
    let (member, caller) = (session.member, (try? await session.caller()) ?? .nobody)
    return { Task { try await WaitingLine.revoke(lease, at: member, for: caller) } }
  }

  /// Tries again while the cluster has no leader or is overloaded, until the lease has expired.
  private static func revoke(_ lease: Int64, at member: ClusterMember, for caller: Caller)
    async throws
  {
    let last = ContinuousClock.now + .seconds(defaultTTL)
    while .now < last {
      do {
        _ = try await member.revokeLease(lease, for: caller)
        return
      } catch ClusterError.timedOut, ClusterError.dropped, ClusterError.overloaded {
        try await Task.sleep(for: member.configuration.heartbeatInterval)
      }
    }
  }

  /// Returns the key right before `place`, and the revision at which it was read; nil if `place` is
  /// the first.
  private func neighbour(of place: Place) async throws -> (key: Key, revision: Revision)? {
    try await session.member.readBarrier()
    var query = RangeQuery(
      range, limit: 1, sort: RangeQuery.Sort(.create, .descending), content: .keysOnly)
    query.createBounds.maximum = Revision(place.created.rawValue - 1)
    let (result, state) = try await session.range(query)
    return result.items.first.map { ($0.key, state.revision) }
  }

  private func waitForDeletion(of key: Key, after revision: Revision) async throws {
    let request = WatchRequest(.single(key), from: revision.next, filters: [.noPut])
    try await session.follow(request) { _ in true }
  }

  /// Returns the first key in the line with its value, if there is one, and the revision at which
  /// it was read.
  func first() async throws -> (item: KeyValue?, revision: Revision) {
    try await session.member.readBarrier()
    let query = RangeQuery(range, limit: 1, sort: RangeQuery.Sort(.create, .ascending))
    let (result, state) = try await session.range(query)
    return (result.items.first, state.revision)
  }

  /// Returns a watch of all keys in the line.
  func everyone(after revision: Revision) -> WatchRequest {
    WatchRequest(range, from: revision.next)
  }
}
