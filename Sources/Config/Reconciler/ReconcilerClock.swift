package import Compiler
package import RecordModel

/// A freeze that has begun: until it ends, nothing is applied.
public struct Freeze: Hashable, Sendable {
  /// The window's text in configsync.yaml.
  public var window: String
  /// End of the freeze, in seconds since 1970.
  public var end: Int64
  let start: Int64
  /// See `FreezeWindow.under`.
  package var under: KeyFilter = .all

  /// End of the freeze, as an RFC 3339 time.
  public var endText: String { timestamp(secondsSince1970: end) }
}

/// The clocks and time zones of the reconciler. They are functions, so that tests and simulations
/// can replace them.
public struct ReconcilerClock: Sendable {
  /// Current time, in seconds since 1970.
  public let now: @Sendable () -> Int64
  /// Seconds by which a zone's clocks are ahead of UTC at a given time; nil if the zone is unknown.
  let offset: @Sendable (_ zone: String, _ secondsSince1970: Int64) -> Int64?
  /// Monotonic time, for pauses and measurements.
  public let uptime: @Sendable () -> Duration

  public init(
    now: @escaping @Sendable () -> Int64,
    offset: @escaping @Sendable (_ zone: String, _ secondsSince1970: Int64) -> Int64?,
    uptime: @escaping @Sendable () -> Duration = { .zero }
  ) {
    self.now = now
    self.offset = offset
    self.uptime = uptime
  }

  /// Returns the freeze that ends last among those that have begun; nil if there is none.
  ///
  /// If clocks skip the start of a window, it begins as long after the change as the start lies
  /// after the first skipped minute: 02:30 becomes 03:30. If clocks show the start twice, it begins
  /// the first time.
  ///
  /// - Throws: `ReconcileError.uncompiled` if the time zone of a window is unknown on this machine.
  /// - Complexity: O(*d*) in the days that a window lasts, at most 366.
  package func freeze(by windows: [FreezeWindow]) throws(ReconcileError) -> Freeze? {
    let now = now()
    var longest: Freeze?
    for window in windows {
      guard let start = try start(of: window, before: now) else { continue }
      let end = start + Int64(window.minutes) * 60
      if now < end, end > longest?.end ?? Int64.min {
        longest = Freeze(window: window.text, end: end, start: start, under: window.under)
      }
    }
    return longest
  }

  /// Returns the last start of a window up to `now`; nil if the window can't last until then.
  private func start(of window: FreezeWindow, before now: Int64) throws(ReconcileError) -> Int64? {
    let zone = window.timeZone
    guard let current = offset(zone, now) else {
      throw .uncompiled("the freeze window's time zone '\(zone)' is not installed on this machine")
    }
    let local = now + current
    let today = Int(local >= 0 ? local / 86_400 : (local - 86_399) / 86_400)
    let minutes = window.schedule.minutesOfDay
    for day in stride(from: today + 1, through: today - window.minutes / 1440 - 2, by: -1) {
      guard window.schedule.includes(daysSince1970: day) else { continue }
      for minute in minutes.reversed() {
        let shown = Int64(day) * 86_400 + Int64(minute) * 60
        let start = shown - offsetOfClocks(showing: shown, in: zone, near: current)
        if start <= now { return start }
      }
    }
    return nil
  }

  /// Returns the seconds by which a zone's clocks are ahead of UTC when they show the time `shown`.
  private func offsetOfClocks(showing shown: Int64, in zone: String, near current: Int64) -> Int64 {
    // Clocks change at most once between half a day before and half a day after.
    let before = offset(zone, shown - current - 43_200) ?? current
    if offset(zone, shown - before) == before { return before }
    let after = offset(zone, shown - current + 43_200) ?? current
    return offset(zone, shown - after) == after ? after : before
  }
}
