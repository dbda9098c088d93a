import Raft
import Synchronization

/// Events of the member loop, handled in order.
enum LoopEvent: Sendable {
  case raft(Event)
  /// Everything through this index is applied. `changesMembers` is true if an applied entry may
  /// have changed the members.
  case applied(LogIndex, changesMembers: Bool)
  /// Everything through this index is durable in the state machine.
  case durable(LogIndex)
  /// The state machine has removed some compacted versions.
  case removedCompacted
  /// Size of the database: bytes that hold data.
  case sized(Int64)
  /// Hash of this member's state right after the integrity check at this index.
  case hashed(LogIndex, UInt64)
  /// Fitness of this member to lead: false while it is fenced.
  case isFit(Bool)
  /// Reads have come for which the leader has not been asked yet.
  case readsWaiting
  case stop
}

extension [LoopEvent] {
  /// Returns the events with consecutive proposals joined, so that one message carries many of them.
  ///
  /// - Parameter limit: the payload bytes up to which proposals are joined.
  func joiningProposals(limit: Int) -> [LoopEvent] {
    guard count > 1 else { return self }
    var (events, joined, bytes) = ([LoopEvent](), [Proposal](), 0)
    func endRun() {
      if !joined.isEmpty { events.append(.raft(.proposed(joined))) }
      (joined, bytes) = ([], 0)
    }
    for event in self {
      guard case .raft(.proposed(let proposals)) = event else {
        endRun()
        events.append(event)
        continue
      }
      let size = proposals.reduce(0) { $0 + $1.payload.count }
      if bytes + size > limit { endRun() }
      joined += proposals
      bytes += size
    }
    endRun()
    return events
  }
}

/// Consumer of the events of an inbox: the member loop.
protocol InboxReader: Sendable {
  /// Handles events without blocking.
  ///
  /// - Parameter mayWait: if true, the turn may return a `CallerJob`: blocking work for the calling
  ///   thread.
  mutating func turn(_ events: [LoopEvent], mayWait: Bool) -> Turn
}

struct Turn {
  /// True if the loop takes more events.
  var goesOn = true
  /// Work for the thread that ran the turn, once other threads may run the loop.
  var callerJob: CallerJob?
}

/// Queue of the member loop. It also decides which thread runs the loop.
///
/// The loop has no thread of its own. A thread that adds an event runs the loop over all waiting
/// events, unless another thread is running it; that one then handles the new event too (flat
/// combining: Hendler, Incze, Shavit and Tzafrir 2010). No thread has to be woken for an event. The
/// loop itself never waits for a disk: blocking work that a turn leaves is done after the turn, by
/// its thread, if that may wait.
final class Inbox: Sendable {
  private struct State {
    var events: [LoopEvent] = []
    var hasTick = false
    var phase = Phase.waiting
    /// True while a thread runs the loop. That thread looks for new events before it stops.
    var isRunning = false
    /// True from the moment a thread is chosen to run the loop until the loop runs.
    var isDue = false
    var stopped: CheckedContinuation<Void, Never>?
  }

  private enum Phase { case waiting, started, stopped }

  /// Turns after which a thread that added an event returns to its own work.
  private static let turnsInARow = 16

  private let limit: Int
  private let state = Mutex(State())
  private let reader = Mutex<(any InboxReader)?>(nil)
  private let soon: @Sendable (@escaping @Sendable () -> Void) -> Void
  private let queue: any WorkQueue

  /// - Parameters:
  ///   - limit: number of waiting events at which `offer` refuses more.
  ///   - queue: runs the turns that are left when a calling thread returns to its own work.
  ///   - soon: runs a turn on the calling thread, at once or after the work that is queued there.
  init(
    limit: Int, queue: any WorkQueue,
    soon: @escaping @Sendable (@escaping @Sendable () -> Void) -> Void
  ) {
    self.limit = limit
    self.soon = soon
    self.queue = queue
  }

  // MARK: - Bringing events

  /// Adds events that may be lost; returns false if the queue is full.
  func offer(_ event: LoopEvent) -> Bool { add([event], limit: limit) }
  func offer(_ events: [LoopEvent], mayWait: Bool = false) -> Bool {
    add(events, limit: limit, mayWait: mayWait)
  }

