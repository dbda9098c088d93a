import Synchronization

/// Wakes all waiting tasks at once, so that they don't each need a timer to poll a condition.
final class Broadcast: Sendable {
  private struct State {
    var lastID: UInt64 = 0
    var waiters: [UInt64: AsyncStream<Void>.Continuation] = [:]
  }

  private let state = Mutex(State())

  var waiterCount: Int { state.withLock { $0.waiters.count } }

  /// Waits for the next signal. Earlier signals don't count.
  ///
  /// - Throws: `CancellationError` if the task is cancelled.
  func wait() async throws {
    let (stream, continuation) = AsyncStream.makeStream(of: Void.self)
    let id: UInt64 = state.withLock { state in
      state.lastID += 1
      state.waiters[state.lastID] = continuation
      return state.lastID
    }
    defer { state.withLock { $0.waiters[id] = nil } }
    for await _ in stream {}
    try Task.checkCancellation()
  }

  /// Resumes the tasks that are waiting, in the order of their arrival.
  func signal() {
    let waiters = state.withLock { exchange(&$0.waiters, with: [:]) }
    for (_, waiter) in waiters.sorted(by: { $0.key < $1.key }) { waiter.finish() }
  }
}
