public import ConfigSyncClient
public import Configuration
public import ServiceLifecycle
import Synchronization

/// A provider for swift-configuration with the keys of a prefix, which it follows while ``run()`` runs.
///
/// The key `pool.size` is `pool/size` below the prefix. A snapshot has all keys of one revision. Values that the store
/// encrypts are marked as secret.
public struct StoreProvider: ConfigProvider, Service {
  private let live: LiveConfiguration<KeysSnapshot>

  /// Loads the keys from the cluster or, if that fails, from the cache.
  ///
  /// - Parameters:
  ///   - settings: the prefix and the way to the cluster.
  ///   - validate: reads a revision before the service does, and throws to reject it.
  ///   - alert: is called for each trouble, and must return soon.
  /// - Throws: `ConfigUnavailable` if neither has keys that are accepted.
  public init(
    _ settings: ConsumerSettings,
    validate: @escaping @Sendable (ConfigReader) async throws -> Void = { _ in },
    alert: @escaping @Sendable (ConfigAlert) -> Void = { _ in }
  ) async throws {
    let make = { @Sendable (keys: ConfigKeys) in
      let snapshot = try KeysSnapshot(keys)
      try await validate(ConfigReader(provider: snapshot))
      return snapshot
    }
    live = try await LiveConfiguration(settings, making: make, alert: alert)
  }

  public var providerName: String { live.value.providerName }

  /// Follows the cluster until the task is cancelled or its service group shuts down.
  @concurrent public func run() async throws { try await live.run() }

  /// Returns the state of the keys in use.
  public func status() async -> ConfigStatus { await live.status() }

  /// Stops following, and reports how the process ends.
  ///
  /// - Parameter failed: true if the service exits because of an error. That counts against the keys in use.
  public func close(failed: Bool = false) async { await live.close(failed: failed) }

  public func snapshot() -> any ConfigSnapshot { live.value }

  public func value(forKey key: AbsoluteConfigKey, type: ConfigType) throws -> LookupResult {
    try live.value.value(forKey: key, type: type)
  }

  /// Returns the value in use. A read of the store would pass by the validation.
  public func fetchValue(forKey key: AbsoluteConfigKey, type: ConfigType) async throws
    -> LookupResult
  {
    try value(forKey: key, type: type)
  }

  /// Delivers the value, and then each change of it.
  public func watchValue<Return: ~Copyable>(
    forKey key: AbsoluteConfigKey, type: ConfigType,
    updatesHandler: (ConfigUpdatesAsyncSequence<Result<LookupResult, any Error>, Never>)
      async throws -> Return
  ) async throws -> Return {
    let last = Mutex<LookupResult?>(nil)
    let changes = live.snapshots.compactMap { snapshot -> Result<LookupResult, any Error>? in
      let result = Result { try snapshot.value.value(forKey: key, type: type) }
      // An error is delivered each time.
      let found = try? result.get()
      let before = last.withLock { exchange(&$0, with: found) }
      return found == nil || found != before ? result : nil
    }
    return try await updatesHandler(ConfigUpdatesAsyncSequence(changes))
  }

  public func watchSnapshot<Return: ~Copyable>(
    updatesHandler: (ConfigUpdatesAsyncSequence<any ConfigSnapshot, Never>) async throws -> Return
  ) async throws -> Return {
    try await updatesHandler(
      ConfigUpdatesAsyncSequence(live.snapshots.map { $0.value as any ConfigSnapshot }))
  }
}
