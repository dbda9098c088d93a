import EtcdProtos
import Foundation
import GRPCCore
import GRPCNIOTransportHTTP2
import GRPCProtobuf
import HostSystem
public import Identity
import StoreModel
import Synchronization

/// Runs `body` with a client of the cluster, and closes its connections afterwards.
///
/// - Parameters:
///   - endpoints: `HOST:PORT`, `http://HOST:PORT` or `https://HOST:PORT`. A host name stands for all
///     of its addresses, and is resolved again at every reconnect.
///   - tls: the files for endpoints with `https`; without them the system's authorities are trusted.
///   - credentials: user and password, for a cluster with authentication.
///   - timeout: limit for one request, including the time that a follower waits for a leader.
///   - body: the work with the client, which must not keep it.
/// - Throws: `ClientError` for a malformed endpoint; `TLSSettingsError` for a file that can't be used;
///   errors of `body`.
public func withConfigClient<Result: Sendable>(
  endpoints: [String], credentials: ClientCredentials? = nil, tls: TLSSettings = TLSSettings(),
  timeout: Duration = .seconds(10),
  _ body: @Sendable (ConfigClient) async throws -> Result
) async throws -> Result {
  let login = Login(credentials, timeout: timeout)
  let isSecure = endpoints.contains { $0.hasPrefix("https://") }
  let identity = isSecure ? try TLSIdentity(tls) : nil
  let urls: [EndpointURL] = try endpoints.map(EndpointURL.init)
  guard !urls.isEmpty else { throw ClientError(.unreachable, "no endpoints are configured") }
  let pool: ConnectionPool = ConnectionPool(endpoints: urls, identity: identity, login: login)
  defer { pool.close() }
  return try await withThrowingTaskGroup(of: Void.self) { group in
    if let identity {
      // New certificates and authorities count for the next connection.
      group.addTask { await identity.keepReloadingForClient() }
    }
    defer { group.cancelAll() }
    return try await body(ConfigClient(pool: pool, login: login, timeout: timeout))
  }
}

/// A client of the etcd API for reads, writes and watches, with several endpoints.
///
/// A request goes to the member that served the last one. If that member is unreachable, silent,
/// a learner, fenced, overloaded or without a leader, another member gets the request within a
/// second. A write is never sent again once it may have taken effect. If all endpoints are lost, a
/// read is retried for three seconds.
public final class ConfigClient: Sendable {
  /// Upper bound of a message. It lets large transactions and ranges pass; the cluster has limits
  /// of its own.
  static let messageBytes = 512 << 20

  let pool: ConnectionPool
  let login: Login
  let timeout: Duration

  init(pool: ConnectionPool, login: Login, timeout: Duration) {
    self.pool = pool
    self.login = login
    self.timeout = timeout
  }

  var options: CallOptions {
    var options = CallOptions.defaults
    options.timeout = timeout
    options.maxRequestMessageBytes = ConfigClient.messageBytes
    options.maxResponseMessageBytes = ConfigClient.messageBytes
    return options
  }

  // MARK: - Keys

  public func range(
    _ range: ClientRange, at revision: Int64 = 0, limit: Int64 = 0,
    _ consistency: ClientConsistency = .linearizable, secrets: ClientSecrets = .opened
  ) async throws -> ClientRangeResult {
    try await self.range(range, at: revision, limit: limit, consistency, secrets, changedAt: 0)
  }

  /// Reads the keys of a range that one revision has put, as they were then.
  public func range(
    _ range: ClientRange, changedAt revision: Int64
  ) async throws -> ClientRangeResult {
    try await self.range(range, at: revision, limit: 0, .linearizable, .opened, changedAt: revision)
  }

  /// The permission for a relay to answer a linearizable read from its replica while it can't reach the cluster.
  enum Staleness { case refused, accepted }

  func range(
    _ range: ClientRange, at revision: Int64, secrets: ClientSecrets, staleness: Staleness
  ) async throws -> ClientRangeResult {
    try await self.range(
      range, at: revision, limit: 0, .linearizable, secrets, changedAt: 0, staleness: staleness)
  }

