/// A sum of the intervals at both ends of which a condition was observed.
struct Stopwatch: Sendable {
  var total: Duration = .zero
  /// The time up to which `total` counts; nil if the condition did not hold at the last observation.
  var countedUntil: Duration?

  var seconds: Int { Int(total.components.seconds) }

  /// Notes that the condition held at some time between `start` and `end`.
  mutating func run(from start: Duration, to end: Duration) {
    guard let last: Duration = countedUntil, start - last <= MonitorLimits.longestGap else {
      countedUntil = end
      return
    }
    total += max(.zero, start - last)
    countedUntil = max(last, start)
  }

  mutating func stop() { countedUntil = nil }
}
