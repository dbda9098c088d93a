import GitSource
import HostSystem
import RecordModel

/// The heads whose checks have failed. Each is retried on its own schedule, so that it delays no other.
struct CheckFailures {
  private struct Failure {
    let outcome: RequestSender.Outcome
    let due: ContinuousClock.Instant
    let backoff: Backoff
  }

  private static let backoff: Backoff = .init(
    initial: .seconds(3), maximum: .seconds(60), jitter: Backoff.narrowJitter)

  private var failures: [CommitID: Failure] = [:]

  /// The outcome that the destination's health gets for a round.
  var outcome: RequestSender.Outcome {
    failures.min { $0.key.text < $1.key.text }?.value.outcome ?? .delivered
  }

  /// The time of the next retry; nil if there is none.
  var nextRetry: ContinuousClock.Instant? { failures.values.map(\.due).min() }

  func isDue(_ head: CommitID, at now: ContinuousClock.Instant) -> Bool {
    failures[head].map { $0.due <= now } ?? true
  }

  /// Forgets all other heads.
  mutating func keep(_ heads: Set<CommitID>) {
    failures = failures.filter { heads.contains($0.key) }
  }

  mutating func noteSuccess(of head: CommitID) { failures[head] = nil }

  /// Returns true if the head's previous check did not fail.
  mutating func note(_ error: any Error, of head: CommitID, at now: ContinuousClock.Instant) -> Bool
  {
    var backoff = failures[head]?.backoff ?? Self.backoff
    let due = now + backoff.next()
    let failure = Failure(outcome: .init(failingWith: error), due: due, backoff: backoff)
    return failures.updateValue(failure, forKey: head) == nil
  }
}
