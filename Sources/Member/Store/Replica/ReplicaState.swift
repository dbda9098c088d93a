/// The keys of a replica at one revision. Any thread may read them.
///
/// Secrets are hidden in every result. Only `secret(of:)` and `items(in:)` return their values.
package struct ReplicaState: Sendable {
  package internal(set) var revision: Revision
  /// The approximate size of the keys and values.
  package let byteCount: Int
  let keys: KeySnapshot
  /// The secret keys. Each value is empty if it is withheld, and otherwise a byte followed by the plaintext.
  let secrets: KeySnapshot

  package var count: Int { keys.count }

  package func count(in range: KeyRange) -> Int { keys.count(in: range) }

  package func hasSecrets(in range: KeyRange) -> Bool { secrets.count(in: range) > 0 }

  /// Returns the keys that a query asks for. The query's revision is ignored.
  package func range(_ query: RangeQuery) -> RangeResult {
    guard let result: RangeResult = keys.range(query) else {
      preconditionFailure("a replica has all values in memory")
    }
    return result
  }

  /// Returns the answer to a query. The query's revision is ignored.
  ///
  /// - Returns: nil if the answer would exceed `maximumBytes`, or would have to be sorted or filtered first.
  package func smallAnswer(_ query: RangeQuery, maximumBytes: Int) -> RangeAnswer? {
    KeySelection(query, in: keys, maximumBytes: maximumBytes).map { RangeAnswer($0, at: position) }
  }

  package func answer(_ query: RangeQuery) -> RangeAnswer {
    smallAnswer(query, maximumBytes: .max) ?? RangeAnswer(range(query), at: position)
  }

  /// Runs a read-only transaction; nil if it fails or reads another revision.
  package func evaluate(_ transaction: Transaction) -> TransactionResult? {
    var run: Writing = Writing(reading: nil, before: position, keys: keys)
    guard case .transaction(let result) = try? run.run(.transaction(transaction)) else {
      return nil
    }
    return result
  }

  package func item(_ key: Key) -> ReplicaItem? {
    guard case .item(let item) = keys.item(key) else { return nil }
    return ReplicaItem(item, secret: secret(of: item))
  }

  package func items(in range: KeyRange) -> [ReplicaItem] {
    self.range(RangeQuery(range)).items.map { ReplicaItem($0, secret: secret(of: $0)) }
  }

  /// Returns the secret behind an item; nil if this state has no secret with its key and revision.
  package func secret(of item: KeyValue) -> ReplicaItem.Secret? {
    guard secrets.count > 0, case .item(let stored) = secrets.item(item.key),
      stored.modRevision == item.modRevision
    else { return nil }
    return stored.value.isEmpty ? .withheld : .known(Array(stored.value.dropFirst()))
  }

  /// The keys of the secrets whose values are withheld, ascending.
  package var withheldKeys: [Key] {
    let all: [KeyValue] = secrets.range(RangeQuery(.from(Key([0]))))?.items ?? []
    return all.filter(\.value.isEmpty).map(\.key)
  }

  /// Returns true if these are the same keys, in order. A withheld secret equals any secret.
  package func matches(_ others: [ReplicaItem]) -> Bool {
    items(in: .from(Key([0]))).elementsEqual(others) { own, other in
      guard own.item == other.item, (own.secret == nil) == (other.secret == nil) else {
        return false
      }
      return own.secret == other.secret || own.secret == .withheld || other.secret == .withheld
    }
  }

  private var position: StorePosition {
    var position: StorePosition = .empty(cluster: 0)
    position.revision = revision
    return position
  }
}
