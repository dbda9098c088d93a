import RecordModel
import StoreModel

/// The reader of the records that reconcilers and operators write about sources.
///
/// It reads by key or by page, so the bytes transferred do not grow with the length of the history. Unless it
/// comes from `snapshot(of:)`, a later request may see a later revision.
package struct RecordReader: Sendable {
  let store: any RecordStore
  let reportCorrupt: @Sendable (_ key: String) -> Void

  /// - Parameter reportCorrupt: receives the key of each record that can't be decoded and is skipped.
  package init(
    _ store: some RecordStore, reportCorrupt: @escaping @Sendable (_ key: String) -> Void = { _ in }
  ) {
    self.store = store
    self.reportCorrupt = reportCorrupt
  }

  /// Returns the names of all sources that have a record, sorted.
  ///
  /// - Complexity: at most one small request per source.
  package func sources() async throws -> [String] {
    try await reportedSources().filter { $0 != PresenceRecord.unnamedSource }
  }

  /// Returns the sources, and the placeholder of reconcilers that don't know the name of theirs.
  package func reportedSources() async throws -> [String] {
    var query: RecordQuery = RecordQuery(prefix: ReservedKeys.sources)
    query.content = .keys
    query.limit = RecordLimits.namePage
    var names: Set<String> = []
    while true {
      let page: [StoredRecord] = try await store.records(matching: query).records
      names.formUnion(page.compactMap(\.name?.source))
      guard page.count == query.limit, let last = page.last else { return names.sorted() }
      // Skip the remaining records of the last source.
      let source: KeySpan? = last.name.map { KeySpan(prefix: ReservedKeys.source($0.source).utf8) }
      let end: [UInt8]? = source?.contains(last.key) == true ? source?.end : nil
      query.advance(to: end ?? last.key + [0])
    }
  }

  /// Returns the last applied commit of a source; nil if there is none.
  package func head(of source: String) async throws -> SourceStatus.Head? {
    guard let record = try await record(at: ReservedKeys.head(of: source)),
      case .head(let commit) = record.content
    else { return nil }
    return SourceStatus.Head(commit: commit, revision: record.revision)
  }

  /// Returns the source whose prefix contains a key; nil if there is none.
  package func owner(of key: [UInt8]) async throws -> String? {
    guard let text = String(validating: key, as: UTF8.self) else { return nil }
    let path: ConfigPath = ConfigPath(key: text)
    return try await collectFromSources { source -> [String] in
      try await headRecord(of: source)?.publishes(path) == true ? [source] : []
    }.first
  }

  /// Returns one record; nil if it does not exist or is corrupt.
  package func record(at key: String) async throws -> SourceRecord? {
    decode(try await store.records(matching: RecordQuery(key: key)).records).first
  }

  /// Reads all records of a query, page by page in key order.
  package func all(matching query: RecordQuery) async throws -> [StoredRecord] {
    var query: RecordQuery = query
    query.limit = RecordLimits.page
    var found: [StoredRecord] = []
    while true {
      let page: [StoredRecord] = try await store.records(matching: query).records
      found += page
      guard page.count == query.limit, let last = page.last else { return found }
      query.advance(to: last.key + [0])
    }
  }

  /// Reads a range from its latest record backward, until `transform` has produced `limit` values.
  ///
  /// - Returns: the values, and the number of keys in the range.
  func latest<Value>(
    _ limit: Int, under prefix: String, pageSize: Int, transform: (StoredRecord) -> Value?
  ) async throws -> (values: [Value], count: Int) {
    var query: RecordQuery = RecordQuery(prefix: prefix)
    query.order = .newestFirst
    var size: Int = min(max(1, pageSize), RecordLimits.page)
    var seen: Set<[UInt8]> = []
    var values: [Value] = []
    while true {
      query.limit = size
      let page: RecordPage = try await store.records(matching: query)
      for record in page.records where values.count < limit && seen.insert(record.key).inserted {
        if let value = transform(record) { values.append(value) }
      }
      guard values.count < limit, page.records.count == size, let last = page.records.last else {
        return (values, page.count)
      }
      // A page may end amid the records of one revision, so the next page includes that revision again.
      let isStuck: Bool = query.maxModRevision == last.modRevision
      query.maxModRevision = last.modRevision
      size = isStuck ? 2 * size : min(2 * size, RecordLimits.page)
    }
  }

  /// Calls `read` for every source, several at a time, and joins the results in the order of the names.
  func collectFromSources<Value: Sendable>(
    _ read: @escaping @Sendable (_ source: String) async throws -> [Value]
  ) async throws -> [Value] {
    try await collect(from: try await sources(), read)
  }

  /// Calls `read` for every element, several at a time, and joins the results in order.
  func collect<Element: Sendable, Value: Sendable>(
    from elements: [Element], _ read: @escaping @Sendable (Element) async throws -> [Value]
  ) async throws -> [Value] {
    var results: [[Value]] = Array(repeating: [], count: elements.count)
    try await withThrowingTaskGroup(of: (index: Int, values: [Value]).self) { group in
      for (index, element) in elements.enumerated() {
        if index >= RecordLimits.concurrentReads, let done = try await group.next() {
          results[done.index] = done.values
        }
        group.addTask { (index, try await read(element)) }
      }
      for try await done in group { results[done.index] = done.values }
    }
    return results.flatMap { $0 }
  }

  func decode(_ records: [StoredRecord]) -> [SourceRecord] { records.compactMap(decode) }

  /// Decodes a record that has no `RecordKey`; nil if it is corrupt, which is reported.
  func decode<Value: Decodable>(_ record: StoredRecord, as type: Value.Type) -> Value? {
    let value: Value? = try? ReservedKeys.decode(from: record.value)
    if value == nil { reportCorrupt(String(decoding: record.key, as: UTF8.self)) }
    return value
  }

  func decode(_ record: StoredRecord) -> SourceRecord? {
    guard record.name != nil else { return nil }
    do {
      return try record.decoded()
    } catch {
      reportCorrupt(error.key)
      return nil
    }
  }
}
