import Raft
import Store
import Synchronization

/// Jobs of the thread that writes the state database, done in order.
enum StateJob: Sendable {
  /// Writes and commits what was applied.
  case commit
  case makeDurable
  /// Removes some of the versions that a compaction has made superfluous.
  case removeCompacted
  /// Continues the index of the history, if nothing else is to be written.
  case index
  case defragment(completion: @Sendable (Result<Void, any Error>) -> Void)
}

/// The thread that writes the state database. Clients do not wait for it, since entries are applied in
/// memory, and the log restores what the database lacks.
final class StateWriter: Sendable {
  private let worker: SerialWorker<StateJob>

  init(
    store: KeyValueStore, environment: ClusterEnvironment,
    report: @escaping @Sendable (Applier.Report) -> Void
  ) {
    let hasFailed = Atomic(false)
    let work = StateWork(
      store: store, elapsed: stopwatch(environment.clock), release: environment.releaseMemory,
      report: report)
    worker = SerialWorker(queue: environment.makeQueue("configsync.state")) { jobs, worker in
      guard !hasFailed.load(ordering: .relaxed) else { return }
      do {
        try work.run(jobs)
        guard !worker.areMoreWaiting, store.pendingBytes == 0 else { return }
        if try store.continueIndex() { worker.submit(.index) } else { work.releaseMemory() }
      } catch {
        hasFailed.store(true, ordering: .relaxed)
        report(.failed(error))
      }
    }
  }

  func submit(_ job: StateJob) { worker.submit(job) }

  /// Begins a commit, unless the thread is busy. The next commit then writes the changes.
  func commitIfIdle() { if worker.isIdle { worker.submit(.commit) } }

  /// Ends the thread after a last commit, so that the database has all that the member has applied.
  func finish() { worker.finish(with: .commit) }
}

/// The work of a `StateWriter`.
private final class StateWork: Sendable {
  /// Bytes of written changes after which freed memory is returned to the system.
  private static let releasedBytes = 32 << 20

  private let store: KeyValueStore
  private let elapsed: @Sendable () -> Duration
  private let release: @Sendable () -> Void
  private let report: @Sendable (Applier.Report) -> Void
  /// Bytes of the changes written since memory was last returned.
  private let writtenBytes = Atomic(0)

  init(
    store: KeyValueStore, elapsed: @escaping @Sendable () -> Duration,
    release: @escaping @Sendable () -> Void, report: @escaping @Sendable (Applier.Report) -> Void
  ) {
    (self.store, self.elapsed, self.release, self.report) = (store, elapsed, release, report)
  }

  func run(_ jobs: [StateJob]) throws {
    for job in jobs {
      switch job {
      case .commit: try commit()
      case .index: break
      case .makeDurable:
        report(.durable(LogIndex(try store.makeDurable().appliedIndex)))
      case .removeCompacted:
        try store.removeCompacted()
        try store.checkpointIfDue()
        report(.removedCompacted)
      case .defragment(let completion):
        completion(Result { try store.defragment() })
      }
    }
  }

  /// Empties the writer's page cache, which would otherwise grow with the database up to its limit.
  ///
  /// Also returns freed memory to the system, if enough was written since the last time. The changes of a
  /// large commit leave much of it, which the allocator would keep for a while.
  func releaseMemory() {
    store.releaseCache()
    guard writtenBytes.load(ordering: .relaxed) >= StateWork.releasedBytes else { return }
    writtenBytes.store(0, ordering: .relaxed)
    release()
  }

  private func commit() throws {
    let start = elapsed()
    writtenBytes.add(store.pendingBytes, ordering: .relaxed)
    if try store.commit() {
      report(.committed(elapsed() - start))
      report(.sized(try store.sizes().used))
    }
    try store.checkpointIfDue()
  }
}
