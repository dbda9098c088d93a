package import KeyServices
package import Store

/// The content of a member's `--encryption-config`.
package struct EncryptionSettings: Sendable {
  /// The program's own records, which hold no secrets and must be readable without a master key.
  private static let records = Array("/.configsync/".utf8)

  /// The keys that wrap the data key. Any one of them opens it.
  package var masterKeys: [MasterKey] = []
  /// The beginnings of the keys that are encrypted whoever writes them.
  package var prefixes: [String] = []
  /// The time between two checks of the master key.
  package var checkInterval = Duration.seconds(60)
  /// The time for which a member keeps its data keys while the master key is unavailable.
  package var grace = Duration.seconds(3600)

  package init() {}

  /// Returns true if a key is under an encrypted prefix, or holds the candidate value of such a key.
  package func covers(_ key: Key) -> Bool {
    guard key.isCandidate else { return isUnderPrefix(key) }
    return key.liveKey.map { isUnderPrefix($0) || isUnderPrefix(key) } ?? false
  }

  private func isUnderPrefix(_ key: Key) -> Bool {
    prefixes.contains { key.bytes.starts(with: $0.utf8) }
      && !key.bytes.starts(with: EncryptionSettings.records)
  }
}
