import ConfigSyncClient

/// The changes of a range that the store still has.
struct RetainedHistory: Sendable {
  /// The changes after `compacted`, oldest first.
  let events: [ClientEvent]
  /// The revision up to which the history was compacted; 0 if it is complete.
  let compacted: Int64
}

extension ConfigClient {
  /// The number of times that a read starts again because a compaction overtook it. Then it fails.
  private static let compactionAttempts: Int = 3

  /// Returns the changes of a range that the store still has.
  ///
  /// Those of the compacted revision itself are left out: they have lost their previous values, and etcd
  /// may have dropped the deletions among them.
  func retainedHistory(of range: ClientRange) async throws -> RetainedHistory {
    let now: Int64 = try await self.range(range, limit: 1, secrets: .hidden).revision
    return try await followingCompaction { compacted in
      let collected: Collector = Collector()
      // Reading the history, rather than one version after the other, also gives the deletions.
      try await history(of: range, from: max(2, compacted), through: now, secrets: .hidden) {
        collected.add($0.events)
      }
      return RetainedHistory(
        events: collected.events.filter { $0.modRevision > compacted }, compacted: compacted)
    }
  }

  /// Calls `read` with 0, and again with the compacted revision whenever a watch reports one.
  func followingCompaction<Value>(
    _ read: (_ compacted: Int64) async throws -> Value
  ) async throws -> Value {
    var compacted: Int64 = 0
    for _ in 0..<ConfigClient.compactionAttempts {
      do {
        return try await read(compacted)
      } catch let error as ClientError {
        guard let revision = error.compactRevision else { throw error }
        compacted = revision
      }
    }
    return try await read(compacted)
  }
}

extension ConfigClient {
  func knownHistory(of range: ClientRange) async throws -> [ClientEvent] {
    try await retainedHistory(of: range).events
  }
}
