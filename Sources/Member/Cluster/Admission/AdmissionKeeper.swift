import Logging
import Raft
import RaftLog
import Synchronization

/// Owner of an `Admission`: sends its claims, and makes each decision durable before it takes effect.
final class AdmissionKeeper: Sendable {
  /// The effects of the decisions that are durable.
  private struct Published {
    var gate: PeerGate
    var isPending: Bool
    var refusal: StartError?
    /// True after a failed write, and after the member has stopped.
    var isClosed: Bool = false
    var pendingTicks: Int = 0
  }

  /// Election timeouts until a pending member first reports that it waits, and between reports.
  private static let firstReportTimeouts: Int = 3
  private static let reportTimeouts: Int = 30

  private let admission: Mutex<Admission>
  private let published: Mutex<Published>
  private let files: AdmissionFiles
  private let queue: any WorkQueue
  private let logger: Logger
  private let failStop: @Sendable (any Error) -> Void
  private let refused: @Sendable () -> Void

  /// Reads the admission of the data directory, or begins that of a new one.
  ///
  /// - Throws: `StartError` if the directory was refused; `LogError`.
  init(
    _ configuration: ClusterConfiguration, log: RaftRecovery, newID: DirectoryID,
    environment: ClusterEnvironment, logger: Logger,
    failStop: @escaping @Sendable (any Error) -> Void, refused: @escaping @Sendable () -> Void
  ) throws {
    let files = AdmissionFiles(configuration: configuration, disk: environment.disk)
    let admission: Admission = try files.open(log: log, newID: newID, logger: logger)
    self.admission = Mutex(admission)
    self.published = Mutex(
      Published(gate: admission.gate, isPending: admission.standing == .pending))
    self.files = files
    self.queue = environment.makeQueue("configsync.admission")
    self.logger = logger
    self.failStop = failStop
    self.refused = refused
  }

  var gate: PeerGate { published.withLock { $0.gate } }
  var isPending: Bool { published.withLock { $0.isPending } }
  var refusal: StartError? { published.withLock { $0.refusal } }

  /// Returns true if a message from `sender` may be handled. Otherwise the sender is asked soon.
  func accepts(from sender: MemberID) -> Bool {
    if gate.allows(sender) { return true }
    admission.withLock { $0.noteSender(sender) }
    return false
  }

  /// Sends the claims that are due.
  func tick(membership: Membership, transport: some Transport) {
    guard gate != .everyone else { return }
    for claim in admission.withLock({ $0.tick(membership: membership) }) {
      transport.send(claim) { [self] response in
        change({ $0.receive(response, to: claim) }, then: { _ in })
      }
    }
    reportWaiting()
  }

  /// Responds to another member's claim. A member that has stopped does not call `respond`.
  func witness(
    _ claim: DirectoryClaim, state: WitnessState, started: Set<MemberID>,
    respond: @escaping @Sendable (Testimony) -> Void
  ) {
    change({ $0.witness(claim, state: state, started: started) }, then: respond)
  }

  func noteConnection(from member: MemberID, membership: Membership) {
    guard !gate.allows(member) else { return }
    change({ $0.noteConnection(from: member, membership: membership) }, then: { _ in })
  }

  /// Waits for the writes in flight. Later claims and responses are ignored.
  func finish() {
    queue.end { published.withLock { $0.isClosed = true } }
  }

  private func change<Result: Sendable>(
    _ body: @escaping @Sendable (inout Admission) -> Result,
    then done: @escaping @Sendable (Result) -> Void
  ) {
    queue.async { [self] in
      guard published.withLock({ !$0.isClosed }) else { return }
      let previous: Admission = admission.withLock { $0 }
      let result: Result = admission.withLock { body(&$0) }
      let current: Admission = admission.withLock { $0 }
      do {
        try files.save(current, previous: previous)
      } catch {
        published.withLock { $0.isClosed = true }
        return failStop(error)
      }
      publish(current, previous: previous)
      done(result)
    }
  }

  private func publish(_ current: Admission, previous: Admission) {
    published.withLock { $0.gate = current.gate }
    for member in current.diverged.subtracting(previous.diverged).sorted() {
      logger.error(
        "ignoring a member that was bootstrapped separately: its log is not this cluster's",
        metadata: [
          "peer": "\(member)", "peerName": "\(files.configuration.displayName(of: member))",
        ])
    }
    guard current.standing != previous.standing else { return }
    if current.standing == .admitted {
      published.withLock { $0.isPending = false }
      logger.info(
        "the new data directory was admitted",
        metadata: ["by": "\(current.registry.origin.rawValue)"])
    } else {
      published.withLock { $0.refusal = files.refusal(of: previous) }
      refused()
    }
  }

  private func reportWaiting() {
    let timeout: Int = files.configuration.electionTicks
    let isDue: Bool = published.withLock { published in
      guard published.isPending else { return false }
      published.pendingTicks += 1
      return published.pendingTicks % (AdmissionKeeper.reportTimeouts * timeout)
        == AdmissionKeeper.firstReportTimeouts * timeout
    }
    guard isDue else { return }
    let unreachable: [MemberID] = admission.withLock { $0.unreachable }
    logger.warning(
      "the data directory is new: waiting for more members to confirm that this is a first start",
      metadata: [
        "unreachable": "\(unreachable)",
        "unreachableNames": "\(files.configuration.displayNames(of: unreachable))",
      ])
  }
}
