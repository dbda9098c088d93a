import Raft
import RaftLog
import Synchronization

/// Work of the log thread for one `Ready`.
struct LogJob: Sendable {
  var reset: SnapshotMark?
  var hardState: HardState?
  var entries: [Entry] = []
  /// Epoch of the `Ready`, reported together with `entries`.
  var epoch: UInt64 = 0
  /// Messages that may leave only once the fields above are durable.
  var promises: [Message] = []
  var compact: SnapshotMark?
  /// True if the log again holds everything that it had lost.
  var isWhole = false

  /// True for a single small entry. The log makes it durable with one sync, unless a new segment
  /// begins.
  var isSmall: Bool {
    guard reset == nil, compact == nil, !isWhole, entries.count == 1 else { return false }
    return entries[0].payload.count <= LogJob.smallBytes
  }
  private static let smallBytes = 8 << 10

  var writesNothing: Bool {
    reset == nil && hardState == nil && entries.isEmpty && compact == nil && !isWhole
  }
}

/// Writes the log on a thread of its own. Jobs that wait are written with one sync.
///
/// The promises of a job are messages, such as votes, that may leave only once the job's data can't
/// be lost any more. That is so when a tail marker covers the data: the log is sealed. A small write
/// seals itself. After a larger one, if more jobs wait, the next write seals it with its own sync,
/// so that a busy log needs one sync per write.
final class LogWriter: Sendable {
  struct Reports: Sendable {
    var send: @Sendable ([Message]) -> Void
    /// Called with the last entry and the epoch of each job that has become durable.
    var persisted: @Sendable ([(last: Entry, epoch: UInt64)]) -> Void
    /// Stopwatch by which writes are timed.
    var elapsed: @Sendable () -> Duration
    /// Called with the duration of a write, including its sync.
    var wrote: @Sendable (Duration) -> Void
    var wasReset: @Sendable (SnapshotMark) -> Void
    var failed: @Sendable (any Error) -> Void
  }

  private let worker: SerialWorker<LogJob>
  private let send: @Sendable ([Message]) -> Void
  private let health: Health

  /// Duration of a write above which a thread with other work must not write the log.
  private static let shortWrite = Duration.milliseconds(2)

  init(_ log: SegmentedLog, queue: any WorkQueue, reports: Reports) {
    let health = Health()
    let writing = Mutex(Writing(log: log, reports: reports, health: health))
    (send, self.health) = (reports.send, health)
    worker = SerialWorker(queue: queue) { jobs, worker in
      writing.withLock { $0.run(jobs, { worker.areMoreWaiting }) }
    }
  }

  /// Submits a job; must be called by one thread at a time. If the job writes nothing and the
  /// worker is idle, its promises leave at once: the answer to a heartbeat need not pass the log
  /// thread.
  func submit(_ job: LogJob) {
    if job.writesNothing, worker.isIdle, !health.hasFailed {
      send(job.promises)
    } else {
      worker.submit(job)
    }
  }

  /// Submits a job that the caller then does itself or hands over at a time of its choice. Returns
  /// nil if the worker is busy; the worker then does this job, too.
  func submitForCaller(_ job: LogJob) -> CallerJob? { worker.submitForCaller(job) }

  /// True if recent writes were so short that a thread with other work may do the next one.
  var isQuick: Bool { health.writeTime <= LogWriter.shortWrite }

  func finish() { worker.finish() }

  private final class Health: Sendable {
    private let failure = Atomic(false)
    private let nanoseconds = Atomic<Int64>(0)

    /// True once the log can't be written. No promise leaves after that.
    var hasFailed: Bool { failure.load(ordering: .acquiring) }
    func fail() { failure.store(true, ordering: .releasing) }

    /// Half-life of `writeTime`, in writes.
    private static let memory: Int64 = 256

    /// Duration of the longest recent write, including its sync. Each later write lowers it a
    /// little.
    var writeTime: Duration { .nanoseconds(nanoseconds.load(ordering: .relaxed)) }
    func wrote(in time: Duration) {
      let longest = nanoseconds.load(ordering: .relaxed)
      let faded = longest - longest * 7 / (10 * Health.memory)
      nanoseconds.store(max(faded, Int64(time / .nanoseconds(1))), ordering: .relaxed)
    }
  }

  /// The log and the state of its jobs. The worker's queue lets only one thread at a time use it.
  private struct Writing {
    let log: SegmentedLog
    let reports: Reports
    let health: Health
    /// Jobs that are written and synced but not sealed, and so not reported yet.
    var unsealed: [LogJob] = []
    /// Reports of sealed jobs. They are sent at the end of a run, since the receiver may take long
    /// to handle them.
    var persisted: [(last: Entry, epoch: UInt64)] = []

    mutating func run(_ jobs: [LogJob], _ areMoreWaiting: () -> Bool) {
      guard !health.hasFailed else { return }
      do {
        var batch: [LogJob] = []
        for job in jobs {
          if job.reset != nil || job.compact != nil {
            try write(&batch)
            try seal()
            if let mark = job.reset {
              report()
              try log.reset(to: mark)
              reports.wasReset(mark)
            }
            if let mark = job.compact { try log.compact(to: mark) }
          }
          batch.append(job)
        }
        try write(&batch)
        if !areMoreWaiting() { try seal() }
        report()
      } catch {
        // After a failed write or sync the content of the disk is unknown, so no promise may leave.
        health.fail()
        reports.failed(error)
      }
    }

    private mutating func write(_ jobs: inout [LogJob]) throws {
      defer { jobs = [] }
      let hardState = jobs.last { $0.hardState != nil }?.hardState
      let entries = jobs.flatMap(\.entries)
      let isWhole = jobs.contains(where: \.isWhole)
      if hardState != nil || !entries.isEmpty || isWhole {
        let start = reports.elapsed()
        try log.append(hardState: hardState, entries: entries, isWhole: isWhole)
        let time = reports.elapsed() - start
        health.wrote(in: time)
        reports.wrote(time)
        release()
      }
      unsealed += jobs
      if log.isSealed { release() }
    }

    private mutating func seal() throws {
      try log.seal()
      release()
    }

    private mutating func report() {
      let done = persisted
      persisted = []
      if !done.isEmpty { reports.persisted(done) }
    }

    /// Sends the promises of the `unsealed` jobs, over which the log is sealed by then.
    private mutating func release() {
      let jobs = unsealed
      unsealed = []
      for job in jobs {
        if let last = job.entries.last { persisted.append((last: last, epoch: job.epoch)) }
      }
      let promises = jobs.flatMap(\.promises)
      if !promises.isEmpty { reports.send(promises) }
    }
  }
}
