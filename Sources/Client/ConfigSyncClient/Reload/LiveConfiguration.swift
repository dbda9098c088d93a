import Foundation
import RecordModel
public import ServiceLifecycle

/// The place from which a configuration was read.
public enum ConfigOrigin: Hashable, Sendable { case cluster, cache }

/// The configuration of a service, which follows the keys of a prefix while ``run()`` runs.
///
/// Each revision is decoded and validated, and then replaces the value in one step. If it is rejected, the value stays.
public final class LiveConfiguration<Value: Sendable>: Service {
  /// A value, and the revision that all its parts are of.
  public struct Snapshot: Sendable {
    public let value: Value
    /// Revisions rise, unless the cluster is restored from a backup.
    public let revision: Int64
    public let origin: ConfigOrigin
  }

  let newest = Newest<Snapshot>()
  /// Nil for a ``FakeConfiguration``.
  private let consumer: Consumer?
  private let client: ConfigClient?

  /// Loads the configuration from the cluster or, if that fails, from the cache.
  ///
  /// - Parameters:
  ///   - settings: the prefix and the way to the cluster.
  ///   - client: a client to share, which must outlive ``run()``; nil to connect as the settings say.
  ///   - validate: throws to reject a value, best a ``ConfigRejection``.
  ///   - alert: is called for each trouble, and must return soon.
  /// - Throws: ``ConfigUnavailable`` if neither has a configuration that is accepted.
  public convenience init(
    _ settings: ConsumerSettings, client: ConfigClient? = nil,
    validate: @escaping @Sendable (Value) async throws -> Void = { _ in },
    alert: @escaping @Sendable (ConfigAlert) -> Void = { _ in }
  ) async throws where Value: Decodable {
    let decode = { @Sendable (keys: ConfigKeys) in
      let value: Value = try keys.decode()
      try await validate(value)
      return value
    }
    try await self.init(settings, making: decode, client: client, alert: alert)
  }

  /// Loads a configuration whose value a function makes from the keys.
  ///
  /// - Parameters:
  ///   - settings: the prefix and the way to the cluster.
  ///   - make: returns the value, or throws to reject the keys. Its calls do not overlap.
  ///   - client: a client to share, which must outlive ``run()``; nil to connect as the settings say.
  ///   - alert: is called for each trouble, and must return soon.
  /// - Throws: ``ConfigUnavailable`` if neither the cluster nor the cache has keys that are accepted.
  @_disfavoredOverload
  public init(
    _ settings: ConsumerSettings,
    making make: @escaping @Sendable (ConfigKeys) async throws -> Value,
    client: ConfigClient? = nil, alert: @escaping @Sendable (ConfigAlert) -> Void = { _ in }
  ) async throws {
    try ConsumerEnvironment.current.check(settings)
    self.client = client
    consumer = Consumer(settings, alert: alert) { [newest] keys, origin in
      newest.replace(Snapshot(value: try await make(keys), revision: keys.revision, origin: origin))
    }
    try await consumer?.start(client)
  }

  init(faking value: Value) {
    client = nil
    consumer = nil
    newest.replace(Snapshot(value: value, revision: 1, origin: .cluster))
  }

  /// The snapshot in use. Reading it takes no lock.
  public var current: Snapshot { newest.element }

  /// The value in use. Two reads may be of two revisions, so keep one in a constant for parts that belong together.
  public var value: Value { current.value }

  /// The snapshot in use, and each later one until ``run()`` ends. A slow reader gets only the newest.
  public var snapshots: AsyncStream<Snapshot> { newest.stream() }

  /// Returns the state of the value in use. The first call after a change asks the cluster for its commit.
  public func status() async -> ConfigStatus {
    await consumer?.status(at: current.revision, using: client)
      ?? ConfigStatus(
        revision: current.revision, commit: nil, lastContact: .now, lastRejection: nil,
        isCanary: false)
  }

  /// Stops following, and reports how the process ends. It may be called before, during or after ``run()``.
  ///
  /// - Parameter failed: true if the service exits because of an error. That counts against the keys in use.
  public func close(failed: Bool = false) async {
    await consumer?.close(client, as: failed ? .error : .clean)
    newest.finish()
  }

  /// Follows the cluster until the task is cancelled, its service group shuts down, or ``close(failed:)`` is called. No
  /// failure of the cluster ends it.
  ///
  /// - Precondition: it was not called before.
  @concurrent public func run() async throws {
    defer { newest.finish() }
    guard let consumer else {
      return await cancelWhenGracefulShutdown { for await _ in self.snapshots {} }
    }
    try await consumer.run(client)
  }
}
