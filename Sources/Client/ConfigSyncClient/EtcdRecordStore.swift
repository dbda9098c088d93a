package import Records
import StoreModel

/// The records in a store that speaks the etcd API. Its errors are `ClientError`.
package struct EtcdRecordStore: RecordStore {
  private let client: ConfigClient
  private let consistency: ClientConsistency

  package init(_ client: ConfigClient, reading consistency: ClientConsistency) {
    self.client = client
    self.consistency = consistency
  }

  package func author(of key: [UInt8], at revision: Int64) async throws -> String? {
    // The request needs a leader.
    consistency == .linearizable
      ? try await client.authors(of: [(key, revision)]).first ?? nil : nil
  }

  package func records(matching query: RecordQuery) async throws -> RecordPage {
    RecordPage(try await ClientFilteredRange(query).read(by: client, consistency: consistency))
  }
}

extension ClientFilteredRange {
  package init(_ query: RecordQuery) {
    self.init(query.span)
    revision = query.revision ?? 0
    limit = query.limit ?? 0
    isKeysOnly = query.content == .keys
    order =
      switch query.order {
      case .byKey: .byKey
      case .newestFirst: .newestFirst
      case .oldestFirst: .oldestFirst
      }
    minModRevision = query.minModRevision ?? 0
    maxModRevision = query.maxModRevision ?? 0
    maxCreateRevision = query.maxCreateRevision ?? 0
  }
}

extension RecordPage {
  package init(_ result: ClientRangeResult) {
    self.init(
      records: result.items.map(StoredRecord.init), count: Int(result.count),
      revision: result.revision)
  }
}

extension StoredRecord {
  package init(_ item: ClientItem) {
    self.init(
      key: item.key, value: item.value, createRevision: item.createRevision,
      modRevision: item.modRevision)
  }
}
