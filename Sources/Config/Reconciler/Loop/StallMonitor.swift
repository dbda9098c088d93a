import HostSystem
import Synchronization

/// The error of a reconciler that has stopped making progress.
package struct StallError: Error, Hashable, CustomStringConvertible {
  let timeout: Duration

  package var description: String {
    "the reconciler has made no progress for \(timeout.components.seconds) s. Check the Git server "
      + "and the disk, then restart the process"
  }
}

/// A task beside a reconcile loop that reports a stall and gives up the lease, so that a standby
/// takes over. If the loop recovers, its next election asks for the lease again.
final class StallMonitor: Sendable {
  /// Longest time between two checks of the watchdog.
  private static let checkInterval: Duration = .seconds(1)

  private let watchdog: Watchdog
  private let lease: (any SourceLease)?
  /// The name of the source in the loop's last election or run.
  private let source: Mutex<String?>

  init(watchdog: Watchdog, lease: (any SourceLease)?, source: String?) {
    self.watchdog = watchdog
    self.lease = lease
    self.source = Mutex(source)
  }

  func follow(source name: String) { source.withLock { $0 = name } }

  /// Runs until the task is cancelled. Each stall is reported once.
  func run(on clock: some Clock<Duration>, report: (StallError) -> Void) async {
    var wasStalled: Bool = false
    while (try? await clock.sleep(for: StallMonitor.checkInterval)) != nil {
      let isStalled: Bool = watchdog.isStalled
      defer { wasStalled = isStalled }
      guard isStalled else { continue }
      if !wasStalled { report(StallError(timeout: watchdog.timeout)) }
      // Repeated at each check, since the store may be unreachable at first.
      if let name: String = source.withLock({ $0 }) { await lease?.release(name) }
    }
  }
}
