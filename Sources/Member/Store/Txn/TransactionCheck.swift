/// The limits of a transaction. They must be the same on every member, because they are also
/// checked when a transaction is applied.
package enum TransactionLimits {
  /// The maximum number of compares, and of operations in a branch. A nested transaction may only
  /// have as many as the levels around it have left over.
  package static let operations = 100_000
  /// The maximum number of bytes that a transaction may read in its compares and ranges. Each key
  /// that a range covers counts, even if it is not returned. Without this limit, a single committed
  /// transaction could keep every member busy for any time.
  package static let readBytes = 256 << 20
  /// The maximum depth of transactions inside transactions.
  package static let depth = 32
}

extension Transaction {
  /// Checks everything that can be checked without the store: empty keys, sizes, and that no branch
  /// puts a key twice or both puts and deletes it.
  ///
  /// The rules are exactly those of etcd, which are more lenient with nested transactions. These
  /// pairs are not checked against each other: the two branches of a nested transaction; a put in a
  /// nested transaction and a deletion in a later one beside it; a deletion without an end and
  /// anything else. If a key is both put and deleted at one revision, the last operation decides
  /// its state, and both are events.
  ///
  /// - Complexity: O(*n* log² *n*) in the operations.
  package func validate() throws(StoreError) {
    try checkForm(depth: 0, operations: TransactionLimits.operations)
    for branch in [success, failure] where !Transaction.putsAscendingKeys(branch) {
      _ = try Transaction.footprint(of: branch)
    }
  }

  /// Returns true if a branch has puts alone, in the order of their keys, as most large ones do. Then no
  /// key is there twice.
  private static func putsAscendingKeys(_ branch: [Operation]) -> Bool {
    var last: Key?
    for operation in branch {
      guard case .put(let put) = operation, last.map({ $0 < put.key }) ?? true else { return false }
      last = put.key
    }
    return true
  }

  /// Returns true if the transaction has at most `operations` compares, and operations in each
  /// branch. A nested transaction may only have as many as the levels around it have left over.
  package func fits(_ operations: Int) -> Bool {
    let most = max(compares.count, success.count, failure.count)
    guard most <= operations else { return false }
    return allSatisfy { operation in
      if case .transaction(let nested) = operation { nested.fits(operations - most) } else { true }
    }
  }

  /// Returns true if both branches have only operations that satisfy `predicate`.
  func allSatisfy(_ predicate: (Operation) -> Bool) -> Bool {
    success.allSatisfy(predicate) && failure.allSatisfy(predicate)
  }

  /// True if the transaction can only be refused before its first write. Otherwise it may fail
  /// after a write: if a range reads too much, if a deletion covers more keys than one revision can
  /// hold, or if a put keeps the value or lease of a key that the transaction has deleted.
  var isRefusedBeforeItWrites: Bool {
    allSatisfy { operation in
      switch operation {
      case .range: false
      case .put(let put): !put.needsKey
      case .delete(let delete): if case .single = delete.range { true } else { false }
      case .transaction(let nested): nested.isRefusedBeforeItWrites
      }
    }
  }

  fileprivate func checkForm(depth: Int, operations limit: Int) throws(StoreError) {
    guard depth < TransactionLimits.depth else {
      throw .transactionTooDeep(limit: TransactionLimits.depth)
    }
    let most = max(compares.count, success.count, failure.count)
    guard most <= limit else { throw .tooManyOperations(limit: TransactionLimits.operations) }
    for compare in compares where compare.range.start.bytes.isEmpty { throw .emptyKey }
    for operation in success { try operation.checkForm(depth: depth, operations: limit - most) }
    for operation in failure { try operation.checkForm(depth: depth, operations: limit - most) }
  }

  /// The keys that a branch writes, including those of nested transactions.
  private struct Footprint {
    var puts: Set<Key> = []
    var deletes = KeyRangeSet()

    mutating func put(_ key: Key) throws(StoreError) {
      guard !puts.contains(key), !deletes.contains(key) else { throw .duplicateKey }
      puts.insert(key)
    }

    mutating func add(success: Footprint, failure: Footprint) throws(StoreError) {
      for key in success.puts { try put(key) }
      for key in failure.puts {
        // Both branches may put the same key, because only one of them runs.
        if success.puts.contains(key) { continue }
        try put(key)
      }
      deletes.formUnion(success.deletes)
      deletes.formUnion(failure.deletes)
    }
  }

  private static func footprint(of branch: [Operation]) throws(StoreError) -> Footprint {
    var footprint = Footprint()
    var deletes: [KeyRange] = []
    for case .delete(let delete) in branch {
      if case .from = delete.range { continue }
      deletes.append(delete.range)
    }
    footprint.deletes.insert(deletes)
    for case .transaction(let nested) in branch {
      try footprint.add(
        success: try Transaction.footprint(of: nested.success),
        failure: try Transaction.footprint(of: nested.failure))
    }
    for case .put(let put) in branch { try footprint.put(put.key) }
    return footprint
  }
}

extension Operation {
  fileprivate func checkForm(depth: Int, operations: Int) throws(StoreError) {
    switch self {
    case .range(let query): if query.range.start.bytes.isEmpty { throw .emptyKey }
    case .put(let put): if put.key.bytes.isEmpty { throw .emptyKey }
    case .delete(let delete): if delete.range.start.bytes.isEmpty { throw .emptyKey }
    case .transaction(let nested):
      try nested.checkForm(depth: depth + 1, operations: operations)
    }
  }
}
