import Foundation

/// The duties of process 1, which this process is in a container without an init.
package enum ProcessOne {
  /// If this is process 1, starts to reap orphans and makes SIGTERM and SIGINT end the process.
  ///
  /// The kernel drops a signal for process 1 unless it has a handler. A command that handles a signal
  /// itself replaces this handler.
  package static func prepareIfNeeded() {
    guard getpid() == 1 else { return }
    OrphanReaper.start()
    for number in [SIGTERM, SIGINT] {
      signal(number) { _exit(128 + $0) }
    }
  }
}
