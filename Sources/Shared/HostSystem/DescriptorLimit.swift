// In a release build, the first import of the module decides which module declares `stat`.
import CoreFoundation
import Foundation

// The signal that a trap instruction raises.
#if arch(x86_64)
  private let trapSignal: Int32 = SIGILL
#else
  private let trapSignal: Int32 = SIGTRAP
#endif

/// The previous action of `trapSignal`. It is written once, by the call that installs its reader.
nonisolated(unsafe) private var previousTrapAction: sigaction = sigaction()

/// The limit of files and connections that this process may have open.
package enum DescriptorLimit {
  /// Descriptors that a member's clients can't use: for the log, the database and the other members,
  /// with a reserve.
  private static let reserved = 256
  private static let resource = __rlimit_resource_t(RLIMIT_NOFILE.rawValue)

  /// The current limit.
  package static var current: Int {
    var limit = rlimit()
    return getrlimit(resource, &limit) == 0 ? Int(clamping: limit.rlim_cur) : 1024
  }

  /// Returns the number of descriptors that a member's clients may use. Under a low limit they get
  /// half.
  package static func forClients(of limit: Int) -> Int { limit - min(reserved, limit / 2) }

  /// Raises the limit as far as the system allows, and returns it.
  @discardableResult
  package static func raise() -> Int {
    var limit = rlimit()
    if getrlimit(resource, &limit) == 0 {
      limit.rlim_cur = limit.rlim_max
      // After a failure the previous limit still applies.
      setrlimit(resource, &limit)
    }
    return current
  }

  /// Turns a crash for lack of descriptors into an error message and exit code 2. Call it once.
  ///
  /// libdispatch opens a file in `/proc` to monitor its threads, and traps silently if that fails.
  package static func reportExhaustion() {
    var action: sigaction = sigaction()
    action.__sigaction_handler.sa_handler = { number in
      guard open("/dev/null", O_RDONLY) < 0, errno == EMFILE else {
        // The trap has another cause, and repeats with the previous action.
        sigaction(number, &previousTrapAction, nil)
        Foundation.raise(number)
        return
      }
      let message: StaticString =
        "configsync: error: too many open files; raise the limit (ulimit -n, or LimitNOFILE)\n"
      _ = write(STDERR_FILENO, message.utf8Start, message.utf8CodeUnitCount)
      _exit(2)
    }
    sigaction(trapSignal, &action, &previousTrapAction)
  }
}
