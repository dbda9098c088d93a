import CProcess
import Foundation
import Synchronization

/// The processes that a program leaves behind. They would keep its ports and its former configuration.
package struct Orphans: Sendable {
  private static let lookPause = Duration.milliseconds(20)

  /// Children that a shell has left to this process by `exec`. They are not the program's.
  private let inherited = Orphans.children()

  /// Lets this process adopt all orphans below it from now on.
  package init() { cprocess_adopt_orphans() }

  /// The children that this process has started or adopted since `init`, and has not reaped.
  var current: Set<pid_t> { Orphans.children().subtracting(inherited) }

  /// Sends SIGTERM to each orphan, and SIGKILL after `patience`. Returns once all are reaped, or can't be signalled.
  ///
  /// A running `ChildProcess` is left to its owner.
  package func end(within patience: Duration) async {
    let deadline = ContinuousClock.now + patience
    var told: Set<pid_t> = []
    repeat {
      // The lock keeps the reaper from removing an orphan before its children are listed.
      let left: Int = ownChildren.withLock { own in
        // The children of an orphan that ends are orphans in the next round.
        current.subtracting(own).count { id in
          waitpid(id, nil, WNOHANG) == id
            || kill(id, told.insert(id).inserted ? SIGTERM : .now > deadline ? SIGKILL : 0) == 0
        }
      }
      if left == 0 { return }
    } while (try? await Task.sleep(for: Orphans.lookPause)) != nil
  }

  private static func children() -> Set<pid_t> {
    // A process may end while it is listed, and without /proc none is known.
    let names = (try? FileManager.default.contentsOfDirectory(atPath: "/proc")) ?? []
    return Set(names.compactMap { pid_t($0) }).filter { id in
      var status = siginfo_t()
      return waitid(P_PID, id_t(id), &status, WEXITED | WNOHANG | WNOWAIT) == 0
    }
  }
}
