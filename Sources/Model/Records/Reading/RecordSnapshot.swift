import RecordModel

/// The records of a store as of one revision.
private struct RecordSnapshot: RecordStore {
  let store: any RecordStore
  let revision: Int64

  func records(matching query: RecordQuery) async throws -> RecordPage {
    var pinned = query
    pinned.revision = revision
    return try await store.records(matching: pinned)
  }

  func author(of key: [UInt8], at revision: Int64) async throws -> String? {
    try await store.author(of: key, at: revision)
  }
}

extension RecordReader {
  /// The revision of all reads; nil unless the reader is a snapshot.
  package var revision: Int64? { (store as? RecordSnapshot)?.revision }

  /// Returns a reader whose requests all see the present revision. They fail once that is compacted.
  ///
  /// - Parameter source: a source whose records the user may read; nil if the user may read all.
  package func snapshot(of source: String? = nil) async throws -> RecordReader {
    guard revision == nil else { return self }
    let query = RecordQuery(key: source.map(ReservedKeys.head) ?? ReservedKeys.sources)
    guard let latest = try await store.records(matching: query).revision else { return self }
    return RecordReader(
      RecordSnapshot(store: store, revision: latest), reportCorrupt: reportCorrupt)
  }
}
