import ConfigModel
package import ConfigSyncClient
package import RecordModel
package import Records
import StoreModel

extension Adoption {
  /// Reads the records of the consumers of a prefix, and of the prefixes below it, and sorts them anew.
  package mutating func look(at prefix: String, _ client: ConfigClient) async throws {
    let records = try await client.consumers(of: prefix)
    for record in records where goals[ExactText(record.key ?? record.prefix)] == nil {
      goals[ExactText(record.key ?? record.prefix)] = try await goal(of: record, client)
    }
    update(consumers: records)
  }

  /// Returns a key of the revision's commit that a manual write has replaced in what a ready consumer uses.
  package func overwrittenKey(in client: ConfigClient) async throws -> String? {
    let records = RecordReader(EtcdRecordStore(client, reading: .linearizable))
    let latest: [String: Int64] = Dictionary(
      ready.map { ($0.prefix, $0.accepted?.revision ?? 0) }, uniquingKeysWith: max)
    for (prefix, accepted) in latest.sorted(by: <) where accepted > revision {
      let range: ClientRange = .prefix(Array(prefix.utf8))
      let used: [[UInt8]: ClientItem] = Dictionary(
        try await client.items(in: range, at: accepted).map { ($0.key, $0) }
      ) { $1 }
      let replaced: [ClientItem] = try await client.items(in: range, at: revision).filter {
        $0.modRevision == revision && !ReservedKeys.contains($0.key)
          && used[$0.key]?.value != $0.value
      }
      guard !replaced.isEmpty else { continue }
      let entries: [Int64: AuditEntry] = try await records.entries(
        at: Set(replaced.compactMap { used[$0.key]?.modRevision } + [revision]))
      guard let source: String = entries[revision]?.source else { return nil }
      var cursor: AuditCursor = records.entries(
        .older, than: accepted + 1, of: [source], pageSize: 1)
      let isLatest: Bool = try await cursor.next()?.revision == revision
      if let item: ClientItem = replaced.first(where: {
        used[$0.key].map { entries[$0.modRevision] == nil } ?? isLatest
      }) {
        return String(decoding: item.key, as: UTF8.self)
      }
    }
    return nil
  }

  private func goal(of record: ConsumerRecord, _ client: ConfigClient) async throws -> Goal {
    let folder: ConfigKeys = ConfigKeys(prefix: record.prefix)
    var items: [ClientItem] = try await client.items(
      in: .prefix(Array(record.prefix.utf8)), at: revision
    )
    .filter { folder.name(of: $0.key) != nil }
    if record.key != nil {
      do {
        items += try await client.items(in: .key(Array(folder.ownKey.utf8)), at: revision)
      } catch let error as ClientError where error.cause == .permissionDenied && !items.isEmpty {
        // The consumer follows a folder, and a role for that does not cover the key of the same name.
      }
    }
    return Goal(revision: revision, lastPut: items.map(\.modRevision).max() ?? 0, keys: items.count)
  }
}

extension ConfigClient {
  /// Reads keys without their secrets at a revision, or at the latest one if that revision is compacted.
  func items(in keys: ClientRange, at revision: Int64) async throws -> [ClientItem] {
    do {
      return try await range(keys, at: revision, secrets: .hidden).items
    } catch let error as ClientError where error.cause == .compacted {
      // A consumer that has the newest keys has no older ones than the revision's.
      return try await range(keys, secrets: .hidden).items
    }
  }

  /// Returns the records of the consumers of a prefix and of those below it, by prefix and instance.
  package func consumers(
    of prefix: String = "/", _ consistency: ClientConsistency = .linearizable
  ) async throws -> [ConsumerRecord] {
    let folder = ReservedKeys.consumers(of: ConfigKeys.folder(prefix))
    let items = try await range(.prefix(Array(folder.utf8)), consistency).items
    return ConsumerRecord.all(
      in: items.sorted { $0.createRevision > $1.createRevision }.map {
        ($0.key, $0.value, $0.lease)
      })
  }
}
