import Raft
import Store
import Synchronization

/// Jobs of the state machine's thread, done in order.
enum ApplyJob: Sendable {
  case apply([Entry])
  case install(SnapshotMark)
  /// Checks a received snapshot and keeps it until `install`. `completion` gets the snapshot's
  /// membership, or nil if the snapshot is refused.
  case prepare(
    path: String, mark: SnapshotMark, completion: @Sendable (PlacedMembership?) -> Void)
  /// Reads the leases for the leader of this term.
  case readLeases(Term)
}

/// Applies committed entries on a thread of its own, then tells watchers and waiters.
final class Applier: Sendable {
  /// An event on the state machine's thread. The events are reported in order, before the next job.
  enum Report: Sendable {
    /// Entries were applied, and watchers have heard of them. Clients have not. `changesMembers` is true
    /// if one of the entries may have changed the members, with a command or without.
    case applied(LogIndex, [AppliedCommand], changesMembers: Bool)
    /// A snapshot has replaced the state.
    case installed(LogIndex)
    /// The applied entries were committed to the database, in the given time.
    case committed(Duration)
    /// The database is durable up to this index.
    case durable(LogIndex)
    /// The leases, read for the leader of the term.
    case leases(Term, [Lease])
    /// The hash of the state right after an integrity check.
    case hashed(LogIndex, UInt64)
    case removedCompacted
    /// The bytes of the database that hold data, after a commit.
    case sized(Int64)
    case refusedSnapshot(any Error)
    /// The state database has failed, so no further job is done.
    case failed(any Error)
  }

  private let worker: SerialWorker<ApplyJob>
  private let state: StateWriter
  private let store: KeyValueStore
  private let hub: WatchHub

  init(
    store: KeyValueStore, hub: WatchHub, environment: ClusterEnvironment,
    report: @escaping @Sendable (Report) -> Void
  ) {
    (self.store, self.hub) = (store, hub)
    let hasFailed = Atomic(false)
    let state = StateWriter(store: store, environment: environment, report: report)
    self.state = state
    let work = ApplyWork(store: store, hub: hub, environment: environment, report: report)
    let queue = environment.makeQueue("configsync.apply")
    worker = SerialWorker(queue: queue) { jobs, _ in
      guard !hasFailed.load(ordering: .relaxed) else { return }
      do {
        try work.run(jobs)
        if store.pendingBytes > Applier.pendingBytes { state.commitIfIdle() }
      } catch {
        hasFailed.store(true, ordering: .relaxed)
        report(.failed(error))
      }
    }
  }

  /// Size of the changes that the database lacks at which a commit is due. Ticks and readers often
  /// commit earlier.
  private static let pendingBytes = 8 << 20

  func submit(_ job: ApplyJob) { worker.submit(job) }
  func submit(_ job: StateJob) { state.submit(job) }

  /// Number of watches above which publishing a put takes too long for a caller.
  private static let fewWatches = 1_000

  /// Submits entries, and returns a job if the caller can apply them itself quickly and without
  /// blocking: a single small put, few watches of its key, and a database that is not far behind. If it returns nil, the
  /// worker's thread applies them.
  func applyForCaller(_ entries: [Entry]) -> CallerJob? {
    guard entries.count == 1, entries[0].kind == .command,
      Command.isSmallPut(
        entries[0].payload, where: { hub.recipients(of: $0) <= Applier.fewWatches }),
      store.isOpen
    else {
      submit(.apply(entries))
      return nil
    }
    return worker.submitForCaller(.apply(entries))
  }

  func finish() {
    worker.finish()
    state.finish()
  }
}

extension Entry {
  var isIntegrityCheck: Bool {
    kind == .command && Command.isIntegrityCheck(payload)
  }
}
