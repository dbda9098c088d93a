import NIOCore

/// Pauses between the attempts of a link to connect.
struct RetryPause: Sendable {
  /// Result of an attempt to connect.
  enum End: Sendable {
    case notOpened
    /// The connection was open for this time, then it ended.
    case closed(after: TimeAmount)
    /// The peer refuses this member. An operator has to correct the cause. After that the peer
    /// connects by itself, so frequent attempts are useless.
    case refused
  }

  private static let first = TimeAmount.milliseconds(100)
  private static let longest = TimeAmount.seconds(2)
  private static let refused = TimeAmount.seconds(30)

  private let rest: TimeAmount
  private var failures = 0

  /// - Parameter rest: the pause after a refusal.
  init(afterRefusal rest: TimeAmount = RetryPause.refused) { self.rest = rest }

  /// Returns the longest pause before the next attempt.
  ///
  /// The pause doubles from 100 ms to 2 s. It is short again after a connection that lasted at
  /// least 2 s.
  mutating func next(after end: End) -> TimeAmount {
    switch end {
    case .notOpened: break
    case .closed(let time): if time >= RetryPause.longest { failures = 0 }
    case .refused: return rest
    }
    defer { failures = min(failures + 1, 10) }
    return min(.nanoseconds(RetryPause.first.nanoseconds << failures), RetryPause.longest)
  }
}
