import ConfigSyncClient
import Configuration
import Foundation

/// The keys of one revision, as swift-configuration reads them.
struct KeysSnapshot: ConfigSnapshot, CustomReflectable {
  private let prefix: String
  private let root: TreeDecoder

  init(_ keys: ConfigKeys) throws { (prefix, root) = (keys.prefix, try TreeDecoder(keys)) }

  var providerName: String { "ConfigSyncProvider[\(prefix)]" }
  /// Printing a snapshot shows no value.
  var customMirror: Mirror { Mirror(self, children: ["prefix": prefix]) }

  func value(forKey key: AbsoluteConfigKey, type: ConfigType) throws -> LookupResult {
    let found = key.components.reduce(Optional(root)) { $0?.member($1) }
    return LookupResult(
      encodedKey: prefix + key.components.map(ValueTree.escaped).joined(separator: "/"),
      value: try found.map { ConfigValue(try $0.content(type), isSecret: $0.hasSecret) })
  }
}

/// A snapshot is a provider that never changes, for the validation.
extension KeysSnapshot: ConfigProvider {
  func snapshot() -> any ConfigSnapshot { self }

  func fetchValue(forKey key: AbsoluteConfigKey, type: ConfigType) async throws -> LookupResult {
    try value(forKey: key, type: type)
  }

  func watchValue<Return: ~Copyable>(
    forKey key: AbsoluteConfigKey, type: ConfigType,
    updatesHandler: (ConfigUpdatesAsyncSequence<Result<LookupResult, any Error>, Never>)
      async throws -> Return
  ) async throws -> Return {
    try await watchValueFromValue(forKey: key, type: type, updatesHandler: updatesHandler)
  }

  func watchSnapshot<Return: ~Copyable>(
    updatesHandler: (ConfigUpdatesAsyncSequence<any ConfigSnapshot, Never>) async throws -> Return
  ) async throws -> Return {
    try await watchSnapshotFromSnapshot(updatesHandler: updatesHandler)
  }
}

extension TreeDecoder {
  fileprivate func content(_ type: ConfigType) throws -> ConfigContent {
    switch type {
    case .string: .string(try decode(String.self))
    case .int: .int(try decode(Int.self))
    case .double: .double(try decode(Double.self))
    case .bool: .bool(try decode(Bool.self))
    case .bytes: .bytes(Array(try decode(Data.self)))
    case .stringArray: .stringArray(try decode([String].self))
    case .intArray: .intArray(try decode([Int].self))
    case .doubleArray: .doubleArray(try decode([Double].self))
    case .boolArray: .boolArray(try decode([Bool].self))
    case .byteChunkArray: .byteChunkArray(try decode([Data].self).map(Array.init))
    }
  }
}
