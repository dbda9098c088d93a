/// A version of a key in a replica, or its deletion.
package struct ReplicaItem: Hashable, Sendable {
  package enum Secret: Hashable, Sendable {
    case known([UInt8])
    /// The relay does not have the value.
    case withheld
  }

  /// The value that stands for a secret.
  package static let hidden: [UInt8] = Array("(sealed)".utf8)

  /// The key, with `hidden` in place of a secret. A deletion has the version 0.
  package private(set) var item: KeyValue
  /// Nil unless the cluster encrypts the value.
  package let secret: Secret?

  package init(_ item: KeyValue, secret: Secret? = nil) {
    self.item = item
    self.secret = secret
    if secret != nil { self.item.value = ReplicaItem.hidden }
  }

  package init(deleting key: Key, at revision: Revision) {
    self.init(
      KeyValue(
        key: key, value: [], createRevision: Revision(0), modRevision: revision, version: 0,
        lease: 0))
  }

  package var isDeletion: Bool { item.version == 0 }

  /// The value in plaintext; nil if it is withheld.
  package var value: [UInt8]? {
    switch secret {
    case nil: item.value
    case .known(let value): value
    case .withheld: nil
    }
  }

  /// The approximate size in memory.
  package var byteCount: Int { item.key.bytes.count + (value?.count ?? 0) + 64 }
}

/// All changes of one revision to the ranges of a replica.
package struct ReplicaBatch: Hashable, Sendable {
  package var revision: Revision
  package var changes: [ReplicaItem]

  package init(revision: Revision, changes: [ReplicaItem]) {
    self.revision = revision
    self.changes = changes
  }
}
