import HostSystem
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

  private static let longest: Duration = .seconds(2)
  private static let refused = TimeAmount.seconds(30)

  private let rest: TimeAmount
  private var backoff: Backoff = Backoff(initial: .milliseconds(100), maximum: RetryPause.longest)

  /// - Parameter rest: the pause after a refusal.
  init(afterRefusal rest: TimeAmount = RetryPause.refused) { self.rest = rest }

  /// Returns the longest pause before the next attempt.
  ///
  /// The pause doubles from 100 ms to 2 s. It is short again after a connection that lasted at
  /// least 2 s.
  mutating func next(after end: End) -> TimeAmount {
    switch end {
    case .notOpened: break
    case .closed(let time): if time >= TimeAmount(RetryPause.longest) { backoff.reset() }
    case .refused: return rest
    }
    // The link adds the jitter, also to the pause after a refusal.
    return TimeAmount(backoff.next(jitter: 1))
  }
}
