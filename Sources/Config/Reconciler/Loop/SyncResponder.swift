import RecordModel
import Records
import Synchronization

/// Writes the result of a requested sync to the store, where the requester waits for it.
///
/// A request is served only by a fetch that began after it was read, so the result covers every commit
/// that was pushed before the request.
final class SyncResponder: Sendable {
  private struct State {
    /// The latest request without a result.
    var pending: StoredItem?
    /// The request that was pending when the current turn began to fetch.
    var served: StoredItem?
    var fetchError: String?
  }

  private let reconciler: SourceReconciler
  private let state: Mutex<State> = Mutex(State())

  init(_ reconciler: SourceReconciler) { self.reconciler = reconciler }

  /// Reads the source's request from the store.
  ///
  /// - Returns: true if one is pending.
  func readRequest(of source: String) async throws -> Bool {
    let item: StoredItem? = try await reconciler.target.item(ReservedKeys.ring(of: source))
    let pending: StoredItem? = item.flatMap {
      SyncRecord(stored: $0.value).result == nil ? $0 : nil
    }
    state.withLock { $0.pending = pending }
    return pending != nil
  }

  /// Follows the loop by one step, and writes the result if the step ends a turn that served a request.
  func observe(_ step: LoopState.Step) async {
    for outcome in step.outcomes {
      switch outcome {
      case .alone, .fetched: break
      case .stale(let error): state.withLock { $0.fetchError = "\(error)" }
      case .resting: state.withLock { $0.served = nil }
      case .finished(let report) where report.awaitsAnswers && !report.isTipLive: break
      case .finished(let report): await respond { $0.describe(report) }
      case .failed(let error, _), .stalled(let error, _):
        await respond { $0.reason = oneLine("\(error)") }
      }
    }
    if case .fetch = step.action {
      state.withLock { $0 = State(pending: $0.pending, served: $0.pending) }
    }
  }

  private func respond(_ describe: (inout SyncRecord.Result) -> Void) async {
    let (served, fetchError): (StoredItem?, String?) = state.withLock { state in
      (state.served.take(), state.fetchError)
    }
    guard let served else { return }
    var result: SyncRecord.Result = SyncRecord.Result(
      request: served.modRevision, finishedAt: reconciler.now, outcome: .failed)
    if let fetchError { result.reason = oneLine(fetchError) } else { describe(&result) }
    var record = SyncRecord(stored: served.value)
    record.result = result
    // The fence keeps a newer request. If the write fails, the request stays pending, and the next
    // poll serves it.
    _ = try? await reconciler.target.commit(
      StoreTransaction(fences: [.init(served)], puts: [(served.key, ReservedKeys.encode(record))]))
  }
}

extension SyncRecord.Result {
  fileprivate mutating func describe(_ report: ReconcileReport) {
    commit = report.tip
    applied = report.applied
    if report.isTipLive {
      outcome = .synced
      if report.head != report.tip {
        reason = "it is a rollback, and went ahead of commits that still wait"
      }
    } else if let record = report.rollout,
      report.tipFindings == nil || record.failure?.commit == report.tip
    {
      outcome = .held
      let rollout: RolloutStatus = RolloutStatus(source: report.source, record: record)
      let isListed: Bool = record.commits.contains { $0.commit == report.tip }
      // Users who can't read the source's keys may see this text, so it has no failure's reason.
      reason =
        record.phase == .failed
        ? rollout.headline()
        : isListed
          ? "it is staged (\(rollout.headline(of: report.tip)))" : "it is queued behind a rollout"
    } else if report.tipFindings != nil {
      outcome = .refused
    } else {
      outcome = .held
      let freeze: String? = report.freeze.map { "changes are frozen until \($0.endText)" }
      reason =
        report.suspension?.isSuspended == true
        ? "the source is suspended"
        : freeze ?? report.waitReason.impasse ?? report.reviewWait?.message
    }
  }
}
