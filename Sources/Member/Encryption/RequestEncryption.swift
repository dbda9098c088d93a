package import Store

/// The conversion of a client's request into one without the plaintext of an encrypted key.
///
/// It depends on the keys as they are now. The store refuses the result if they change before it is applied.
package final class RequestEncryption {
  /// An error of `encrypt` without a keyring: the request has plaintext for the given key.
  package struct NeedsKeyring: Error {
    package var key: Key
  }

  private let keyring: Keyring?
  private let isWanted: (Key) -> Bool
  private let read: (RangeQuery) throws -> [KeyValue]
  /// The ranges that have no encrypted value.
  private var plainRanges: Set<RangeQuery> = []
  /// The bytes that the request may still make this member read, in both of its branches together.
  private var bytesLeft = TransactionLimits.readBytes

  /// - Parameters:
  ///   - isWanted: returns true for a key that is to be encrypted even if it is not yet.
  ///   - read: returns items as they are stored.
  package init(
    _ keyring: Keyring?, isWanted: @escaping (Key) -> Bool,
    read: @escaping (RangeQuery) throws -> [KeyValue]
  ) {
    (self.keyring, self.isWanted, self.read) = (keyring, isWanted, read)
  }

  /// - Throws: `NeedsKeyring`; `EncryptionError` for a compare or an order that needs plaintext; errors of `read`.
  package func encrypt(_ operation: Store.Operation) throws -> Store.Operation {
    switch operation {
    case .put(let put): return .put(try encrypt(put))
    case .transaction(let transaction):
      return .transaction(
        Transaction(
          compares: try transaction.compares.map(encrypt),
          success: try transaction.success.map(encrypt),
          failure: try transaction.failure.map(encrypt)))
    case .range(let query) where query.sort?.target == .value:
      try refuse("sort by VALUE", ifEncryptedIn: RangeQuery(query.range, at: query.revision))
      return operation
    case .range, .delete: return operation
    }
  }

  private func encrypt(_ put: PutRequest) throws -> PutRequest {
    let current = try read(RangeQuery(.single(put.key))).first
    guard try current?.isEncrypted == true || isWanted(put.key) || replacesEncrypted(put.key) else {
      return put
    }
    guard let keyring else { throw NeedsKeyring(key: put.key) }
    let value: [UInt8]
    switch (put.value, current) {
    case (.set(let given), _): value = given
    case (.keep, let current?):
      try charge([current])

      value = current.isEncrypted ? try keyring.decrypt(current) : current.value
    case (.keep, nil): return put
    }
    var encrypted = put
    encrypted.value = .set(try keyring.encrypt(value, for: put.key, KeyIncarnation(after: current)))
    return encrypted
  }

  /// Returns true for the candidate value of an encrypted key, which that key would encrypt at promotion.
  private func replacesEncrypted(_ key: Key) throws -> Bool {
    guard let live: Key = key.liveKey else { return false }
    return try read(RangeQuery(.single(live))).first?.isEncrypted == true
  }

  private func encrypt(_ compare: Compare) throws -> Compare {
    guard case .value(let value) = compare.target else { return compare }
    guard case .single(let key) = compare.range else {
      try refuse("compare VALUE of a range", ifEncryptedIn: RangeQuery(compare.range))
      return compare
    }
    let current = try read(RangeQuery(compare.range)).first
    guard current?.isEncrypted ?? isWanted(key) else { return compare }
    guard compare.relation == .equal || compare.relation == .notEqual else {
      throw RequestEncryption.refusal(
        of: "compare VALUE by \(compare.relation == .less ? "LESS" : "GREATER")", key)
    }
    guard let keyring else { throw NeedsKeyring(key: key) }
    try charge(current.map { [$0] } ?? [])
    return Compare(
      compare.range, .digest(try keyring.digest(of: value, at: key, like: current)),
      is: compare.relation)
  }

  private func refuse(_ what: String, ifEncryptedIn query: RangeQuery) throws {
    guard plainRanges.insert(query).inserted else { return }
    let items: [KeyValue]
    do {
      items = try read(query)
    } catch is StoreError {
      // The revision can't be read. The store says so itself if it takes this branch.
      return
    }
    try charge(items)
    if let item = items.first(where: \.isEncrypted) {
      throw RequestEncryption.refusal(of: what, item.key)
    }
  }

  private func charge(_ items: [KeyValue]) throws(StoreError) {
    bytesLeft -= items.reduce(0) { $0 + $1.key.bytes.count + $1.value.count + 80 }
    guard bytesLeft >= 0 else { throw .readsTooMuch(limit: TransactionLimits.readBytes) }
  }

  private static func refusal(of what: String, _ key: Key) -> EncryptionError {
    .refused(
      """
      can't \(what): '\(key)' is encrypted, so its value only supports EQUAL and NOT_EQUAL \
      comparisons on that single key
      """
    )
  }
}

extension Store.Operation {
  /// True if a put has a value that looks encrypted. A client must not write one: it could bring back a
  /// former value from a backup.
  package var putsCiphertext: Bool {
    switch self {
    case .put(let put):
      if case .set(let value) = put.value { EncryptedValue.isMarked(value) } else { false }
    case .transaction(let nested):
      nested.success.contains(where: \.putsCiphertext)
        || nested.failure.contains(where: \.putsCiphertext)
    case .range, .delete: false
    }
  }
}
