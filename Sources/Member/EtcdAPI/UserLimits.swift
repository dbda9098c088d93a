import Cluster
import GRPCServer
import Store
import Synchronization

/// The limits of each user at one member; 0 for none. A client without a user is limited by its address.
package struct UserLimits: Hashable, Sendable {
  package var connections = 0
  package var watches = 0
  /// Leases that were granted by this member since its start.
  package var leases = 0
  /// Bytes of requests in a second. A larger request passes, and the next ones wait for its time.
  package var requestBytes = 0

  package init() {}

  package var isUnlimited: Bool { self == UserLimits() }
  package var isValid: Bool { min(connections, watches, leases, requestBytes) >= 0 }
}

/// The shares of users in a member, which their limits are compared with.
final class UserShares: Sendable {
  /// Users that are remembered. Above it, those without a connection, watch or lease are forgotten.
  private static let remembered = 10_000

  private struct Share {
    var connections: Set<ObjectIdentifier> = []
    var streams: [ObjectIdentifier: WatchStream] = [:]
    var leases: Set<Int64> = []
    /// Watches and leases that are being made.
    var (newWatches, newLeases) = (0, 0)
    /// Bytes that the user has sent ahead of the limit, as of `second`.
    var bytes = 0
    var second: Int64 = 0

    var isIdle: Bool {
      connections.isEmpty && streams.isEmpty && leases.isEmpty && newWatches + newLeases == 0
    }
  }

  private let limits: UserLimits
  private let shares = Mutex<[String: Share]>([:])

  init(_ limits: UserLimits) { self.limits = limits }

  /// Counts a request and its connection.
  ///
  /// - Parameter second: the time in seconds, by any clock that does not go back.
  /// - Throws: `GRPCStatus` with the code `resourceExhausted` if the user has reached a limit.
  func take(
    _ bytes: Int, of user: String, over connection: ClientConnection?, at second: Int64
  ) throws(GRPCStatus) {
    let (isNew, reached) = change(user) { share -> (Bool, GRPCStatus?) in
      var isNew = false
      if let connection, !share.connections.contains(ObjectIdentifier(connection)) {
        guard limits.connections == 0 || share.connections.count < limits.connections else {
          return (false, refusal("connections", limits.connections, user))
        }
        share.connections.insert(ObjectIdentifier(connection))
        isNew = true
      }
      guard limits.requestBytes > 0 else { return (isNew, nil) }
      // A request may be counted after one that came later.
      let passed = Int(clamping: max(0, second - share.second))
      let isForgiven = passed > share.bytes / limits.requestBytes
      share.bytes = isForgiven ? 0 : share.bytes - passed * limits.requestBytes
      share.second = max(second, share.second)
      guard share.bytes < limits.requestBytes else {
        return (isNew, refusal("request-bytes", limits.requestBytes, user))
      }
      share.bytes += bytes
      return (isNew, nil)
    }
    if isNew, let connection {
      let id = ObjectIdentifier(connection)
      connection.whenClosed { [self] in change(user) { _ = $0.connections.remove(id) } }
    }
    if let reached { throw reached }
  }

  /// Makes a watch, if the user may have one more.
  func addWatch<Result>(
    on stream: WatchStream, of user: String, _ make: () -> Result
  ) throws(GRPCStatus) -> Result {
    guard limits.watches > 0 else { return make() }
    let isAllowed = change(user) { share in
      share.streams[ObjectIdentifier(stream)] = stream
      let count = share.streams.values.reduce(share.newWatches) { $0 + $1.watches }
      guard count < limits.watches else { return false }
      share.newWatches += 1
      return true
    }
    guard isAllowed else { throw refusal("watches", limits.watches, user) }
    defer { change(user) { $0.newWatches -= 1 } }
    return make()
  }

  func end(_ stream: WatchStream, of user: String) {
    guard limits.watches > 0 else { return }
    change(user) { $0.streams[ObjectIdentifier(stream)] = nil }
  }

  /// Grants a lease, if the user may have one more.
  ///
  /// - Parameter exists: returns whether a lease still exists. It is asked once the limit is reached.
  func addLease<Lease>(
    of user: String, unlessGone exists: (Int64) -> Bool, _ grant: () async throws -> (Lease, Int64)
  ) async throws -> Lease {
    guard limits.leases > 0 else { return try await grant().0 }
    let known = change(user) { $0.leases }
    if known.count >= limits.leases {
      let gone = known.filter { !exists($0) }
      change(user) { $0.leases.subtract(gone) }
    }
    let isAllowed = change(user) { share in
      guard share.leases.count + share.newLeases < limits.leases else { return false }
      share.newLeases += 1
      return true
    }
    guard isAllowed else { throw refusal("leases", limits.leases, user) }
    do {
      let (lease, id) = try await grant()
      change(user) { share in
        share.newLeases -= 1
        share.leases.insert(id)
      }
      return lease
    } catch {
      change(user) { $0.newLeases -= 1 }
      throw error
    }
  }

  @discardableResult
  private func change<Result: Sendable>(
    _ user: String, _ body: (inout Share) -> Result
  ) -> Result {
    shares.withLock { shares in
      var share = shares[user] ?? Share()
      let result = body(&share)
      shares[user] = share.isIdle && share.bytes == 0 ? nil : share
      if shares.count > UserShares.remembered { shares = shares.filter { !$0.value.isIdle } }
      return result
    }
  }

  private func refusal(_ what: String, _ limit: Int, _ user: String) -> GRPCStatus {
    GRPCStatus(
      .resourceExhausted, "configsync: \(user) has reached --max-user-\(what), which is \(limit)")
  }
}

extension ContinuousClock.Instant {
  private static let start = ContinuousClock.now

  /// The whole seconds since this process first asked.
  var secondsSinceStart: Int64 { (self - Self.start).components.seconds }
}
