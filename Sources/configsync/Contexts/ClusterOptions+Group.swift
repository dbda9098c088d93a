import Administration
import Checkout
import ConfigSyncClient
import Daemon
import GitSource
import Operations
import RecordModel
import Records
import StoreModel

extension ClusterOptions {
  /// The current cluster, and those of the other contexts in its group.
  var group: ClusterGroup { group(around: ConfiguredCluster(options: self)) }

  func group(around current: any ClusterConnection) -> ClusterGroup {
    let connection: ResolvedConnection = connection
    return ClusterGroup(
      current: current,
      others: connection.otherContexts.map { ConfiguredCluster(options: ofOtherCluster($0)) },
      isNarrowed: connection.isContextNamed)
  }

  /// Returns a session. Only that of the current cluster may request syncs.
  func session(of client: ConfigClient) -> ClusterSession {
    var session = ClusterSession(reading: client, context: connection.contextName)
    session.address = endpoints
    session.instances = { [operatorName] revision, origin in
      try await client.readableReports(user: operatorName, consistency: .linearizable, at: revision)
        .instances(in: origin)
    }
    guard !isOtherCluster else { return session }
    session.sync = { [self] source in
      try? await client.sync(source, by: operatorName, timeout: Self.syncTimeout)
    }
    return session
  }

  static let syncTimeout: TimeSpan = .init(.seconds(20))
}

/// The cluster that some options select.
private struct ConfiguredCluster: ClusterConnection {
  let options: ClusterOptions

  var address: String { options.endpoints }

  var isConfigured: Bool { context != nil || options.connection.settings.endpoints != nil }

  var context: String? {
    options.connection.contextName ?? (options.isOtherCluster ? options.flags.context : nil)
  }

  func read<Value: Sendable>(_ body: @escaping @Sendable (ClusterSession) async throws -> Value)
    async throws -> Value
  {
    try await options.withReadingClient { try await options.session(of: $0).running(body) }.get()
  }

  func follow<Value: Sendable>(_ body: @escaping @Sendable (ClusterSession) async throws -> Value)
    async throws -> Value
  {
    guard !options.isOtherCluster else { return try await read(body) }
    return try await options.withClient { try await options.session(of: $0).running(body) }.get()
  }
}

extension ClusterSession {
  /// Creates a session that writes nothing.
  fileprivate init(reading client: ConfigClient, context: String?) {
    self.init(records: client.records())
    self.context = context
    store = EtcdConfigTarget(client)
    items = { try await EtcdConfigTarget(client).items(under: $0, at: $1) }
    visibleItems = { span in
      var range = ClientFilteredRange(span)
      range.secrets = .hidden
      return try await range.read(by: client, consistency: .linearizable).items.map {
        ($0.key, $0.value)
      }
    }
    origin = { try await client.origin() }
    isDenial = { ($0 as? ClientError)?.cause == .permissionDenied }
    latestRevision = { try await client.range(.key(Array(ReservedKeys.sources.utf8))).revision }
    secondsSinceRenewal = { try await client.secondsSinceRenewal(ofLease: $0) }
    // A compaction can overtake the snapshot of one poll.
    isTransient = {
      ($0 as? ClientError).map { $0.kind != .refused || $0.cause == .compacted } ?? false
    }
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
