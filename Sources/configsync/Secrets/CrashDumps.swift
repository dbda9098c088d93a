import CProcess
import Foundation

/// The dumps of memory after a crash, which would have secrets, private keys and passwords.
enum CrashDumps {
  /// Forbids core dumps, and the report of Swift's runtime, which shows the memory that registers point to.
  /// `CONFIGSYNC_CRASH_DUMPS=1` allows both, to find a bug.
  static func forbid() {
    guard environment("CRASH_DUMPS") != "1" else { return }
    cprocess_forbid_dumps()
    for number in [SIGQUIT, SIGILL, SIGTRAP, SIGABRT, SIGBUS, SIGFPE, SIGSEGV] {
      signal(number, SIG_DFL)
    }
  }
}
