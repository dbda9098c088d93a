import NIOConcurrencyHelpers
import RecordModel

/// Decides whether `run` or `close` signs a consumer off. A service may call them in any order.
final class ConsumerLifecycle: Sendable {
  /// The work that `run` has left to `close`.
  enum Remainder: Sendable {
    case notStarted
    /// `run` has ended without knowing the outcome.
    case finished
    case signedOff
  }

  private struct State {
    var hasRun: Bool = false
    var isClosed: Bool = false
    /// The outcome that `close` has given, until `run` takes it.
    var outcome: ConsumerRecord.Outcome?
  }

  private let state = NIOLockedValueBox(State())
  private let closed = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
  private let finished = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))

  /// Returns false if the consumer is already closed.
  func begin() -> Bool {
    state.withLockedValue { state in
      precondition(!exchange(&state.hasRun, with: true), "a configuration is run once")
      return !state.isClosed
    }
  }

  /// Returns after `close`, or when the task is cancelled.
  func waitForClose() async {
    for await _ in closed.stream {}
  }

  func takeOutcome() -> ConsumerRecord.Outcome? { state.withLockedValue { $0.outcome.take() } }

  func finish() { finished.continuation.finish() }

  /// Makes `run` end, and waits for that.
  func close(as outcome: ConsumerRecord.Outcome) async -> Remainder {
    let before: State = state.withLockedValue { state in
      let before: State = state
      state.isClosed = true
      if !before.isClosed { state.outcome = outcome }
      return before
    }
    guard !before.isClosed else { return .signedOff }
    guard before.hasRun else { return .notStarted }
    closed.continuation.finish()
    // A task of its own does not inherit the cancellation.
    await Task { for await _ in self.finished.stream {} }.value
    return takeOutcome() == nil ? .signedOff : .finished
  }
}
