import EtcdProtos
import Foundation
import GRPCCore
import GRPCNIOTransportHTTP2
import GRPCProtobuf
public import Identity
import NIOCore
import Synchronization

/// Runs `body` with a client of the cluster, and closes its connections afterwards.
///
/// - Parameters:
///   - endpoints: `HOST:PORT`, `http://HOST:PORT` or `https://HOST:PORT`, tried in turn.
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
  let connections = try endpoints.map { try Connection($0, as: identity, login: login) }
  guard !connections.isEmpty else { throw ClientError(.unreachable, "no endpoint is given") }
  return try await withThrowingTaskGroup(of: Void.self) { group in
    for connection in connections {
      group.addTask {
        // An unreachable endpoint must not end the other connections. Requests to it report the
        // error.
        try? await connection.client.runConnections()
      }
    }
    if let identity {
      // New certificates and authorities count for the next connection.
      group.addTask {
        while (try? await Task.sleep(for: TLSIdentity.lookInterval)) != nil { _ = identity.look() }
      }
    }
    defer {
      for connection in connections { connection.client.beginGracefulShutdown() }
      // Without this, a connection whose other side never answers would keep the group waiting for
      // ever.
      group.cancelAll()
    }
    return try await body(ConfigClient(connections, login: login, timeout: timeout))
  }
}

/// A client of the etcd API for reads, writes and watches, with several endpoints.
///
/// A request goes to the endpoint that answered last and, if that can't be reached, to the next
/// one. After any other failure a write is not repeated, since it may have taken effect. If no
/// endpoint can be reached any more, a read is repeated for three seconds.
public final class ConfigClient: Sendable {
  /// Upper bound of a message. It lets large transactions and ranges pass; the cluster has limits
  /// of its own.
  static let messageBytes = 512 << 20

  let connections: [Connection]
  let login: Login
  let timeout: Duration
  private let current = Mutex(0)
  let hasAnswered = Mutex(false)
  /// Pauses between the attempts of a read when no endpoint can be reached: three seconds in all. A
  /// write has none, since its connection may have broken after the write took effect.
  static let pauses = [100, 200, 400, 800, 1600].map { Duration.milliseconds($0) }

