import ConfigSyncClient

extension ConfigClient {
  /// Returns the changes of a range that the store still has, oldest first. If older ones were
  /// compacted, a message says so.
  func knownHistory(of range: ClientRange) async throws -> [ClientEvent] {
    let now = try await self.range(range, limit: 1, secrets: .hidden).revision
    guard now > 1 else { return [] }
    let collected = Collector()
    // Reading the history, rather than one version after the other, also gives the deletions.
    do {
      try await history(of: range, through: now, secrets: .hidden) { collected.add($0.events) }
    } catch let error as ClientError {
      guard let oldest = error.compactRevision else { throw error }
      printError("configsync: \(error.description): older changes are not known")
      try await history(of: range, from: oldest, through: now, secrets: .hidden) {
        collected.add($0.events)
      }
    }
    return collected.events
  }
}
