// The rights that each request needs. They are stricter than in etcd 3.5.1 where that had security
// holes: nested transactions, and previous values and leases in them (CVE-2026-44283 and an earlier
// one); alarms, leases and compaction without a token; the keys of a lease (CVE-2023-32082).
// Alarms do not change any rights.

extension Command {
  /// Checks that the caller of the command may run it.
  ///
  /// - Throws: `AuthError.callerUnknown`, `.tokenInvalid` or `.permissionDenied`.
  func check(_ state: AuthState, leases: LeaseBook) throws {
    guard state.isEnabled, caller != .cluster else { return }
    var check = AuthorizationCheck(rights: try state.replicatedRights(of: caller), leases: leases)
    switch action {
    case .put(let put): try check.check(put)
    case .delete(let delete): try check.check(delete)
    case .transaction(let transaction): try check.check(transaction)
    case .lease(.grant): break
    case .lease(.revoke(let id)): try check.checkWrite(keysOf: id)
    case .lease(.expire), .lease(.checkpoint), .memberAttributes, .memberChange, .compact, .alarm,
      .auth, .publish, .integrity, .keyring:
      try check.rights.checkRoot()
    }
  }
}

extension Rights {
  /// Checks the keys that an operation names. The keys of its leases are checked when it is applied.
  package func check(_ operation: Operation) throws {
    var check = AuthorizationCheck(rights: self, leases: nil)
    try check.check(operation)
  }
}

/// A check of a request against the rights of its caller.
///
/// - Complexity: O(log *n*) for each operation, with *n* ranges in the rights. Each lease is
///   checked once, which takes O(*r* log *k*) for *r* ranges and the *k* keys of the lease.
struct AuthorizationCheck {
  let rights: Rights
  /// The leases; nil for a request that only reads.
  let leases: LeaseBook?
  private var checkedLeases: Set<Int64> = []

  init(rights: Rights, leases: LeaseBook?) {
    self.rights = rights
    self.leases = leases
  }

  /// Checks both branches, whichever will run. Otherwise a refusal would tell the caller which
  /// branch was chosen.
  mutating func check(_ transaction: Transaction) throws {
    for compare in transaction.compares { try rights.checkRead(compare.range) }
    for operation in transaction.success { try check(operation) }
    for operation in transaction.failure { try check(operation) }
  }

  mutating func check(_ operation: Operation) throws {
    switch operation {
    case .range(let query): try rights.checkRead(query.range)
    case .put(let put): try check(put)
    case .delete(let delete): try check(delete)
    case .transaction(let nested): try check(nested)
    }
  }

  mutating func check(_ put: PutRequest) throws {
    try rights.checkWrite(.single(put.key))
    if put.returnsPrevious { try rights.checkRead(.single(put.key)) }
    // A client that attaches a key to a lease gains influence on how long the lease's other keys
    // live, so it must be allowed to write them.
    if case .set(let id) = put.lease, id != 0 { try checkWrite(keysOf: id) }
  }

  func check(_ delete: DeleteRequest) throws {
    try rights.checkWrite(delete.range)
    if delete.returnsPrevious { try rights.checkRead(delete.range) }
  }

  mutating func checkWrite(keysOf lease: Int64) throws {
    guard case .some(let grants) = rights, let leases, checkedLeases.insert(lease).inserted else {
      return
    }
    for gap in grants.writable.gaps where leases.hasKey(of: lease, from: gap.start, to: gap.end) {
      throw StoreError.auth(.permissionDenied)
    }
  }
}
