import RecordModel
public import Records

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
