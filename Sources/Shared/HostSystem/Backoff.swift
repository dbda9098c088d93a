/// Exponential backoff: a delay that doubles with each consecutive failure, up to a maximum.
///
/// The value reads no clock. Deterministic code passes its own jitter factor to `next(jitter:)`;
/// other code calls `next()` or `wait()`, which draw one.
package struct Backoff: Sendable, Equatable {
  /// Jitter that stays close to the nominal delay.
  package static let narrowJitter: ClosedRange<Double> = 0.9...1.1
  /// Jitter that spreads out many clients and never exceeds the nominal delay.
  package static let wideJitter: ClosedRange<Double> = 0.5...1

  /// Number of failures since the last `reset()`.
  package private(set) var failures: Int = 0
  private let initial: Duration
  private let maximum: Duration
  private let jitter: ClosedRange<Double>
  private var upcoming: Duration

  /// - Parameters:
  ///   - initial: the delay after the first failure, before jitter.
  ///   - maximum: the longest delay, before jitter.
  ///   - jitter: the range from which `next()` draws a factor for each delay.
  package init(
    initial: Duration, maximum: Duration, jitter: ClosedRange<Double> = Backoff.wideJitter
  ) {
    precondition(initial > .zero && initial <= maximum, "delays are positive and do not shrink")
    self.initial = initial
    self.maximum = maximum
    self.jitter = jitter
    self.upcoming = initial
  }

  /// Records a failure and returns the delay before the next attempt, multiplied by `factor`.
  package mutating func next(jitter factor: Double) -> Duration {
    let delay: Duration = upcoming
    upcoming = min(delay * 2, maximum)
    failures += 1
    return delay * factor
  }

  /// Records a failure and returns the delay before the next attempt, with random jitter.
  package mutating func next() -> Duration {
    next(jitter: Double.random(in: jitter))
  }

  /// Records a failure and sleeps until the next attempt is due.
  ///
  /// - Throws: `CancellationError` if the task is cancelled.
  package mutating func wait() async throws {
    try await Task.sleep(for: next())
  }

  /// Records a success: the next delay is the initial one again.
  package mutating func reset() {
    failures = 0
    upcoming = initial
  }
}
