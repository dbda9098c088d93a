package import ConfigModel
package import ConfigSyncClient

/// The progress of a revision among the running consumers.
package struct Rollout: Sendable, Encodable {
  /// The keys of a prefix at the revision, as far as records can be compared with them.
  struct Goal: Hashable, Sendable {
    var revision: Int64
    /// The last revision that has put one of the keys.
    var lastPut: Int64
    var keys: Int

    /// Returns true if a position has these keys or newer ones. A consumer hears of no revision that leaves its keys
    /// alone, so an older position counts if no key was put or deleted since.
    func isReached(by position: ConsumerRecord.Position?) -> Bool {
      guard let position, position.revision > 0 else { return false }
      return position.revision >= revision
        || (position.revision >= lastPut && position.keys == keys)
    }
  }

  package let revision: Int64
  package private(set) var ready: [ConsumerRecord] = []
  package private(set) var rejecting: [ConsumerRecord] = []
  package private(set) var behind: [ConsumerRecord] = []
  private var goals: [ExactText: Goal] = [:]

  private enum CodingKeys: CodingKey { case revision, ready, rejecting, behind }

  /// - Precondition: the store has reached `revision`.
  package init(of revision: Int64) { self.revision = revision }

  /// The number of ready instances. A restarted one may have two records for a while.
  package var readyInstances: Int { Set(ready.map { [$0.prefix, $0.instance] }).count }

  /// Reads the records of the consumers of a prefix, and of the prefixes below it, and sorts them anew.
  package mutating func look(at prefix: String, _ client: ConfigClient) async throws {
    let records = try await client.consumers(of: prefix)
    for record in records where goals[ExactText(record.prefix)] == nil {
      goals[ExactText(record.prefix)] = try await goal(of: record.prefix, client)
    }
    (ready, rejecting, behind) = ([], [], [])
    for record in records {
      switch goals[ExactText(record.prefix)] {
      case _ where record.pending != nil && record.accepted?.revision ?? 0 < revision:
        behind.append(record)
      case let goal? where goal.isReached(by: record.accepted): ready.append(record)
      case let goal? where goal.isReached(by: record.rejected): rejecting.append(record)
      default: behind.append(record)
      }
    }
  }

  private func goal(of prefix: String, _ client: ConfigClient) async throws -> Goal {
    let (range, folder) = (ClientRange.prefix(Array(prefix.utf8)), ConfigKeys(prefix: prefix))
    let found: ClientRangeResult
    do {
      found = try await client.range(range, at: revision, secrets: .hidden)
    } catch let error as ClientError where error.description.contains("has been compacted") {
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
