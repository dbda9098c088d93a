package import Store
import Synchronization

extension ClusterMember {
  /// Makes `revision` the oldest that can be read.
  ///
  /// - Parameter waitsForRemoval: if true, waits until this member has removed the compacted
  ///   versions, but no longer than a request may take.
  /// - Returns: the store's revision.
  /// - Throws: `ClusterError`; `StoreError.compacted` or `.futureRevision`.
  package func compact(
    at revision: Revision, waitsForRemoval: Bool, for caller: Caller = .cluster
  ) async throws -> Revision {
    let outcome = try await propose(.compact(revision), for: caller)
    _ = try outcome.result.get()
    guard waitsForRemoval else { return outcome.revision }
    for _ in 0..<configuration.requestTicks where store.isCompacting {
      try await environment.clock.sleep(for: configuration.heartbeatInterval)
    }
    return outcome.revision
  }

  /// Raises or clears an alarm; returns false if that changed nothing.
  package func changeAlarm(
    _ change: AlarmChange, for caller: Caller = .cluster
  ) async throws -> Bool {
    let outcome = try await propose(.alarm(change), for: caller)
    return try outcome.result.get() == .done
  }

  /// Runs `body`, which reads the whole database, on a thread of its own, so that nothing else
  /// waits for it.
  ///
  /// - Throws: `ClusterError.overloaded` if `ClusterLimits.wholeReads` are under way; errors of
  ///   `body`.
  package func readingWhole<Value: Sendable>(
    _ body: @escaping @Sendable (KeyValueStore) throws -> Value
  ) async throws -> Value {
    guard wholeReads.take() else { throw ClusterError.overloaded }
    defer { wholeReads.free() }
    return try await readOnOwnThread(body)
  }

  /// Runs `body` on a thread of its own. The caller holds one of the `wholeReads`.
  private func readOnOwnThread<Value: Sendable>(
    _ body: @escaping @Sendable (KeyValueStore) throws -> Value
  ) async throws -> Value {
    let queue = environment.makeQueue("configsync.whole")
    return try await withCheckedThrowingContinuation { continuation in
      queue.async { [store] in
        continuation.resume(with: Result { try body(store) })
      }
    }
  }

  /// Writes a snapshot of the state to a file and keeps the file while `body` sends it.
  ///
  /// - Parameter convert: rewrites the file before `body` gets it, on the thread that wrote it.
  /// - Throws: `ClusterError.overloaded` if `ClusterLimits.wholeReads` are under way; errors of
  ///   `body`.
  package func withSnapshotFile(
    converting convert: (@Sendable (_ path: String, KeyValueStore) throws -> Void)? = nil,
    _ body: (_ path: String, StorePosition) async throws -> Void
  ) async throws {
    let path = store.outgoingPath(to: id)
    guard wholeReads.take() else { throw ClusterError.overloaded }
    defer {
      store.removeSnapshot(at: path)
      wholeReads.free()
    }
    let position: StorePosition = try await readOnOwnThread { store in
      let position: StorePosition = try store.writeSnapshot(to: path)
      try convert?(path, store)
      return position
    }
    try await body(path, position)
  }

  /// Returns free pages of this member's database to the file system. No entry is applied
  /// meanwhile.
  ///
  /// - Throws: SQLite's error; `ClusterError.stopped`.
  package func defragment() async throws {
    guard let running else { throw ClusterError.stopped }
    try await withCheckedThrowingContinuation { continuation in
      running.applier.submit(.defragment { continuation.resume(with: $0) })
    }
  }
}
