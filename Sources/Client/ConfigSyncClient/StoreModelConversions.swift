package import RecordModel
package import StoreModel

// The public `Client…` types are released API, so they stay declared in this module. The rest of the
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

extension AccessPolicy.Right {
  package init(_ kind: ClientPermission.Kind) {
    switch kind {
    case .read: self = .read
    case .write: self = .write
    case .readWrite: self = .readwrite
    }
  }
}

extension ClientPermission {
  fileprivate init(_ range: KeySpan, _ right: AccessPolicy.Right) {
    let kind: Kind =
      switch right {
      case .read: .read
      case .write: .write
      case .readwrite: .readWrite
      }
    self.init(kind, key: range.start, end: range.wireEnd)
  }
}

extension ClientAccessChange {
  package init(_ change: AccessChange) {
    switch change {
    case .addUser(let user): self = .addUser(user.description)
    case .giveRole(let role, let user): self = .giveRole(role, to: user.description)
    case .takeRole(let role, let user): self = .takeRole(role, from: user.description)
    case .addRole(let role): self = .addRole(role)
    case .deleteRole(let role): self = .deleteRole(role)
    case .grant(let range, let right, let role):
      self = .grant(ClientPermission(range, right), to: role)
    case .revoke(let range, let role): self = .revoke(ClientPermission(range, .read), from: role)
    }
  }
}

extension KeySpan {
  package init(_ permission: ClientPermission) {
    self.init(key: permission.key, rangeEnd: permission.end)
  }
}

extension CommitOutcome {
  /// Returns nil if the store does not support the transaction.
  package init?(_ publication: ClientPublication) {
    switch publication {
    case .applied(let revision): self = .applied(revision: revision)
    case .fenced: self = .fenced
    case .unsupported: return nil
    }
  }
}
