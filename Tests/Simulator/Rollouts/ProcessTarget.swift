import Reconciler

/// The store as a simulated process reaches it: every request and every event of a watch is subject
/// to the process's faults.
struct ProcessTarget: ConfigTarget {
  let process: SimulatedProcess
  let stage: RolloutStage

  func items(under prefix: [UInt8]) async throws -> [StoredItem] {
    try await process.request { try await stage.store.items(under: prefix) }
  }

  /// Reads several prefixes at one revision.
  func items(underEach prefixes: [String]) async throws -> [StoredItem] {
    try await process.request {
      // The read of any key shows that the store is available.
      _ = try await stage.store.item([0])
      return prefixes.flatMap(stage.ledger.items(under:))
    }
  }

  func item(_ key: [UInt8]) async throws -> StoredItem? {
    try await process.request { try await stage.store.item(key) }
  }

  func commit(_ transaction: StoreTransaction) async throws -> CommitOutcome {
    try await process.request { try await stage.store.commit(transaction) }
  }

  func access(unlessAt revision: UInt64?) async throws -> StoredAccess? {
    try await process.request { try await stage.store.access(unlessAt: revision) }
  }

  func grantLease(seconds: Int64) async throws -> Int64 {
    let scaled: Int64 = (seconds - 1) / Int64(stage.speed) + 1
    return try await process.request { try await stage.store.grantLease(seconds: scaled) }
  }

  func renewLease(_ id: Int64) async throws -> Bool {
    try await process.request { try await stage.store.renewLease(id) }
  }

  func watch(under prefix: String, _ changed: @escaping @Sendable (Int64, [[UInt8]]) -> Void)
    async throws
  {
    try await stage.ledger.watch(under: [prefix]) { event in
      try await process.receive()
      changed(event.revision, event.keys)
    }
  }
}
