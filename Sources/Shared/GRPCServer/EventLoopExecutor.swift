import NIOCore
import Synchronization

/// An executor that runs tasks on the thread of an event loop. A call that never blocks is decoded,
/// answered and written there without a change of threads, and answers of the same turn leave
/// together.
final class EventLoopExecutor: TaskExecutor {
  private enum Job {
    case task(UnownedJob)
    case work(@Sendable () -> Void)
  }

  private struct State {
    /// False once the loop is about to stop; later jobs run on the shared thread pool.
    var isOpen = true
    /// The jobs that the loop has been asked to run. A task or a stream has at most one, so the limit of
    /// calls bounds them.
    var jobs: [Job] = []
  }

  private let loop: any EventLoop
  private let state = Mutex(State())

  init(_ loop: any EventLoop) { self.loop = loop }

  func enqueue(_ job: consuming ExecutorJob) {
    let job = UnownedJob(job)
    if !add(.task(job)) { globalConcurrentExecutor.enqueue(job) }
  }

  /// Runs work on the loop, in order with the jobs of tasks. Returns false if the executor is closed.
  func schedule(_ work: @escaping @Sendable () -> Void) -> Bool { add(.work(work)) }

  private func add(_ job: Job) -> Bool {
    state.withLock { state in
      guard state.isOpen else { return false }
      // The lock makes sure that the loop gets no job after `close` has returned.
      if state.jobs.isEmpty { loop.execute { self.runJobs() } }
      state.jobs.append(job)
      return true
    }
  }

  private func runJobs() {
    let jobs = state.withLock { exchange(&$0.jobs, with: []) }
    for job in jobs {
      switch job {
      case .task(let job): job.runSynchronously(on: asUnownedTaskExecutor())
      case .work(let work): work()
      }
    }
  }

  /// Sends all later jobs to the shared thread pool. The owner calls this before the loop stops.
  func close() { state.withLock { $0.isOpen = false } }
}

/// The executors of an event loop group, one for each loop.
final class EventLoopExecutors: Sendable {
  private let executors: [ObjectIdentifier: EventLoopExecutor]

  init(_ group: some EventLoopGroup) {
    executors = Dictionary(
      uniqueKeysWithValues: group.makeIterator().map {
        (ObjectIdentifier($0), EventLoopExecutor($0))
      })
  }

  subscript(_ loop: any EventLoop) -> EventLoopExecutor? { executors[ObjectIdentifier(loop)] }

  func close() { for executor in executors.values { executor.close() } }
}
