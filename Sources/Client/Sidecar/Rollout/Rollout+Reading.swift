package import ConfigModel
package import ConfigSyncClient
package import Records
import StoreModel

extension Rollout {
  /// Reads the records of the consumers of a prefix, and of the prefixes below it, and sorts them anew.
  package mutating func look(at prefix: String, _ client: ConfigClient) async throws {
    let records = try await client.consumers(of: prefix)
    for record in records where goals[ExactText(record.prefix)] == nil {
      goals[ExactText(record.prefix)] = try await goal(of: record.prefix, client)
    }
    update(consumers: records)
  }

  private func goal(of prefix: String, _ client: ConfigClient) async throws -> Goal {
    let (range, folder) = (ClientRange.prefix(Array(prefix.utf8)), ConfigKeys(prefix: prefix))
    let found: ClientRangeResult
    do {
      found = try await client.range(range, at: revision, secrets: .hidden)
    } catch let error as ClientError where error.cause == .compacted {
      // A consumer that has the newest keys has no older ones than the revision's.
      found = try await client.range(range, secrets: .hidden)
    }
    let puts = found.items.filter { folder.name(of: $0.key) != nil }.map(\.modRevision)
    return Goal(revision: revision, lastPut: puts.max() ?? 0, keys: puts.count)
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
