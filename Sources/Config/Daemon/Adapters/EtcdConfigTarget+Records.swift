import ConfigSyncClient
public import Reconciler
import RecordModel
public import Records
import StoreModel

extension EtcdConfigTarget {
  /// Reads around the reserved keys, so that a source at the root does not download all records.
  public func unreservedItems(under prefix: [UInt8]) async throws -> [StoredItem] {
    try await unreservedItems(under: prefix, at: 0)
  }

  /// Returns the keys or, for their prefix, the type marks of a revision; 0 for the latest.
  package func items(under prefix: [UInt8], at revision: Int64) async throws -> [StoredItem] {
    guard ReservedKeys.contains(prefix) else {
      return try await unreservedItems(under: prefix, at: revision)
    }
    return try await EtcdConfigTarget.translating {
      try await client.range(.prefix(prefix), at: revision, secrets: .marked).items.map(
        StoredItem.init)
    }
  }

  private func unreservedItems(under prefix: [UInt8], at revision: Int64) async throws
    -> [StoredItem]
  {
    let wanted: KeySpan = KeySpan(prefix: prefix)
    let reserved: KeySpan = KeySpan(prefix: ReservedKeys.prefix.utf8)
    let candidates: KeySpan = KeySpan(prefix: CandidateKeys.prefix.utf8)
    let marks: KeySpan = KeySpan(prefix: TypeMark.prefix.utf8)
    let sides: [KeySpan] = [
      KeySpan(from: [], to: candidates.start), KeySpan(from: candidates.end ?? [], to: marks.start),
      KeySpan(from: marks.end ?? [], to: reserved.start),
      KeySpan(from: reserved.end ?? [], to: nil),
    ]
    return try await EtcdConfigTarget.translating {
      var items: [StoredItem] = []
      for span in sides.compactMap(wanted.within) {
        var range = ClientFilteredRange(span)
        range.revision = revision
        items += try await range.read(by: client, consistency: .linearizable).items.map(
          StoredItem.init)
      }
      return items
    }
  }

  public func author(of key: [UInt8], at revision: Int64) async throws -> String? {
    try await EtcdConfigTarget.translating {
      try await EtcdRecordStore(client, reading: .linearizable).author(of: key, at: revision)
    }
  }

  public func records(matching query: RecordQuery) async throws -> RecordPage {
    try await EtcdConfigTarget.translating {
      try await EtcdRecordStore(client, reading: .linearizable).records(matching: query)
    }
  }
}
