// A member encrypts a request for the keys as it sees them, before it proposes the request. These checks
// run when the request is applied, and refuse it if the keys have changed in between. The member then
// encrypts it anew.

/// The wrapped keys with which a cluster encrypts values. The store replicates them without reading them.
public struct StoredKeyring: Hashable, Sendable {
  /// 1 for the first keyring, and one more for each later one.
  package var generation: Int64
  package var bytes: [UInt8]

  package init(generation: Int64, bytes: [UInt8]) {
    (self.generation, self.bytes) = (generation, bytes)
  }
}

extension KeyValue {
  /// Checks that a new version was encrypted for its place. A key stays encrypted until it is deleted.
  func checkEncryption(after previous: KeyValue?) throws(StoreError) {
    guard isEncrypted || previous?.isEncrypted == true else { return }
    guard EncryptedValue(value)?.incarnation == KeyIncarnation(of: self) else {
      throw .staleEncryption
    }
  }
}

extension Compare {
  /// Checks that the compare has the form in which an item's value is stored.
  func checkEncryption(of item: KeyValue) throws(StoreError) {
    switch target {
    case .value where item.isEncrypted: throw .staleEncryption
    case .digest(let digest) where EncryptedValue(item.value)?.digest.dataKey != digest.dataKey:
      throw .staleEncryption
    default: break
    }
  }
}