  private func range(
    _ range: ClientRange, at revision: Int64, limit: Int64, _ consistency: ClientConsistency,
    _ secrets: ClientSecrets, changedAt change: Int64, staleness: Staleness = .refused
  ) async throws -> ClientRangeResult {
    var request = Etcdserverpb_RangeRequest()
    let (key, end) = range.wire
    request.key = Data(key)
    request.rangeEnd = Data(end)
    request.revision = revision
    request.limit = limit
    request.serializable = consistency == .serializable
    (request.minModRevision, request.maxModRevision) = (change, change)
    let message = request
    let policy: RequestPolicy = consistency == .serializable ? .localRead : .read
    let response: Etcdserverpb_RangeResponse = try await namingDenial(to: "read", [range]) {
      try await send(policy: policy) { [self] connection in
        let client = Etcdserverpb_KV.Client(wrapping: connection.client)
        var metadata: Metadata = secrets.metadata
        if staleness == .accepted { metadata.addString("true", forKey: "configsync-stale") }
        return try await client.range(message, metadata: metadata, options: options)
      }
    }
    return ClientRangeResult(
      items: response.kvs.map(ClientItem.init), count: response.count,
      revision: response.header.revision, cluster: response.header.clusterID,
      // Only a relay without a cluster has a member id and no term.
      isStale: response.header.memberID != 0 && response.header.raftTerm == 0)
  }

  /// Puts a key.
  ///
  /// - Parameter key: the whole key.
  /// - Parameter value: its bytes.
  /// - Parameter lease: the lease with which the key ends; 0 for none.
  /// - Returns: the revision of the put.
  public func put(_ key: [UInt8], _ value: [UInt8], lease: Int64 = 0) async throws -> Int64 {
    var request = Etcdserverpb_PutRequest()
    request.key = Data(key)
    request.value = Data(value)
    request.lease = lease
    let message = request
    let response: Etcdserverpb_PutResponse = try await namingDenial(to: "write", [.key(key)]) {
      try await once { [self] connection in
        let client = Etcdserverpb_KV.Client(wrapping: connection.client)
        return try await client.put(message, options: options)
      }
    }
    return response.header.revision
  }

  /// Deletes all keys of a range.
  ///
  /// - Returns: the number of deleted keys.
  public func delete(_ range: ClientRange) async throws -> Int64 {
    var request = Etcdserverpb_DeleteRangeRequest()
    let (key, end) = range.wire
    request.key = Data(key)
    request.rangeEnd = Data(end)
    let message = request
    let response: Etcdserverpb_DeleteRangeResponse = try await namingDenial(to: "delete", [range]) {
      try await once { [self] connection in
        let client = Etcdserverpb_KV.Client(wrapping: connection.client)
        return try await client.deleteRange(message, options: options)
      }
    }
    return response.deleted
  }

  /// Carries out a transaction.
  ///
  /// - Returns: the revision; nil if a fence did not hold.
  public func commit(_ transaction: ClientTransaction) async throws -> Int64? {
    let request = Etcdserverpb_TxnRequest(transaction)
    let response: Etcdserverpb_TxnResponse = try await namingDenial(
      to: "write", (transaction.puts.map(\.key) + transaction.deletes).map(ClientRange.key)
    ) {
      try await once { [self] connection in
        let client = Etcdserverpb_KV.Client(wrapping: connection.client)
        return try await client.txn(request, options: options)
      }
    }
    return response.succeeded ? response.header.revision : nil
  }

  // MARK: - Watch

  /// Calls `body` with the changes of each revision until `body` returns false or the task is
  /// cancelled.
  ///
  /// If a connection breaks, the watch resumes after the last delivered revision. No change is lost
  /// or delivered twice.
  ///
  /// - Parameters:
  ///   - range: the keys to watch.
  ///   - start: the first revision to deliver; 0 for the next change.
  ///   - last: the revision after which the watch ends.
  ///   - secrets: the form of encrypted values.
  ///   - created: is called each time that a member has accepted the watch.
  ///   - body: gets one revision at a time.
  /// - Throws: errors of `body`; `ClientError` if the cluster refuses the watch, for instance because its revisions
  ///   are compacted or the credentials are invalid, or if an endpoint belongs to another cluster by now. A cluster that was
  ///   restored from a backup counts its revisions anew.
  public func watch(
    _ range: ClientRange, from start: Int64 = 0, through last: Int64 = .max,
    secrets: ClientSecrets = .opened,
    created: @escaping @Sendable () -> Void = {},
    _ body: @escaping @Sendable (ClientBatch) async throws -> Bool
  ) async throws {
    try await watch(
      range, at: WatchCursor(start), through: last, secrets: secrets, wantsPrevious: true,
      created: created, body)
  }

