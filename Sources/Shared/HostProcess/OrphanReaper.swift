import CProcess
import Foundation
import Synchronization

/// The children that `ChildProcess` has started and not reaped yet.
///
/// The lock is held while a child starts, so that the reaper can't mistake it for an orphan.
let ownChildren = Mutex<Set<pid_t>>([])

/// A thread that reaps orphans when this process is process 1, as it is in a container, or adopts them.
///
/// The kernel makes process 1 the parent of every orphan, such as the helpers of a fetch that timed
/// out. The exit status of a `ChildProcess` is left to its owner.
package enum OrphanReaper {
  /// Pause while this process has no children, since waitid(2) does not block then.
  private static let idlePause: TimeInterval = 0.25
  /// Pause in which the owner of an exited child reaps it.
  private static let ownerPause: TimeInterval = 0.01

  private static let isStarted: Atomic<Bool> = Atomic(false)

  /// Starts the thread, unless it is running.
  package static func start() {
    guard !isStarted.exchange(true, ordering: .relaxed) else { return }
    Thread.detachNewThread {
      while true { reapNext() }
    }
  }

  private static func reapNext() {
    var status: siginfo_t = siginfo_t()
    guard waitid(P_ALL, 0, &status, WEXITED | WNOWAIT) == 0 else {
      return Thread.sleep(forTimeInterval: idlePause)
    }
    let id: pid_t = status._sifields._sigchld.si_pid
    let isReaped: Bool = ownChildren.withLock { !$0.contains(id) && waitpid(id, nil, WNOHANG) > 0 }
    if !isReaped { Thread.sleep(forTimeInterval: ownerPause) }
  }
}
