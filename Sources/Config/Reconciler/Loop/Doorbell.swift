import Synchronization

/// A signal that ends the loop's pause early. Rings between two waits count as one.
public final class Doorbell: Sendable {
  public enum Reason: Hashable, Sendable {
    /// The source may have new commits.
    case source
    /// The source may have new commits, as a resting reconciler has told the active one.
    case passedOn
    /// Another client may have changed keys of the source.
    case keys
    /// A rollout has ended, or an operator has decided about it. That needs no fetch.
    case rollout
    /// The Git provider has answered, or has failed to. That needs no fetch.
    case answers
  }

  private struct State {
    var rung: Set<Reason> = []
    var waiter: CheckedContinuation<Void, Never>?
  }

  private let state = Mutex(State())

  public init() {}

  public func ring(_ reason: Reason) {
    let waiter = state.withLock { state in
      state.rung.insert(reason)
      return state.waiter.take()
    }
    waiter?.resume()
  }

  /// Waits for a ring, at most for `duration`, or until the task is cancelled.
  ///
  /// - Returns: the reasons of all rings since the last wait; empty if there was none.
  package func wait(atMost duration: Duration, on clock: some Clock<Duration>) async -> Set<Reason>
  {
    await withTaskGroup(of: Void.self) { group in
      group.addTask {
        // The sleep fails only if the group is cancelled, which ends the wait anyway.
        try? await clock.sleep(for: duration)
      }
      group.addTask { await self.rung() }
      _ = await group.next()
      group.cancelAll()
    }
    return state.withLock { exchange(&$0.rung, with: []) }
  }

  private func rung() async {
    await withTaskCancellationHandler {
      await withCheckedContinuation { continuation in
        let isOver = state.withLock { state in
          if !state.rung.isEmpty || Task.isCancelled { return true }
          state.waiter = continuation
          return false
        }
        if isOver { continuation.resume() }
      }
    } onCancel: {
      let waiter = state.withLock { $0.waiter.take() }
      waiter?.resume()
    }
  }
}
