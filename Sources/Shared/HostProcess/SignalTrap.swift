import CProcess
import Foundation

/// A signal that this process has caught.
package struct TrappedSignal: Sendable, Equatable {
  package var number: Int32
  /// True for Ctrl-C and Ctrl-\, which the terminal sends to the whole foreground process group.
  package var isTyped: Bool

  package init(_ number: Int32, isTyped: Bool = false) {
    self.number = number
    self.isTyped = isTyped
  }

  /// True if the signal asks a program to stop.
  package var requestsStop: Bool { [SIGTERM, SIGINT, SIGQUIT, SIGHUP].contains(number) }
}

/// The write end of the trap's pipe. It is set once, before any handler is installed.
nonisolated(unsafe) private var trapWriteEnd: Int32 = -1

/// Catches signals for the rest of the process's life. A process has at most one trap.
///
/// Unlike a Dispatch source, it reports whether a signal came from the terminal.
package struct SignalTrap: Sendable {
  /// The signals that a wrapper forwards to its program. SIGHUP stays ignored under `nohup`.
  package static let forwarded: [Int32] =
    [SIGTERM, SIGINT, SIGQUIT, SIGUSR1, SIGUSR2] + (ChildProcess.ignoresHangUp ? [] : [SIGHUP])
  /// Number of unread signals beyond which further ones are dropped.
  private static let bufferedSignals: Int = 64

  /// A descriptor that is readable while `next()` would not block.
  let descriptor: Int32
  private let numbers: [Int32]

  package init(_ numbers: [Int32]) throws {
    precondition(trapWriteEnd < 0, "a process has one signal trap")
    var ends: [Int32] = [-1, -1]
    guard cprocess_pipe(&ends, O_CLOEXEC) == 0, fcntl(ends[1], F_SETFL, O_NONBLOCK) == 0 else {
      throw POSIXError(POSIXErrorCode(rawValue: errno) ?? .EIO)
    }
    trapWriteEnd = ends[1]
    self.descriptor = ends[0]
    self.numbers = numbers
    var action: sigaction = sigaction()
    action.sa_flags = SA_SIGINFO | SA_RESTART
    action.__sigaction_handler.sa_sigaction = { number, origin, _ in
      let savedError: Int32 = errno
      let isTyped: Bool = (number == SIGINT || number == SIGQUIT) && cprocess_is_from_kernel(origin)
      var message: Int32 = isTyped ? -number : number
      _ = write(trapWriteEnd, &message, MemoryLayout<Int32>.size)
      errno = savedError
    }
    for number in numbers { sigaction(number, &action, nil) }
  }

  /// Returns the caught signals as a stream. It may be called once.
  package func signals() -> AsyncStream<TrappedSignal> {
    AsyncStream(bufferingPolicy: .bufferingOldest(SignalTrap.bufferedSignals)) { continuation in
      Thread.detachNewThread {
        unblockOnThisThread()
        while true { continuation.yield(next()) }
      }
    }
  }

  /// Lets this thread run the handlers. The threads of Swift's runtime block all signals.
  func unblockOnThisThread() {
    var set: sigset_t = sigset_t()
    sigemptyset(&set)
    for number in numbers { sigaddset(&set, number) }
    pthread_sigmask(SIG_UNBLOCK, &set, nil)
  }

  /// Blocks until a signal has been caught.
  func next() -> TrappedSignal {
    var message: Int32 = 0
    while read(descriptor, &message, MemoryLayout<Int32>.size) < 0 {
      precondition(errno == EINTR, "the trap's pipe stays open")
    }
    return TrappedSignal(abs(message), isTyped: message < 0)
  }
}
