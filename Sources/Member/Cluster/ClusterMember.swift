package import Logging
package import Raft
import RaftLog
package import Store
import Synchronization

/// State of a member, as it reports it.
package struct MemberStatus: Hashable, Sendable {
  package var leadership = Leadership(term: .zero, leader: nil)
  package var lastIndex: LogIndex = .zero
  package var commitIndex: LogIndex = .zero
  package var appliedIndex: LogIndex = .zero
  /// Voters and learners by the newest membership entry, committed or not.
  package var membership = Membership.unknown
  /// Members that this member has read from its store or log; empty while it knows only the
  /// contacts of its configuration.
  package var roster: [Peer] = []
  /// True if this member's state differs from that of the others. It then serves no client, and
  /// leads only if no other member can be elected.
  package var isFenced = false
  /// The size of the state's data when it was last measured.
  var databaseBytes: Int64 = 0
}

extension MemberStatus {
  /// Creates the status of a member that has just opened its log.
  init(_ recovered: RaftRecovery) {
    self.init()
    appliedIndex = recovered.applied
    lastIndex = recovered.entries.last?.index ?? recovered.base.index
    leadership.term = recovered.hardState.term
  }
}

/// A member of the cluster: the loop that drives `RaftNode`, and the requests of clients.
///
/// The loop never waits for a disk. The log and the state machine have a thread each; small jobs
/// are instead done, after the turn, by the thread that ran the loop (`CallerJob`). Both report
/// through the inbox, which also decides which thread runs the loop. `run()` returns when its task
/// is cancelled.
package final class ClusterMember: Sendable, TransportDelegate {
  enum Phase {
    case opened(SegmentedLog, RaftRecovery)
    case running(RunningParts)
    case stopped
  }

  /// Parts that a member has only while it runs.
  struct RunningParts {
    var applier: Applier
    var transport: any Transport
  }

  package let configuration: ClusterConfiguration
  package let store: KeyValueStore
  package let hub: WatchHub
  let logger: Logger
  let inbox: Inbox
  let waiters: Mutex<Waiters>
  let published: Mutex<MemberStatus>
  /// Signals each tick at which the member knows no leader.
  let leaderlessTicks = Broadcast()
  let environment: ClusterEnvironment
  let numbers: MemberNumbers
  private let lock: any DirectoryHold
  let phase: Mutex<Phase>
  let leaseClock: Mutex<LeaseClock>
  let tokens: Mutex<TokenTable>
  let counting = Mutex(MemberCounts())
  /// Members and ids of removed members, as of the applied entries.
  let roll: Mutex<(members: [StoredMember], removed: Set<UInt64>)>
  /// Last index of the log when this member started. Tokens admitted up to it may have expired, and
  /// are ignored.
  let lastIndexAtStart: LogIndex
  /// Lease questions of other members that are being answered.
  let leaseQuestions: Slots
  /// Reads of the whole database that are under way.
  let wholeReads: Slots
  let admission: AdmissionKeeper
  let isBehindSinceCreation = Atomic<Bool>(false)
  /// Term of the log at the start if the log was blank; nil otherwise.
  let blankTerm: Term?
  let failStop: @Sendable (any Error) -> Void
  let removed: @Sendable () -> Void

  /// Opens the data directory, and creates or repairs its files. Nothing is sent before `run`.
  ///
  /// - Parameters:
  ///   - failStop: called when the log or the state database fails. It must end the process, since
  ///     the member can't promise anything any more.
  ///   - removed: called, maybe more than once, when this member learns that it was removed from
  ///     the cluster, or that the other members refuse its data directory (`refusal`).
  package init(
    _ configuration: ClusterConfiguration, environment: ClusterEnvironment = .machine(),
    logger: Logger, failStop: @escaping @Sendable (any Error) -> Void,
    removed: @escaping @Sendable () -> Void = {}
  ) throws {
    self.configuration = configuration
    self.environment = environment
    self.logger = logger
    self.failStop = failStop
    self.removed = removed
    let directory = configuration.dataDirectory
    lock = try environment.disk.lock(directory: directory)
    let identity = LogIdentity(cluster: configuration.clusterID, member: configuration.id)
    let opened = try SegmentedLog.open(
      directory: directory + "/log", identity: identity,
      limits: configuration.limits.segments, disk: environment.disk,
      salt: environment.logSalt)
    // Opened before the identity is written: the store refuses a state that was restored for
    // another cluster.
    store = try DiskRoom(of: directory).explaining {
      try KeyValueStore(directory: directory + "/state", cluster: configuration.clusterID)
    }
    try ClusterMember.begin(configuration, log: opened, on: environment.disk)
    let found = try ClusterMember.follow(store, opened)
    try store.recoverInstallation(logBase: found.base.index.rawValue)
    if !configuration.founders.isEmpty { try ClusterMember.found(configuration, in: store) }
    let recovered = try MemberRecovery(log: opened.log, found: found, store: store)
      .run()
    try store.removeLeftovers()
    phase = Mutex(.opened(opened.log, recovered))
    leaseQuestions = Slots(limit: configuration.limits.leaseQuestions)
    wholeReads = Slots(limit: configuration.limits.wholeReads)
    roll = Mutex((try store.members(), try store.removedMembers()))
    hub = WatchHub(store: store)
    inbox = Inbox(
      limit: configuration.limits.inboxEvents, queue: environment.makeQueue("configsync.loop"),
      soon: environment.runSoon)
    var names = SeededNames(state: environment.seed)
    waiters = Mutex(
      Waiters(firstRead: names.next(), proposalBytes: configuration.limits.proposalBytes))
    numbers = MemberNumbers(member: configuration.id.rawValue, names)
    admission = try AdmissionKeeper(
      configuration, log: recovered, newID: DirectoryID(numbers.nextRandom()),
      environment: environment, logger: logger, failStop: failStop, refused: removed)
    blankTerm = recovered.isBlank ? recovered.hardState.term : nil
    leaseClock = Mutex(
      LeaseClock(
        checkpointInterval: configuration.leaseCheckpointInterval,
        electionTimeout: configuration.electionTimeout))
    tokens = Mutex(TokenTable(lifetime: configuration.tokenTicks))
    lastIndexAtStart = recovered.entries.last?.index ?? recovered.base.index
    var status = MemberStatus(recovered)
    status.isFenced = try store.isFenced(configuration.id.rawValue)
    status.databaseBytes = try store.sizes().used
    published = Mutex(status)
    report(opened.recovered)
  }

  package var status: MemberStatus { published.withLock { $0 } }

  /// Nil unless this member runs.
  var running: RunningParts? {
    phase.withLock { phase in
      if case .running(let parts) = phase { parts } else { nil }
    }
  }

  // MARK: - Requests of clients

  /// Proposes a change and waits until this member has applied it.
  ///
  /// - Parameters:
  ///   - caller: the client whose permissions are checked, as they are when the change is applied.
  ///   - queued: is called once the change is ahead of any that this member proposes later; not if it is
  ///     refused before.
  /// - Throws: `ClusterError.timedOut` if the change was not applied in time. It may still take
  ///   effect later.
  package func propose(
    _ action: Command.Action, for caller: Caller = .cluster,
    changing change: MembershipChange? = nil, queued: () -> Void = {}
  ) async throws(ClusterError) -> Outcome {
    let request = numbers.nextRequest()
    if caller.user != nil, store.auth.bars(caller) {
      return Outcome(refusing: request, with: .auth(.permissionDenied), at: store.current.revision)
    }
    let number = request.number
    let payload = Command(request: request, caller: caller, action: action).encoded()
    let limit = configuration.limits.commandBytes
    guard payload.count <= limit else { throw .tooLarge(bytes: payload.count, limit: limit) }
    let backlog = configuration.limits.applyBacklog
    guard published.withLock({ $0.committed <= $0.applied + backlog }) else {
      throw .overloaded
    }
    let result = await withCheckedContinuation { continuation in
      let joined = waiters.withLock {
        $0.add(
          continuation, number: number, bytes: payload.count, ticks: configuration.requestTicks)
      }
      switch joined {
      case .closed: continuation.resume(returning: .failure(.stopped))
      case .full: continuation.resume(returning: .failure(.overloaded))
      case .waits:
        let proposal = Proposal(id: number, payload: payload, change: change)
        if !inbox.offer(.raft(.proposed([proposal]))) { fail(number, with: .overloaded) }
        queued()
      }
    }
    if case .failure = result { counting.withLock { $0.failedProposals += 1 } }
    return try result.get()
  }

  /// Waits until this member has applied everything that was committed before the call. A read of
  /// the store is then linearizable.
  package func readBarrier() async throws(ClusterError) {
    let result = await withCheckedContinuation { continuation in
      switch waiters.withLock({ $0.add(continuation, ticks: configuration.requestTicks) }) {
      case .first: inbox.post(.readsWaiting)
      case .further: break
      case .closed: continuation.resume(returning: .failure(.stopped))
      }
    }
    try result.get()
  }

  func fail(_ number: UInt64, with error: ClusterError) {
    waiters.withLock { $0.takeProposal(number) }?.resume(returning: .failure(error))
  }

  // MARK: - Deliveries of the transport

  package func received(_ messages: [Message]) {
    let events: [LoopEvent] = messages.compactMap { message in
      admission.accepts(from: message.from) ? .raft(.received(message)) : nil
    }
    // A full inbox loses messages, as the network may. Raft sends them again.
    if !events.isEmpty { _ = inbox.offer(events, mayWait: environment.runsCallerJobs()) }
  }

  package func unreachable(_ member: MemberID) {
    _ = inbox.offer(.raft(.unreachable(member)))
  }

  package func selfReport() -> PeerReport {
    var (report, status) = (PeerReport(format: Schema.version), status)
    (report.applied, report.databaseBytes) = (status.appliedIndex, status.databaseBytes)
    report.upSeconds =
      (configuration.heartbeatInterval * waiters.withLock(\.tick)).components.seconds
    return report
  }

  package func incomingSnapshotPath(from member: MemberID) -> String {
    store.incomingPath(from: member.rawValue)
  }

  package func receivedSnapshot(
    from member: MemberID, term: Term, mark: SnapshotMark, path: String,
    accepted: @escaping @Sendable (Bool) -> Void
  ) {
    let own = configuration.id
    let job = ApplyJob.prepare(path: path, mark: mark) { [inbox] membership in
      if let membership {
        let body = Message.Body.installSnapshot(mark: mark, membership: membership)
        inbox.post(
          .raft(.received(Message(from: member, to: own, term: term, body: body))))
      }
      accepted(membership != nil)
    }
    guard let running, admission.accepts(from: member) else { return accepted(false) }
    running.applier.submit(job)
  }
}
