import ConfigSyncClient
import NIOHTTP1
import RecordModel
import RelayCore
import Synchronization

/// The instances that poll a relay over HTTP, and the requests that wait.
final class PollBoard: Sendable {
  /// A waiting request's place on the board.
  struct Ticket: Sendable {
    fileprivate let id: UInt64
    fileprivate let folder: ExactText
    /// Yields whenever the request must look again, and ends at a shutdown.
    let wakes: AsyncStream<Void>
  }

  private struct Waiter {
    let wake: AsyncStream<Void>.Continuation
    var time: ContinuousClock.Instant?
    /// The version of the reports whose confirmation the request waits for.
    var version: UInt64?
    /// The other prefixes of the request's process, once a rollout needs them.
    var siblings: [ExactText] = []
  }

  private struct State {
    var waiters: [ExactText: [UInt64: Waiter]] = [:]
    /// The same requests by their `siblings`.
    var observers: [ExactText: [UInt64: Waiter]] = [:]
    var waiterCount: Int = 0
    var lastID: UInt64 = 0
    var table: PollTable
  }

  private let relay: RelayParts
  private let reports: ReportBoard
  private let state: Mutex<State>

  init(relay: RelayParts, reports: ReportBoard) {
    self.relay = relay
    self.reports = reports
    state = Mutex(
      State(table: PollTable(lifetime: relay.settings.recordLifetime, capacity: reports.capacity)))
  }

  var waiterCount: Int { state.withLock { $0.waiterCount } }

  // MARK: - Requests

  /// Returns a ticket that the caller must give back; nil at the limit of waiting requests.
  func enter(for folder: String) -> Ticket? {
    let (wakes, wake) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
    wake.yield()
    return state.withLock { state in
      guard state.waiterCount < relay.settings.maxWaitingRequests else { return nil }
      state.lastID += 1
      state.waiterCount += 1
      state.waiters[ExactText(folder), default: [:]][state.lastID] = Waiter(wake: wake)
      if state.table.isClosed { wake.finish() }
      return Ticket(id: state.lastID, folder: ExactText(folder), wakes: wakes)
    }
  }

  func leave(_ ticket: Ticket) {
    state.withLock { state in
      state.waiterCount -= 1
      for folder in state.waiters[ticket.folder]?[ticket.id]?.siblings ?? [] {
        state.observers[folder]?[ticket.id] = nil
        if state.observers[folder]?.isEmpty == true { state.observers[folder] = nil }
      }
      state.waiters[ticket.folder]?[ticket.id] = nil
      if state.waiters[ticket.folder]?.isEmpty == true { state.waiters[ticket.folder] = nil }
    }
  }

  /// Also wakes a request after each change of these prefixes.
  func wake(_ ticket: Ticket, afterChangesOf folders: [String]) {
    state.withLock { state in
      guard let waiter: Waiter = state.waiters[ticket.folder]?[ticket.id] else { return }
      state.waiters[ticket.folder]?[ticket.id]?.siblings = folders.map { ExactText($0) }
      for folder in folders { state.observers[ExactText(folder), default: [:]][ticket.id] = waiter }
    }
  }

  /// Wakes a request at a time, or earlier if its instance's record must be renewed.
  func wake(_ ticket: Ticket, at deadline: ContinuousClock.Instant) {
    let time: ContinuousClock.Instant = min(deadline, .now + relay.settings.recordLifetime / 3)
    state.withLock { $0.waiters[ticket.folder]?[ticket.id]?.time = time }
  }

