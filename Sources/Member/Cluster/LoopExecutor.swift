import Dispatch

/// Runs the member's clock on a thread of its own. The clock runs the member loop at each tick, so
/// work that blocks the shared pool, such as a long read of the store, can't delay heartbeats.
final class LoopExecutor: TaskExecutor {
  private let queue = DispatchQueue(label: "configsync.loop")

  func enqueue(_ job: consuming ExecutorJob) {
    let job = UnownedJob(job)
    let executor = asUnownedTaskExecutor()
    queue.async { job.runSynchronously(on: executor) }
  }
}