  /// Watches for the next changes, with secrets hidden and without previous values. A member would have to look
  /// each of those up if the watch resumes there.
  package func watchKeys(
    _ range: ClientRange, created: @escaping @Sendable () -> Void,
    _ body: @escaping @Sendable (ClientBatch) async throws -> Bool
  ) async throws {
    try await watch(
      range, at: WatchCursor(0), through: .max, secrets: .hidden, wantsPrevious: false,
      created: created, body)
  }

  private func watch(
    _ range: ClientRange, at cursor: WatchCursor, through last: Int64, secrets: ClientSecrets,
    wantsPrevious: Bool, created: @escaping @Sendable () -> Void,
    _ body: @escaping @Sendable (ClientBatch) async throws -> Bool
  ) async throws {
    let wasOpened: Atomic<Bool> = Atomic(false)
    var backoff: Backoff = FailoverLimits.watchBackoff
    // Any member can deliver past changes.
    let policy: RequestPolicy = last == .max ? RequestPolicy(repetition: .always) : .localRead
    while !Task.isCancelled {
      do {
        let continues: Bool = try await send(policy: policy) { connection in
          let call: WatchCall = WatchCall(
            range: range, connection: connection, cursor: cursor, last: last, secrets: secrets,
            wantsPrevious: wantsPrevious)
          do {
            return try await call.run(
              created: {
                wasOpened.store(true, ordering: .relaxed)
                created()
              }, body)
          } catch let error as CallerError {
            // `send` removes one wrapper. The other keeps a `ClientError` of `body` from being retried.
            throw CallerError(cause: error)
          }
        }
        if !continues { return }
      } catch let error as CallerError {
        throw error.cause
      } catch let failure as ClientError {
        let hasWorked: Bool = wasOpened.exchange(false, ordering: .relaxed)
        // A token may expire while a watch is open. If a new one is refused too, the credentials are bad.
        let isRenewable: Bool = hasWorked && login.discardToken(after: failure)
        if failure.kind == .refused, !isRenewable {
          throw failure.naming(user: login.user, verb: "watch", ranges: [range])
        }
        // If TLS has never worked, a certificate or the CA is wrong, and retrying would hide that.
        if hasWorked { pool.hasServed = true }
        if failure.cause == .tlsFailed, !pool.hasServed { throw failure }
        if hasWorked { backoff.reset() }
        try await backoff.wait()
      }
    }
  }

  /// Watches on one stream, with secrets hidden and without previous values, until `body` or that of the other
  /// ranges returns false.
  ///
  /// - Throws: `ClientError` if the stream ends before.
  func watchOnce(
    _ range: ClientRange,
    and others: (ranges: [ClientRange], body: @Sendable (ClientBatch) -> Bool),
    at cursor: WatchCursor, created: @escaping @Sendable () -> Void,
    _ body: @escaping @Sendable (ClientBatch) async throws -> Bool
  ) async throws {
    try await send(policy: RequestPolicy(repetition: .never)) { connection in
      let call = WatchCall(
        range: range, connection: connection, cursor: cursor, last: .max, secrets: .hidden,
        wantsPrevious: false, others: others)
      let attempt: RequestProgress? = RequestProgress.current
      let established: @Sendable () -> Void = {
        attempt?.noteEstablished()
        created()
      }
      if try await call.run(created: established, body) {
        throw ClientError(.unreachable, "\(connection.endpoint) closed the watch")
      }
    }
  }
}

extension ConfigClient {
  /// Calls `body` with every change of the range between two revisions, read from the store's
  /// history.
  ///
  /// The call ends with the change at `last`, or once the store confirms that no change up to `last`
  /// is missing.
  public func history(
    of range: ClientRange, from first: Int64 = 2, through last: Int64,
    secrets: ClientSecrets = .opened,
    _ body: @escaping @Sendable (ClientBatch) -> Void
  ) async throws {
    guard first <= last else { return }
    try await watch(range, from: first, through: last, secrets: secrets) { batch in
      if batch.revision <= last { body(batch) }
      return batch.revision < last
    }
  }
}