  /// Describes a request for the table.
  ///
  /// - Parameter ticket: nil for a request that does not wait.
  func poll(_ request: ConfigRequest, by instance: String, user: String, ticket: Ticket?)
    -> PollTable.Request
  {
    // The processes in HOST:PID share a name.
    let colon: String.Index? = instance.lastIndex(of: ":")
    let process: UInt32? = colon.flatMap { UInt32(instance[$0...].dropFirst()) }
    var name: Substring = instance[
      ..<(process == nil ? instance.endIndex : colon ?? instance.endIndex)]
    if request.parent != nil || request.traits.process != nil { name = name.withoutFollowerNumber }
    var profile = CanaryProfile(
      name: String(name),
      labels: relay.settings.labels.merging(request.labels) { $1 },
      leaseSeconds: Int(relay.settings.recordLifetime.components.seconds))
    profile.isInTerminal = request.traits.isInTerminal ? true : nil
    // Only a process ID shows that the number is a PID. Without one, it may be the port of another instance.
    if request.traits.process == nil {
      profile = profile.distinguished(by: Int(request.parent ?? process ?? 0))
    }
    let number: UInt64 =
      ticket?.id
      ?? state.withLock { state in
        state.lastID += 1
        return state.lastID
      }
    var poll = PollTable.Request(
      from: PollTable.Name(user: user, subject: request.subject, instance: instance),
      number: number, profile: profile, verdict: request.verdict, process: request.process,
      unusedProcess: request.traits.process?.follower(named: instance, of: request.subject)
        ?? .random(in: 1 ... .max))
    poll.traits = request.traits
    return poll
  }

  /// Updates the record of a request's instance, and returns the version that it must have.
  func choose(from content: PrefixContent, for poll: PollTable.Request, ticket: Ticket)
    throws(ConfigProblem)
    -> (version: Result<PrefixContent.Version, ConfigProblem>, terms: PollTable.Terms)
  {
    let confirmed: UInt64 = reports.confirmed
    do {
      return try state.withLock { state in
        let choice = try reports.change {
          try state.table.choose(
            from: content, for: poll, reports: &$0, confirmed: confirmed, at: now)
        }
        state.waiters[ticket.folder]?[ticket.id]?.version = choice.terms.awaitedReports
        return choice
      }
    } catch PollTable.Refusal.superseded {
      throw ConfigProblem(
        .conflict, "a later request has the same Configsync-Instance: it must be unique")
    } catch PollTable.Refusal.full {
      throw ConfigProblem(.serviceUnavailable, relay.clientLog.refuse(at: .connections))
    } catch {
      throw ConfigProblem(.serviceUnavailable, "the relay is shutting down")
    }
  }

  /// Forgets an instance that has said goodbye.
  func remove(
    after poll: PollTable.Request, from content: PrefixContent?, as farewell: ReportTable.Farewell
  ) {
    state.withLock { state in
      reports.change {
        state.table.leave(after: poll, from: content, as: farewell, reports: &$0, at: now)
      }
    }
  }

  private var now: Duration { ContinuousClock.now.uptime }

  // MARK: - Events

  /// - Parameter folders: nil for all.
  func wakeRequests(for folders: Set<ExactText>?) {
    let waiters: [[UInt64: Waiter]] = state.withLock { state in
      folders?.flatMap { [state.waiters[$0], state.observers[$0]].compactMap(\.self) }
        ?? Array(state.waiters.values)
    }
    for waiter in waiters.lazy.flatMap(\.values) { waiter.wake.yield() }
  }

  /// Wakes the requests whose time has come, or whose markers are in the store.
  func wakeDueRequests() {
    let now: ContinuousClock.Instant = .now
    let confirmed: UInt64 = reports.confirmed
    let due: [Waiter] = state.withLock { state in
      state.waiters.values.flatMap(\.values).filter { waiter in
        waiter.time.map { $0 <= now } == true || waiter.version.map { $0 <= confirmed } == true
      }
    }
    for waiter in due { waiter.wake.yield() }
  }

  func forgetSilentInstances() {
    state.withLock { $0.table.forgetSilentInstances(at: now) }
  }

  func noteRestore() {
    state.withLock { $0.table.noteRestore() }
    reports.change { $0.noteRestore() }
  }

  /// Ends all requests.
  func close() {
    state.withLock { state in
      // A sidecar ends with its service.
      let farewell: ReportTable.Farewell = relay.settings.trustsLocalCallers ? .exit : .handover
      let open = Set(state.waiters.values.flatMap(\.keys))
      reports.change { state.table.close(openRequests: open, as: farewell, reports: &$0, at: now) }
      for waiter in state.waiters.values.flatMap(\.values) { waiter.wake.finish() }
    }
  }
}
