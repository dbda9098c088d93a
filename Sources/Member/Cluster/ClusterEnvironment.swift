import Dispatch
import Glibc
package import Raft
package import RaftLog
package import Store

/// Surroundings of a member: the real machine, or a simulation that runs the same code in one
/// thread with its own clock, disk and random numbers.
package struct ClusterEnvironment: Sendable {
  package var disk: any Disk
  package var clock: any Clock<Duration>
  /// Executor of the member's own tasks, above all its ticks.
  package var executor: any TaskExecutor
  /// Runs a turn of the member loop on the calling thread: at once, or after the work that the
  /// thread has queued, so that one turn serves all events that arrive together.
  package var runSoon: @Sendable (@escaping @Sendable () -> Void) -> Void = { $0() }
  /// Returns true if a thread that may wait for the disk runs callers' jobs itself, and false if it
  /// leaves them to another thread.
  package var runsCallerJobs: @Sendable () -> Bool = { true }
  /// Creates a thread for blocking work; the argument is its name.
  package var makeQueue: @Sendable (String) -> any WorkQueue
  /// Seed of request numbers, ids and election timeouts. It must differ between starts.
  package var seed: UInt64
  /// Salt of a log that is created by this start. Clients see ids drawn from `seed`, so the salt
  /// must not be derived from it.
  package var logSalt: UInt64
  /// Returns seconds since 1970. State that members must agree on must not depend on it.
  package var wallClock: @Sendable () -> Int64 = { Int64(time(nil)) }
  /// Returns freed memory to the system. It is called after many changes, when the member has nothing to write.
  package var releaseMemory: @Sendable () -> Void = {}
  /// Called with the Raft core after each turn of the loop.
  package var observe: (@Sendable (RaftNode) -> Void)?
  /// Called with applied entries and their results.
  package var observeApplied: (@Sendable ([Entry], [AppliedCommand]) -> Void)?
  /// Called when a snapshot has replaced the state.
  package var observeInstalled: (@Sendable (SnapshotMark) -> Void)?

  package init(
    disk: any Disk, clock: any Clock<Duration>, executor: any TaskExecutor,
    makeQueue: @escaping @Sendable (String) -> any WorkQueue, seed: UInt64,
    logSalt: UInt64,
    observe: (@Sendable (RaftNode) -> Void)? = nil,
    observeApplied: (@Sendable ([Entry], [AppliedCommand]) -> Void)? = nil
  ) {
    self.disk = disk
    self.clock = clock
    self.executor = executor
    self.makeQueue = makeQueue
    self.seed = seed
    self.logSalt = logSalt
    self.observe = observe
    self.observeApplied = observeApplied
  }

  /// Returns the environment of the real machine.
  package static func machine() -> ClusterEnvironment {
    ClusterEnvironment(
      disk: FileDisk(), clock: ContinuousClock(), executor: LoopExecutor(),
      makeQueue: { ThreadQueue(label: $0) }, seed: .random(in: 0...(.max)),
      logSalt: .random(in: 1...(.max)))
  }
}

/// Returns a function that tells how much time of `clock` has passed since this call.
func stopwatch(_ clock: some Clock<Duration>) -> @Sendable () -> Duration {
  let start = clock.now
  return { start.duration(to: clock.now) }
}

/// A serial queue: runs closures one after the other, in order.
package protocol WorkQueue: Sendable {
  func async(_ work: @escaping @Sendable () -> Void)
  /// Runs a closure on the calling thread once all earlier closures are done. A closure of this
  /// queue must not call it.
  func run(_ work: () -> Void)
  /// Runs the last closure of the queue, as `run` does.
  func end(_ work: () -> Void)
}

/// A serial queue with a thread of its own.
struct ThreadQueue: WorkQueue {
  private let queue: DispatchQueue

  init(label: String) { queue = DispatchQueue(label: label) }

  func async(_ work: @escaping @Sendable () -> Void) { queue.async(execute: work) }
  func run(_ work: () -> Void) { queue.sync(execute: work) }
  func end(_ work: () -> Void) { queue.sync(execute: work) }
}
