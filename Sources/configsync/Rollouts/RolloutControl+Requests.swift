import ConfigSyncClient
import Daemon
import Foundation
import Operations
import Reconciler
import RecordModel
import Records
import StoreModel

extension RolloutControl: DecisionChannel {
  private var key: [UInt8] { Array(ReservedKeys.decision(of: source).utf8) }

  func records() -> RecordReader { client.records() }

  /// Returns the first version of the decision after a revision; nil if none is written in time. A watch
  /// sees the response even if another operator's request replaces it at once.
  func version(after revision: Int64, until end: ContinuousClock.Instant) async throws
    -> RolloutDecision?
  {
    let versions = AsyncStream.makeStream(of: [UInt8].self, bufferingPolicy: .bufferingOldest(1))
    try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask {
        try await client.watch(.key(key), from: revision + 1) { batch in
          for event in batch.events { versions.continuation.yield(event.value) }
          return batch.events.isEmpty
        }
      }
      group.addTask { try await Task.sleep(until: end) }
      defer { group.cancelAll() }
      try await group.next()
    }
    versions.continuation.finish()
    // A deleted or corrupt decision is no response.
    return await versions.stream.first { _ in true }.flatMap { try? ReservedKeys.decode(from: $0) }
  }

  /// Asks for a poll with each decision, since it may be about a commit that was just pushed.
  func store(_ decision: RolloutDecision?, over revision: Int64) async throws -> Int64? {
    var transaction = StoreTransaction(
      fences: [.init(key: key, modRevision: revision)], puts: [],
      deletes: decision == nil ? [key] : [])
    if let decision {
      let ring = SyncRecord(requestedAt: decision.time, by: decision.by)
      transaction.puts = [
        (key, try ReservedKeys.encode(decision)),
        (Array(ReservedKeys.ring(of: source).utf8), try ReservedKeys.encode(ring)),
      ]
    }
    do {
      guard case .applied(let written) = try await EtcdConfigTarget(client).commit(transaction)
      else { return nil }
      return written
    } catch let failure as StoreFailure where failure.cause == .permissionDenied {
      throw CommandFailure(
        .no,
        "permission denied: this needs write permission for \(ReservedKeys.decision(of: source)); "
          + "run 'configsync auth init' again to add it to an existing operator role")
    }
  }
}
