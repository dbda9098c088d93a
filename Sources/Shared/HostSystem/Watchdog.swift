import Synchronization

/// A timer that detects a task that has stopped making progress.
///
/// The task runs inside `monitoring`, and code at any depth below it calls `Watchdog.noteProgress`.
/// Other tasks read `isStalled`, which needs no cooperation from the monitored task.
package final class Watchdog: Sendable {
  /// Default time without progress after which a task counts as stalled.
  package static let defaultTimeout: Duration = .seconds(300)

  @TaskLocal private static var current: Watchdog?

  package let timeout: Duration
  private let uptime: @Sendable () -> Duration
  /// The uptime by which the next progress is due; nil while no task is monitored.
  private let deadline = Mutex<Duration?>(nil)

  /// - Parameter uptime: a monotonic clock.
  package init(
    timeout: Duration = Watchdog.defaultTimeout, uptime: @escaping @Sendable () -> Duration
  ) {
    self.timeout = timeout
    self.uptime = uptime
  }

  /// True if the monitored task has made no progress for longer than `timeout`.
  package var isStalled: Bool { idleTime > timeout }

  /// The time for which the monitored task has made no progress, not counting announced pauses.
  package var idleTime: Duration {
    guard let due: Duration = deadline.withLock({ $0 }) else { return .zero }
    return max(.zero, uptime() - due + timeout)
  }

  /// Runs `body` as the monitored task. Its child tasks report to this watchdog, too.
  package func monitoring<Value>(_ body: () async -> Value) async -> Value {
    reset(allowing: .zero)
    defer { deadline.withLock { $0 = nil } }
    return await Watchdog.$current.withValue(self) { await body() }
  }

  /// Restarts the timer of the current task's watchdog, if it has one.
  ///
  /// - Parameter pause: time before the timer starts, for a wait with a known end.
  package static func noteProgress(allowing pause: Duration = .zero) {
    current?.reset(allowing: pause)
  }

  private func reset(allowing pause: Duration) {
    let due: Duration = uptime() + pause + timeout
    deadline.withLock { $0 = due }
  }
}
