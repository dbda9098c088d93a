import HostSystem

/// The decision when to check a mirror for corruption.
///
/// A check reads every object, and a corrupt mirror is downloaded again. So only a failure triggers
/// a check, and while failures continue, checks back off.
struct IntegritySchedule: Sendable {
  private var backoff: Backoff = Backoff(initial: .seconds(1), maximum: .seconds(300))
  private var nextCheck: ContinuousClock.Instant?

  /// Records a failure to fetch or read, and returns true if a check is due.
  mutating func noteFailure(at now: ContinuousClock.Instant) -> Bool {
    if let nextCheck, now < nextCheck { return false }
    nextCheck = now + backoff.next(jitter: 1)
    return true
  }

  /// Records a poll in which nothing failed.
  mutating func noteSuccess() { self = IntegritySchedule() }
}
