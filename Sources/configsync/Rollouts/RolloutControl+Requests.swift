import ConfigSyncClient
import Daemon
import Foundation
import Reconciler
import RecordModel
import Records
import StoreModel

extension RolloutControl {
  private var key: [UInt8] { Array(ReservedKeys.decision(of: source).utf8) }

  /// Writes a decision, and returns once the reconciler has carried it out.
  ///
  /// - Throws: `CommandFailure` if the reconciler refuses it or does not respond.
  func submit(_ request: RolloutDecision) async throws {
    let revision: Int64 = try await write(request)
    var next: RolloutDecision? = try await version(after: revision, until: deadline)
    if next == nil {
      if try await cancel(request, writtenAt: revision) {
        if try await isAcceptedSkip(request) { return }
        throw CommandFailure(
          .unknown,
          "no reconciler responded within \(options.timeout); nothing was changed. "
            + "'configsync status' shows whether one is running")
      }
      // The reconciler has responded at the last moment.
      next = try await version(after: revision, until: .now + options.timeout.duration)
    }
    guard let next, next.action == request.action, next.commit == request.commit,
      let answer = next.answer
    else {
      throw CommandFailure(
        .unknown,
        "the request was replaced before the reconciler responded: see 'configsync rollout status'")
    }
    if answer == .refused {
      throw CommandFailure(.no, printableLine(next.refusal ?? "the reconciler refused the request"))
    }
  }

  /// Writes a decision as soon as no other operator's is pending, and asks for a poll.
  ///
  /// - Returns: the revision of the write.
  private func write(_ request: RolloutDecision) async throws -> Int64 {
    let ring: SyncRecord = SyncRecord(requestedAt: request.time, by: request.by)
    let puts: [(key: [UInt8], value: [UInt8])] = [
      (key, try ReservedKeys.encode(request)),
      (Array(ReservedKeys.ring(of: source).utf8), try ReservedKeys.encode(ring)),
    ]
    var obstacle: String = "other operators keep changing the rollout"
    repeat {
      let item: ClientItem? = try await client.range(.key(key)).items.first
      if let other = try await pending(item), other.by != request.by || other.action == .abort {
        obstacle =
          "no reconciler has responded to the request by \(other.by) to \(other.action.rawValue) "
          + other.commit.short
      } else if case .applied(let revision) = try await commit(
        over: item?.modRevision ?? 0, puts: puts, deletes: [])
      {
        return revision
      }
      try await Task.sleep(for: RolloutControl.pollInterval)
    } while .now < deadline
    throw CommandFailure(.unknown, printableLine("\(obstacle); nothing was changed"))
  }

  /// Returns the stored decision if it may still be carried out. A corrupt one may not.
  private func pending(_ item: ClientItem?) async throws -> RolloutDecision? {
    guard let item, let found: RolloutDecision = try? ReservedKeys.decode(from: item.value),
      found.answer == nil
    else { return nil }
    guard found.action.isForMonitor else { return found }
    let record: RolloutRecord? = try await client.records().rollouts(of: source).current?.record
    return record?.attempt == found.attempt && record?.phase != .failed ? found : nil
  }

  /// Returns the first version of the decision after a revision; nil if none is written in time. A watch
  /// sees the response even if another operator's request replaces it at once.
  private func version(after revision: Int64, until end: ContinuousClock.Instant) async throws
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

  /// Cancels a request that nobody has responded to, so that it can't promote a commit hours later. A
  /// retry stays: it bakes again, and `apply` can only carry out one that was made before it runs.
  ///
  /// - Returns: false if the decision has changed meanwhile.
  private func cancel(_ request: RolloutDecision, writtenAt revision: Int64) async throws -> Bool {
    guard request.action != .retry else {
      throw CommandFailure(
        .unknown,
        "no reconciler responded within \(options.timeout); the retry stays pending for the next "
          + "'configsync run' or 'apply'")
    }
    return try await commit(over: revision, puts: [], deletes: [key]) != .fenced
  }

  /// Returns true if the reconciler had accepted a skip before it was cancelled. It responds to a skip
  /// only once the commit is live.
  private func isAcceptedSkip(_ request: RolloutDecision) async throws -> Bool {
    guard request.action == .skip else { return false }
    switch try await fate(of: request.commit) {
    case .live, .superseded: return true
    case .staged(let rollout): return rollout.record.skip == request
    default: return false
    }
  }

  private func commit(
    over revision: Int64, puts: [(key: [UInt8], value: [UInt8])], deletes: [[UInt8]]
  ) async throws -> CommitOutcome {
    do {
      return try await EtcdConfigTarget(client).commit(
        StoreTransaction(
          fences: [StoreTransaction.Fence(key: key, modRevision: revision)], puts: puts,
          deletes: deletes))
    } catch let failure as StoreFailure where failure.cause == .permissionDenied {
      throw CommandFailure(
        .no,
        "permission denied: this needs write permission for \(ReservedKeys.decision(of: source)); "
          + "run 'configsync auth init' again to add it to an existing operator role")
    }
  }
}
