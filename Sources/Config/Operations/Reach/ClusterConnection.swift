import Checkout
package import Reconciler
package import RecordModel
package import Records

/// The way to reach one cluster.
package protocol ClusterConnection: Sendable {
  /// The name of its context; nil if it was given by its endpoints.
  var context: String? { get }
  /// Its endpoints, for messages.
  var address: String { get }
  /// False if the user has set no context and no endpoints, so that there may be no cluster at all.
  var isConfigured: Bool { get }

  /// Runs `body` with an open connection, and gives up soon if the cluster has no leader.
  func read<Result: Sendable>(
    _ body: @escaping @Sendable (ClusterSession) async throws -> Result
  ) async throws -> Result

  /// Runs `body` with an open connection that outlasts elections. The default is `read`.
  func follow<Result: Sendable>(
    _ body: @escaping @Sendable (ClusterSession) async throws -> Result
  ) async throws -> Result
}

extension ClusterConnection {
  package var isConfigured: Bool { true }

  package func follow<Result: Sendable>(
    _ body: @escaping @Sendable (ClusterSession) async throws -> Result
  ) async throws -> Result {
    try await read(body)
  }
}

/// An open connection. The defaults are those of a caller that can only read records.
package struct ClusterSession: ClusterConnection {
  private static let limitation = OperationError(.unknown, "this connection can only read records")

  package var context: String?
  package var address: String = "the store"
  package let records: RecordReader
  package var store: (any ConfigTarget)?
  /// Returns the items under a prefix as of a revision; 0 is the latest.
  package var items: (@Sendable ([UInt8], Int64) async throws -> [StoredItem])?
  /// Returns the items of a range, with a placeholder for each encrypted value.
  package var visibleItems: @Sendable (KeySpan) async throws -> [(key: [UInt8], value: [UInt8])] = {
    _ in throw ClusterSession.limitation
  }
  package var latestRevision: @Sendable () async throws -> Int64 = {
    throw ClusterSession.limitation
  }
  package var origin: @Sendable () async throws -> StoreOrigin = { StoreOrigin() }
  /// Returns the reports of the instances that the user may see, as of a revision; 0 is the latest.
  package var instances:
    @Sendable (_ revision: Int64, StoreOrigin) async throws -> InstanceReports = { _, _ in
      InstanceReports(consumers: [], rosters: []) { _ in false }
    }
  /// Asks a source's reconciler to poll now. Returns nil if it doesn't respond, or if the user may not ask.
  package var sync: @Sendable (_ source: String) async -> SyncRecord.Result? = { _ in nil }
  /// See `SourceStatus.lastPoll`.
  package var secondsSinceRenewal: @Sendable (_ lease: Int64) async throws -> Int64? = { _ in nil }
  /// Returns true if a failed request may succeed when it is retried.
  package var isTransient: @Sendable (any Error) -> Bool = { _ in false }

  /// Returns true if a request has failed for lack of a permission.
  package var isDenial: @Sendable (any Error) -> Bool = { _ in false }

  package init(records: RecordReader) { self.records = records }

  package func read<Result: Sendable>(
    _ body: @escaping @Sendable (ClusterSession) async throws -> Result
  ) async throws -> Result {
    try await body(self)
  }

  func source(_ status: SourceStatus) -> StoredSource {
    StoredSource(status: status, records: records, store: store)
  }
}
