import ConfigModel
package import ConfigSyncClient
public import Reconciler
public import Records
import StoreModel

/// The records in a store that speaks the etcd API. Its errors are `ClientError`.
package struct EtcdRecordStore: RecordStore {
  private let client: ConfigClient
  private let consistency: ClientConsistency

  package init(_ client: ConfigClient, reading consistency: ClientConsistency) {
    self.client = client
    self.consistency = consistency
  }

  package func records(matching query: RecordQuery) async throws -> RecordPage {
    var range: ClientFilteredRange = ClientFilteredRange(query.span)
    range.limit = query.limit ?? 0
    range.isKeysOnly = query.content == .keys
    range.isNewestFirst = query.order == .newestFirst
    range.minModRevision = query.minModRevision ?? 0
    range.maxModRevision = query.maxModRevision ?? 0
    range.maxCreateRevision = query.maxCreateRevision ?? 0
    let found: ClientRangeResult = try await range.read(by: client, consistency: consistency)
    return RecordPage(records: found.items.map(StoredRecord.init), count: Int(found.count))
  }
}

extension StoredRecord {
  package init(_ item: ClientItem) {
    self.init(
      key: item.key, value: item.value, createRevision: item.createRevision,
      modRevision: item.modRevision)
  }
}

extension EtcdConfigTarget {
  /// Reads around the reserved keys, so that a source at the root does not download all records.
  public func unreservedItems(under prefix: [UInt8]) async throws -> [StoredItem] {
    let wanted: KeySpan = KeySpan(prefix: prefix)
    let reserved: KeySpan = KeySpan(prefix: ReservedKeys.prefix.utf8)
    let sides: [KeySpan] = [
      KeySpan(from: [], to: reserved.start), KeySpan(from: reserved.end ?? [], to: nil),
    ]
    return try await EtcdConfigTarget.translating {
      var items: [StoredItem] = []
      for span in sides.compactMap(wanted.within) {
        let range: ClientFilteredRange = ClientFilteredRange(span)
        items += try await range.read(by: client, consistency: .linearizable).items.map(
          StoredItem.init)
      }
      return items
    }
  }

  public func records(matching query: RecordQuery) async throws -> RecordPage {
    try await EtcdConfigTarget.translating {
      try await EtcdRecordStore(client, reading: .linearizable).records(matching: query)
    }
  }
}
