package import ConfigModel
package import ConfigSyncClient
package import Records
import StoreModel

extension Rollout {
  /// Reads the records of the consumers of a prefix, and of the prefixes below it, and sorts them anew.
  package mutating func look(at prefix: String, _ client: ConfigClient) async throws {
    let records = try await client.consumers(of: prefix)
    for record in records where goals[ExactText(record.key ?? record.prefix)] == nil {
      goals[ExactText(record.key ?? record.prefix)] = try await goal(of: record, client)
    }
    update(consumers: records)
  }

  private func goal(of record: ConsumerRecord, _ client: ConfigClient) async throws -> Goal {
    let folder: ConfigKeys = ConfigKeys(prefix: record.prefix)
    var items: [ClientItem] = try await items(in: .prefix(Array(record.prefix.utf8)), client)
      .filter { folder.name(of: $0.key) != nil }
    if record.key != nil {
      do {
        items += try await self.items(in: .key(Array(folder.ownKey.utf8)), client)
      } catch let error as ClientError where error.cause == .permissionDenied && !items.isEmpty {
        // The consumer follows a folder, and a role for that does not cover the key of the same name.
      }
    }
    return Goal(revision: revision, lastPut: items.map(\.modRevision).max() ?? 0, keys: items.count)
  }

  private func items(in range: ClientRange, _ client: ConfigClient) async throws -> [ClientItem] {
    do {
      return try await client.range(range, at: revision, secrets: .hidden).items
    } catch let error as ClientError where error.cause == .compacted {
      // A consumer that has the newest keys has no older ones than the revision's.
      return try await client.range(range, secrets: .hidden).items
    }
  }
}

extension ConfigClient {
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
