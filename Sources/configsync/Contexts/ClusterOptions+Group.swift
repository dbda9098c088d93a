import Checkout
import ConfigSyncClient
import Daemon
import GitSource
import Operations
import RecordModel
import Records

extension ClusterOptions {
  /// The current cluster, and those of the other contexts in its group.
  var group: ClusterGroup { group(around: CurrentCluster(options: self)) }

  func group(around current: any ClusterConnection) -> ClusterGroup {
    ClusterGroup(current: current)
  }

  /// Returns a session that may also request syncs.
  func session(of client: ConfigClient) -> ClusterSession {
    var session = ClusterSession(reading: client, context: connection.contextName)
    session.sync = { [self] source in
      try? await client.sync(source, by: operatorName, timeout: Self.syncTimeout)
    }
    return session
  }

  static let syncTimeout: TimeSpan = .init(.seconds(20))
}

/// The cluster that the flags, the environment variables and the context select.
private struct CurrentCluster: ClusterConnection {
  let options: ClusterOptions

  var context: String? { options.connection.contextName }

  func read<Value: Sendable>(_ body: @escaping @Sendable (ClusterSession) async throws -> Value)
    async throws -> Value
  {
    try await options.withReadingClient { try await options.session(of: $0).running(body) }.get()
  }

  func follow<Value: Sendable>(_ body: @escaping @Sendable (ClusterSession) async throws -> Value)
    async throws -> Value
  {
    try await options.withClient { try await options.session(of: $0).running(body) }.get()
  }
}

extension ClusterSession {
  /// Creates a session that writes nothing.
  fileprivate init(reading client: ConfigClient, context: String?) {
    self.init(records: client.records())
    self.context = context
    store = EtcdConfigTarget(client)
    items = { try await EtcdConfigTarget(client).items(under: $0, at: $1) }
    latestRevision = { try await client.range(.key(Array(ReservedKeys.sources.utf8))).revision }
    secondsSinceRenewal = { try await client.secondsSinceRenewal(ofLease: $0) }
    isTransient = { ($0 as? ClientError).map { $0.kind != .refused } ?? false }
  }

  /// Returns the errors that are not the cluster's as values, so that closing the client doesn't reword them.
  fileprivate func running<Value: Sendable>(_ body: (ClusterSession) async throws -> Value)
    async throws -> Result<Value, any Error>
  {
    do {
      return .success(try await body(self))
    } catch  where error is OperationError || error is GitError {
      return .failure(error)
    }
  }
}
