import ConfigSyncClient
import RecordModel
import Records
import StoreModel

/// The store as the user's own requests show it.
struct ReadableStore: VisibleStore {
  let client: ConfigClient
  /// The revision up to which the history was compacted; 0 if it was not.
  let compacted: Int64
  /// The ranges that the user may read; nil until a request is denied.
  var ranges: [KeySpan]?

  func isVisible(_ key: [UInt8]) -> Bool {
    !ReservedKeys.contains(key) && ranges?.contains { $0.contains(key) } != false
  }

  func survivors(of revision: Int64, in span: KeySpan, among keys: [[UInt8]]?) async throws
    -> [PastChange]
  {
    let found: [ClientItem] =
      ranges == nil && span == KeySpan(prefix: [])
      ? try await client.readingAllKeys {
        try await items(in: KeySpan(prefix: $0), writtenAt: revision, at: compacted)
      } : try await items(in: span, writtenAt: revision, at: compacted)
    return found.filter { isVisible($0.key) }.map {
      PastChange(
        key: $0.key, old: $0.createRevision == revision ? .absent : .compacted,
        new: .stored($0.value))
    }
  }

  func versions(of key: [UInt8], asOf revision: Int64) async throws -> [HistoryReader.Version] {
    guard revision >= compacted,
      let item: ClientItem = try await items(in: KeySpan(key: key), at: revision).first
    else { return [] }
    return [
      HistoryReader.Version(revision: item.modRevision, value: .stored(item.value)),
      HistoryReader.Version(revision: item.createRevision, value: .compacted),
    ]
  }

  /// Returns the changes of a revision that is not compacted.
  ///
  /// - Parameter hasRecord: true if the revision wrote any record.
  func changes(at revision: Int64, hasRecord: Bool) async throws -> [PastChange] {
    guard ranges != nil else {
      return try await client.changes(at: revision, hasRecord: hasRecord).map { event in
        PastChange(
          key: event.key, old: event.previous.map(PastValue.stored) ?? .absent,
          new: event.kind == .put ? .stored(event.value) : .absent)
      }
    }
    // A watch would not end in a range without a change.
    let after: [ClientItem] = try await items(in: .all, at: revision)
    let unchanged = Set(after.filter { $0.modRevision < revision }.map(\.key))
    var byKey: [[UInt8]: PastChange] = [:]
    for item in try await items(in: .all, at: revision - 1) where !unchanged.contains(item.key) {
      byKey[item.key] = PastChange(key: item.key, old: .stored(item.value), new: .absent)
    }
    for item in after where item.modRevision == revision {
      byKey[item.key] = PastChange(
        key: item.key, old: byKey[item.key]?.old ?? .absent, new: .stored(item.value))
    }
    return byKey.values.filter { isVisible($0.key) }
      .sorted { $0.key.lexicographicallyPrecedes($1.key) }
  }

  /// Reads the parts of a span that the user may read.
  ///
  /// - Parameter written: limits the result to the keys that this revision wrote last; 0 for all.
  func items(in span: KeySpan, writtenAt written: Int64 = 0, at revision: Int64) async throws
    -> [ClientItem]
  {
    var found: [ClientItem] = []
    for part in ranges?.compactMap(span.within) ?? [span] {
      var range = ClientFilteredRange(part)
      range.revision = revision
      range.minModRevision = written
      range.maxModRevision = written
      range.secrets = .hidden
      found += try await range.read(by: client, consistency: .linearizable).items
    }
    return found
  }
}
