import Checkout
import Compiler
import GitSource
import Operations
import RecordModel
import Records
import Testing

@testable import Reconciler

/// A store in memory, with the reconcilers of its sources.
struct SimulatedCluster: ClusterConnection {
  let context: String?
  let store = VersionedStore()
  /// The environments that have a source here. That of `whole` has no filter.
  let sources: [String]
  /// The path that the reconcilers poll.
  let repository: String
  var isCurrent: Bool = true
  var isReachable: Bool = true

  var address: String { "memory" }
  var records: RecordReader { RecordReader(store) }

  func read<Result: Sendable>(
    _ body: @escaping @Sendable (ClusterSession) async throws -> Result
  ) async throws -> Result {
    guard isReachable else { throw OperationError(.unknown, "connection refused") }
    var session = ClusterSession(records: records)
    session.context = context
    session.store = store
    session.items = { store.items(under: $0, at: $1) }
    session.visibleItems = { span in
      store.items(under: []).filter { span.contains($0.key) }.map { ($0.key, $0.value) }
    }
    session.origin = { await store.origin() }
    session.instances = { _, _ in InstanceReports(consumers: [], rosters: []) { _ in true } }
    session.sync = { source in
      #expect(isCurrent, "another cluster must not be written to")
      await #expect(throws: Never.self) { _ = try await reconcile(source) }
      return SyncRecord.Result(request: 1, finishedAt: "", outcome: .synced)
    }
    return try await body(session)
  }

  /// Another cluster is never asked for a sync, so its reconcilers poll as soon as a wait begins.
  func follow<Result: Sendable>(
    _ body: @escaping @Sendable (ClusterSession) async throws -> Result
  ) async throws -> Result {
    if !isCurrent, isReachable { try await poll() }
    return try await read(body)
  }

  func poll() async throws {
    for source in sources { try await reconcile(source) }
  }

  /// Writes the records of running reconcilers.
  func register(followsCheckout: Bool) throws {
    var registration = RegistrationRecord(instance: "host", repository: repository, branch: "main")
    registration.checkout = followsCheckout ? "HEAD" : nil
    let presence = PresenceRecord(instance: "host", isActive: true)
    for name in sources {
      let puts: [(key: [UInt8], value: [UInt8])] = try [
        (Array(ReservedKeys.registration(of: name).utf8), ReservedKeys.encode(registration)),
        (Array(ReservedKeys.presence(of: name, lease: 1).utf8), ReservedKeys.encode(presence)),
      ]
      try #require(store.commit(StoreTransaction(fences: [], puts: puts, deletes: [])) != .fenced)
    }
  }

  func source(_ name: String) async throws -> StoredSource {
    try await StoredSource(
      status: #require(records.status(of: name)), records: records, store: store)
  }

  @discardableResult
  func reconcile(_ source: String) async throws -> ReconcileReport {
    var options = ReconcileOptions(name: source)
    options.scope = source == "whole" ? .whole : SourceScope(only: try KeyFilter(["/\(source)/"]))
    options.isRepeated = true
    var secrets = SecretAccess { all, _ in
      all.map { _ in .success(OpenedSecret(Plaintext("opened".utf8))) }
    }
    secrets.repository = Settings().name
    return try await SourceReconciler(
      source: GitConfigSource(GitRepository(repository), branch: "main"), target: store,
      clock: .system, secrets: secrets
    ).run(options)
  }
}