  /// Adds events that must not be lost: reports of this member's log and state machine.
  func post(_ event: LoopEvent) { _ = add([event], limit: .max) }
  func post(_ events: [LoopEvent]) { _ = add(events, limit: .max) }

  /// Adds an event without running the loop. It is handled with the next event or tick.
  func leave(_ event: LoopEvent) {
    state.withLock { state in
      if state.phase != .stopped { state.events.append(event) }
    }
  }

  /// Adds a tick, unless one is still waiting: missed ticks do not add up. If the loop is idle, the
  /// caller runs it at once, so that heartbeats do not depend on other threads.
  func postTick() {
    state.withLock { state in
      if !state.hasTick { state.events.append(.raft(.tick)) }
      state.hasTick = true
    }
    // Only one turn, so that the clock's thread does not miss its next tick.
    if begin() { runTurns(atMost: 1, mayWait: false) }
  }

  private func add(_ events: [LoopEvent], limit: Int, mayWait: Bool = false) -> Bool {
    let (isAdded, mustRun) = state.withLock { state in
      // The event counts as added: `ClusterMember.run` answers all waiters after the loop has
      // stopped.
      guard state.phase != .stopped else { return (true, false) }
      guard state.events.count < limit else { return (false, false) }
      state.events += events
      guard state.phase == .started, !state.isRunning, !state.isDue else { return (true, false) }
      state.isDue = true
      return (true, true)
    }
    if mustRun { soon { self.runTurns(mayWait: mayWait) } }
    return isAdded
  }

  // MARK: - Running the loop

  /// True if the loop was started and no thread runs it.
  var isIdle: Bool { state.withLock { $0.phase == .started && !$0.isRunning } }

  /// Starts the loop, and returns once it has stopped.
  func run(_ loop: some InboxReader) async {
    reader.withLock { $0 = loop }
    await withCheckedContinuation { continuation in
      state.withLock { state in
        state.phase = .started
        state.isRunning = true
        state.stopped = continuation
      }
      runTurns(atMost: Inbox.turnsInARow, mayWait: false)
    }
  }

  private func runTurns(mayWait: Bool = false) {
    guard begin() else { return }
    runTurns(atMost: Inbox.turnsInARow, mayWait: mayWait)?.run()
  }

  /// Runs turns for a caller to whom `begin` returned true. Events that are left are handled on
  /// `queue`.
  @discardableResult
  private func runTurns(atMost count: Int, mayWait: Bool) -> CallerJob? {
    var callerJob: CallerJob?
    for _ in 0..<count {
      guard let events = take() else { return nil }
      let turn = reader.withLock { $0?.turn(events, mayWait: mayWait) ?? Turn(goesOn: false) }
      if !turn.goesOn {
        stop()
        return turn.callerJob
      }
      callerJob = turn.callerJob
      // A thread with such a job takes no further events, which would wait for the job.
      if callerJob != nil { break }
    }
    let isLeft = state.withLock { state in
      state.isRunning = false
      state.isDue = !state.events.isEmpty
      return state.isDue
    }
    if isLeft { queue.async { self.runTurns() } }
    return callerJob
  }

  /// Returns true if the caller must run the loop.
  private func begin() -> Bool {
    state.withLock { state in
      guard state.phase == .started, !state.isRunning else { return false }
      state.isRunning = true
      state.isDue = false
      return true
    }
  }

  /// Takes all waiting events. If there are none, it returns nil and the caller no longer runs the
  /// loop.
  private func take() -> [LoopEvent]? {
    state.withLock { state in
      state.isRunning = !state.events.isEmpty
      guard state.isRunning else { return nil }
      defer {
        state.events = []
        state.hasTick = false
      }
      return state.events
    }
  }

  private func stop() {
    reader.withLock { $0 = nil }
    let waiter = state.withLock { state in
      state.phase = .stopped
      state.isRunning = false
      state.events = []
      return state.stopped.take()
    }
    waiter?.resume()
  }
}
