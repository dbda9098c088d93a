import ConfigModel
package import StoreModel

// The library's public types don't depend on the reconciler's. The rest of the
// project uses StoreModel's types, and this is the only place that converts between the two.

extension StoreFailure {
  package init(_ error: ClientError) {
    let kind: Kind =
      switch error.kind {
      case .unreachable: .unavailable
      case .unknownOutcome: .unknownOutcome
      case .refused: .refused
      }
    self.init(kind: kind, cause: error.cause, description: error.description)
  }
}

extension ClientTransaction {
  package init(_ transaction: StoreTransaction) {
    self.init(
      fences: transaction.fences.map { ($0.key, $0.modRevision) },
      puts: transaction.puts + transaction.secrets.map { ($0, $1.exposed) },
      deletes: transaction.deletes)
    deletedRanges = transaction.deletedRanges
    leasedPuts = transaction.leasedPuts
  }
}

extension StoredItem {
  package init(_ item: ClientItem) {
    let secrecy: Secrecy =
      switch item.secrecy {
      case .plain: .plain
      case .encrypted: .encrypted(Plaintext(item.value))
      case .locked: .locked
      case .lost: .lost
      }
    self.init(
      key: item.key, value: item.value, createRevision: item.createRevision,
      modRevision: item.modRevision, lease: item.lease, secrecy)
  }
}

extension KeySpan {
  package init(_ permission: ClientPermission) {
    self.init(key: permission.key, rangeEnd: permission.end)
  }
}
