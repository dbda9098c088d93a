import Foundation
public import Reconciler

extension ReconcilerClock {
  /// Calendar that uses the clock and the time zones of this machine.
  public static let system = ReconcilerClock(
    now: { Int64(Date().timeIntervalSince1970) },
    offset: { zone, seconds in
      TimeZone(identifier: zone).map {
        Int64($0.secondsFromGMT(for: Date(timeIntervalSince1970: TimeInterval(seconds))))
      }
    },
    uptime: { start.duration(to: .now) })

  private static let start = ContinuousClock.now
}
