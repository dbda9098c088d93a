import RecordModel
public import Records

/// Shorthands for the reads and writes of records, whose keys are text.
extension ConfigTarget {
  func item(_ key: String) async throws -> StoredItem? { try await item(Array(key.utf8)) }

  func items(under prefix: String) async throws -> [StoredItem] {
    try await items(under: Array(prefix.utf8))
  }

  /// - Throws: `ReconcileError.target`.
  func send(_ transaction: StoreTransaction) async throws -> CommitOutcome {
    try await ReconcileError.wrapping { try await commit(transaction) }
  }

  /// Commits a transaction for a source, and returns the revision.
  ///
  /// - Throws: `ReconcileError.fenced` or `.target`.
  @discardableResult
  func write(_ transaction: StoreTransaction, of source: String) async throws -> Int64 {
    guard case .applied(let revision) = try await send(transaction) else {
      throw ReconcileError.fenced(source: source)
    }
    return revision
  }
}

extension ReconcileError {
  /// Runs `body`, and throws a `StoreFailure` as `target`.
  static func wrapping<Value>(_ body: () async throws -> Value) async throws -> Value {
    do {
      return try await body()
    } catch let failure as StoreFailure {
      throw target(failure)
    }
  }
}

extension StoreTransaction {
  package mutating func put(_ record: some Encodable, at key: String) throws {
    puts.append((Array(key.utf8), try ReservedKeys.encode(record)))
  }

  /// Returns the transaction with the conditions and the changes of keys of another one.
  func merging(_ other: StoreTransaction?) -> StoreTransaction {
    guard let other else { return self }
    var whole: StoreTransaction = self
    whole.fences += other.fences.filter { !fences.contains($0) }
    whole.puts += other.puts
    whole.deletes += other.deletes
    whole.secrets += other.secrets
    whole.deletedRanges += other.deletedRanges
    return whole
  }
}

extension StoreTransaction.Fence {
  package init(_ key: String, at revision: Int64) {
    self.init(key: Array(key.utf8), modRevision: revision)
  }

  /// Creates the condition that an item is unchanged.
  init(_ item: StoredItem) { self.init(key: item.key, modRevision: item.modRevision) }
}

extension ConfigTarget {
  public func unreservedItems(under prefix: [UInt8]) async throws -> [StoredItem] {
    try await items(under: prefix).filter { !ReservedKeys.contains($0.key) }
  }

  /// Reads the whole range and filters it in memory.
  public func records(matching query: RecordQuery) async throws -> RecordPage {
    query.page(of: try await items(under: query.commonPrefix).map(StoredRecord.init))
  }
}

extension StoredRecord {
  init(_ item: StoredItem) {
    self.init(
      key: item.key, value: item.value, createRevision: item.createRevision,
      modRevision: item.modRevision)
  }

  /// - Throws: `ReconcileError.record` if the record is corrupt.
  func decodedValue<Value: Decodable>() throws(ReconcileError) -> Value {
    do {
      return try ReservedKeys.decode(from: value)
    } catch {
      throw .record(key: String(decoding: key, as: UTF8.self))
    }
  }
}

extension RecordQuery {
  /// Creates a query for the keys of a range, without their values.
  init(keysIn span: KeySpan) {
    self.init(prefix: "")
    self.span = span
    content = .keys
  }
}