  init(_ connections: [Connection], login: Login, timeout: Duration) {
    self.connections = connections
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

  private func range(
    _ range: ClientRange, at revision: Int64, limit: Int64, _ consistency: ClientConsistency,
    _ secrets: ClientSecrets, changedAt change: Int64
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
    let response: Etcdserverpb_RangeResponse = try await repeatable { connection in
      let client = Etcdserverpb_KV.Client(wrapping: connection.client)
      return try await client.range(message, metadata: secrets.metadata, options: options)
    }
    return ClientRangeResult(
      items: response.kvs.map(ClientItem.init), count: response.count,
      revision: response.header.revision, cluster: response.header.clusterID)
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
    let response: Etcdserverpb_PutResponse = try await once { connection in
      let client = Etcdserverpb_KV.Client(wrapping: connection.client)
      return try await client.put(message, options: options)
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
    let response: Etcdserverpb_DeleteRangeResponse = try await once { connection in
      let client = Etcdserverpb_KV.Client(wrapping: connection.client)
      return try await client.deleteRange(message, options: options)
    }
    return response.deleted
  }

  /// Carries out a transaction.
  ///
  /// - Returns: the revision; nil if a fence did not hold.
  public func commit(_ transaction: ClientTransaction) async throws -> Int64? {
    let request = Etcdserverpb_TxnRequest(transaction)
    let response: Etcdserverpb_TxnResponse = try await once { connection in
      let client = Etcdserverpb_KV.Client(wrapping: connection.client)
      return try await client.txn(request, options: options)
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
  ///   are compacted, or if an endpoint belongs to another cluster by now. A cluster that was
  ///   restored from a backup counts its revisions anew.
  public func watch(
    _ range: ClientRange, from start: Int64 = 0, through last: Int64 = .max,
    secrets: ClientSecrets = .opened,
    created: @escaping @Sendable () -> Void = {},
    _ body: @escaping @Sendable (ClientBatch) async throws -> Bool
  ) async throws {
    let cursor = WatchCursor(start)
    let isOpen = Atomic(false)
    var failures = 0
    while !Task.isCancelled {
      let connection = currentConnection
      let call = WatchCall(
        range: range, connection: connection, cursor: cursor, last: last, secrets: secrets)
      do {
        try await login.ensure(on: connection)
        let goesOn = try await call.run(
          created: {
            isOpen.store(true, ordering: .relaxed)
            created()
          }, body)
        if !goesOn { return }
      } catch let error as CallerError {
        throw error.cause
      } catch {
        let failure = ConfigClient.translate(error, connection)
        if failure.kind == .refused, !login.isStale(failure.description) { throw failure }
        moveOn(from: connection)
        failures = isOpen.exchange(false, ordering: .relaxed) ? 1 : failures + 1
        let pause = min(Duration.milliseconds(100 * failures), .seconds(2))
        try await Task.sleep(for: pause)
      }
    }
  }

  /// Watches on one stream, with secrets hidden and without previous values, until `body` returns false.
  ///
  /// - Throws: `ClientError` if the stream ends before.
  func watchOnce(
    _ range: ClientRange, at cursor: WatchCursor, created: @escaping @Sendable () -> Void,
    _ body: @escaping @Sendable (ClientBatch) -> Bool
  ) async throws {
    try await attempt(
      { connection in
        let call = WatchCall(
          range: range, connection: connection, cursor: cursor, last: .max, secrets: .hidden,
          wantsPrevious: false)
        if try await call.run(created: created, { body($0) }) {
          throw ClientError(.unreachable, "\(connection.endpoint) has ended the watch")
        }
      }, pausing: [], mayMoveOn: { _ in false })
  }

  // MARK: - Endpoints

  private var currentConnection: Connection { connections[current.withLock { $0 }] }

  private func moveOn(from connection: Connection) {
    current.withLock { index in
      if connections[index] === connection { index = (index + 1) % connections.count }
    }
  }

  /// Sends a request that may change the store. The next endpoint gets it only if no member can have
  /// got it before.
  func once<Response>(
    _ call: (Connection) async throws -> Response
  ) async throws -> Response {
    try await attempt(
      { connection in
        let progress = RequestProgress()
        do {
          return try await RequestProgress.$current.withValue(progress) {
            try await call(connection)
          }
        } catch let error as RPCError where error.isBrokenConnection && progress.mayHaveArrived {
          throw ClientError(
            .unknownOutcome,
            "the connection to \(connection.endpoint) broke before the answer: what was asked may have "
              + "taken effect")
        }
      }, pausing: [], mayMoveOn: { $0 == .unreachable })
  }

  /// Sends a request that may be repeated. The next endpoint gets it after any error except a
  /// refusal.
  func repeatable<Response>(
    _ call: (Connection) async throws -> Response
  ) async throws -> Response {
    do {
      return try await attempt(call, pausing: ConfigClient.pauses) { $0 != .refused }
    } catch var error as ClientError where error.description.hasSuffix(ClientError.doubt) {
      // A read has no effect.
      error.description.removeLast(ClientError.doubt.count)
      throw error
    }
  }

  /// Sends a request to one endpoint after the other, until one answers.
  ///
  /// - Parameters:
  ///   - pauses: the pauses before further rounds if no endpoint can be reached.
  ///   - mayMoveOn: returns true if the next endpoint may get the request after an error of a kind.
  func attempt<Response>(
    _ call: (Connection) async throws -> Response, pausing pauses: [Duration],
    mayMoveOn: (ClientError.Kind) -> Bool
  ) async throws -> Response {
    var last = ClientError(.unreachable, "no endpoint is given")
    var pauses = pauses[...]
    while true {
      for _ in connections.indices {
        let connection = currentConnection
        do {
          let response = try await Login.$current.withValue(login) {
            try await asLoggedIn(connection, call)
          }
          hasAnswered.withLock { $0 = true }
          return response
        } catch let error as CallerError {
          throw error.cause
        } catch {
          last = ConfigClient.translate(error, connection)
          moveOn(from: connection)
          guard mayMoveOn(last.kind) else { throw last }
        }
      }
      // A broken connection is soon made again. A cluster that has never answered is not waited
      // for.
      guard last.kind == .unreachable, hasAnswered.withLock({ $0 }), let pause = pauses.popFirst()
      else { throw last }
      try await Task.sleep(for: pause)
    }
  }

  /// Logs in if necessary and sends the request. If the cluster no longer knows the login, this
  /// logs in again and repeats the request, which had no effect before.
  private func asLoggedIn<Response>(
    _ connection: Connection, _ call: (Connection) async throws -> Response
  ) async throws -> Response {
    try await login.ensure(on: connection)
    do {
      return try await call(connection)
    } catch let error as RPCError where login.isStale(error.message) {
      try await login.ensure(on: connection)
      return try await call(connection)
    }
  }

  static func translate(_ error: any Error, _ connection: Connection) -> ClientError {
    switch error {
    case let error as ClientError: error
    case let error as RPCError where error.isBrokenConnection && connection.fault.last != nil:
      ClientError(.unreachable, "\(connection.endpoint): \(connection.fault.last ?? "")")
    case let error as RPCError: ClientError(error, endpoint: connection.endpoint)
    default: ClientError(.unknownOutcome, "\(connection.endpoint): \(error)")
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
