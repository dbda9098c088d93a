import Synchronization

/// A submitted job that the caller does or hands over. The caller must call one of the two closures
/// soon, since later jobs wait for this one.
struct CallerJob: Sendable {
  /// Does this job, and no other, on the calling thread.
  var run: @Sendable () -> Void
  /// Leaves the job to the worker's thread.
  var handOver: @Sendable () -> Void
}

/// Does blocking jobs in order, never two at a time. All waiting jobs are taken together, so that
/// one sync or one database transaction serves many.
///
/// The worker has a thread of its own. A caller that may wait can do a job itself
/// (`submitForCaller`), which saves the switch to that thread and back.
final class SerialWorker<Job: Sendable>: Sendable {
  private struct State {
    var jobs: [Job] = []
    var isScheduled = false
    var isRunning = false
    var hasFinished = false
  }

  private let queue: any WorkQueue
  private let state = Mutex(State())
  private let work: @Sendable (_ jobs: [Job], _ worker: SerialWorker) -> Void

  init(
    queue: any WorkQueue,
    work: @escaping @Sendable (_ jobs: [Job], _ worker: SerialWorker) -> Void
  ) {
    self.queue = queue
    self.work = work
  }

  func submit(_ job: Job) {
    let mustSchedule = state.withLock { state in
      state.jobs.append(job)
      defer { state.isScheduled = true }
      return !state.isScheduled
    }
    if mustSchedule { queue.async { self.drain() } }
  }

  /// Submits a job that the caller then does or hands over. Returns nil if the worker is busy; the
  /// worker then does this job, too.
  func submitForCaller(_ job: Job) -> CallerJob? {
    let (isFree, mustSchedule) = state.withLock { state in
      state.jobs.append(job)
      defer { state.isScheduled = true }
      return (!state.isScheduled && !state.isRunning, !state.isScheduled)
    }
    if isFree {
      return CallerJob(
        run: { self.queue.run { self.drain(atMost: 1) } },
        handOver: { self.queue.async { self.drain() } })
    }
    if mustSchedule { queue.async { self.drain() } }
    return nil
  }

  /// True if all submitted jobs are done. It stays true until the next submission.
  var isIdle: Bool { state.withLock { !$0.isScheduled && !$0.isRunning } }

  /// True if further jobs wait. For use by the job that is under way.
  var areMoreWaiting: Bool { state.withLock { !$0.jobs.isEmpty } }

  /// Returns once all submitted jobs are done, including those that a caller has not begun. Jobs
  /// submitted later are dropped.
  ///
  /// - Parameter last: a job to do after all others. A simulated queue that has ended would keep a
  ///   submitted one, and its member, for ever.
  func finish(with last: Job? = nil) {
    queue.end {
      if let last { state.withLock { $0.jobs.append(last) } }
      // Jobs may wait behind one that its caller never began.
      drain()
      state.withLock { $0.hasFinished = true }
    }
  }

  /// Does up to `limit` waiting jobs. A caller does one and leaves the rest to the
  /// worker's thread, since it has other work.
  private func drain(atMost limit: Int = .max) {
    let (jobs, areMoreLeft) = state.withLock { state -> ([Job], Bool) in
      guard !state.hasFinished else { return ([], false) }
      let taken = Array(state.jobs.prefix(limit))
      state.jobs.removeFirst(taken.count)
      state.isScheduled = !state.jobs.isEmpty
      state.isRunning = !taken.isEmpty
      return (taken, state.isScheduled)
    }
    // The queue is serial, so these jobs begin only after this call has returned.
    if areMoreLeft { queue.async { self.drain() } }
    guard !jobs.isEmpty else { return }
    work(jobs, self)
    state.withLock { $0.isRunning = false }
  }
}
