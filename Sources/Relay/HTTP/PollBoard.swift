import ConfigModel
import ConfigSyncClient
import NIOHTTP1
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
  }

  private struct Name: Hashable {
    var user: String
    var folder: ExactText
    var instance: String
  }

  private struct Tracked {
    var instance: PollingInstance
    let reporter: ReportTable.Reporter
    var number: UInt64 = 0
    var heardAt: ContinuousClock.Instant = .now
    /// The request that speaks for the instance. An earlier one may still be open after a broken connection.
    var request: UInt64
    var markers: (sent: [TrialMarker], version: UInt64)?
  }

  private struct State {
    var waiters: [ExactText: [UInt64: Waiter]] = [:]
    var waiterCount: Int = 0
    var lastID: UInt64 = 0
    var instances: [Name: Tracked] = [:]
    var isClosed: Bool = false
  }

  private let relay: RelayParts
  private let reports: ReportBoard
  private let state: Mutex<State> = Mutex(State())

  init(relay: RelayParts, reports: ReportBoard) {
    self.relay = relay
    self.reports = reports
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
      if state.isClosed { wake.finish() }
      return Ticket(id: state.lastID, folder: ExactText(folder), wakes: wakes)
    }
  }

  func leave(_ ticket: Ticket) {
    state.withLock { state in
      state.waiterCount -= 1
      state.waiters[ticket.folder]?[ticket.id] = nil
      if state.waiters[ticket.folder]?.isEmpty == true { state.waiters[ticket.folder] = nil }
    }
  }

  /// Wakes a request at a time, or earlier if its instance's record must be renewed.
  func wake(_ ticket: Ticket, at deadline: ContinuousClock.Instant) {
    let time: ContinuousClock.Instant = min(deadline, .now + relay.settings.recordLifetime / 3)
    state.withLock { $0.waiters[ticket.folder]?[ticket.id]?.time = time }
  }

  /// Updates the record of a request's instance, and returns the version that it must have.
  func choose(
    from content: PrefixContent, for request: ConfigRequest, instance: String, user: String,
    ticket: Ticket
  )
    -> Result<PrefixContent.Version, ConfigProblem>
  {
    let name: Name = Name(user: user, folder: ticket.folder, instance: instance)
    return state.withLock { state in
      guard !state.isClosed else {
        return .failure(ConfigProblem(.serviceUnavailable, "the relay is shutting down"))
      }
      guard state.instances[name]?.request ?? 0 <= ticket.id else {
        return .failure(
          ConfigProblem(
            .conflict, "a later request has the same Configsync-Instance: it must be unique"))
      }
      var tracked: Tracked = continued(
        state.instances.removeValue(forKey: name), by: request, name: name, id: ticket.id)
      if let markers = tracked.markers, markers.version <= reports.confirmed {
        tracked.instance.confirmMarkers()
      }
      let version = tracked.instance.choose(from: content, after: request.verdict)
      let report: ConsumerReport = tracked.instance.report
      tracked.number += 1
      guard
        let taken: UInt64 = reports.take(
          report, number: tracked.number, from: tracked.reporter,
          lifetime: relay.settings.recordLifetime)
      else {
        return .failure(
          ConfigProblem(.serviceUnavailable, relay.clientLog.refuse(at: .connections)))
      }
      if report.markers != tracked.markers?.sent {
        tracked.markers = report.markers.isEmpty ? nil : (report.markers, taken)
      }
      let awaited: UInt64? =
        tracked.instance.canary.overlay.isEmpty ? tracked.markers?.version : nil
      state.waiters[ticket.folder]?[ticket.id]?.version = awaited
      state.instances[name] = tracked
      return version
    }
  }

  /// Forgets an instance that has said goodbye.
  func remove(instance: String, of folder: String, user: String) {
    let name: Name = Name(user: user, folder: ExactText(folder), instance: instance)
    state.withLock { state in
      guard let reporter: ReportTable.Reporter = state.instances[name]?.reporter else { return }
      reports.remove(reporter, after: .exit)
      // The entry stays, so that a request that is still open can't bring the instance back.
      state.instances[name]?.request = state.lastID + 1
      state.instances[name]?.number = .max
    }
  }

  /// Returns the instance that a request continues, or a new one.
  private func continued(_ known: Tracked?, by request: ConfigRequest, name: Name, id: UInt64)
    -> Tracked
  {
    let labels: [String: String] = relay.settings.labels.merging(request.labels) { $1 }
    if var known: Tracked = known, known.number != .max {
      let hasRestarted: Bool = known.request != id && request.verdict.seen == nil
      let isGone: Bool = known.heardAt.duration(to: .now) > relay.settings.recordLifetime
      if !hasRestarted, !isGone, known.instance.canary.profile.labels == labels {
        known.request = id
        known.heardAt = .now
        return known
      }
      // A restart with the candidate is a crash. The marker stays, and the instance starts again on the live keys.
      reports.remove(known.reporter, after: known.instance.canary.given == nil ? .exit : .crash)
    }
    // As in the library, the processes in HOST:PID share a name and have adjacent draws.
    let process: Int? = name.instance.firstMatch(of: /:([0-9]+)$/).flatMap { Int($0.1) }
    let profile: CanaryProfile = CanaryProfile(
      name: name.instance.replacing(/:[0-9]+$/, with: ""), labels: labels,
      leaseSeconds: Int(relay.settings.recordLifetime.components.seconds)
    ).distinguished(byProcess: process ?? 0)
    return Tracked(
      instance: PollingInstance(name: name.instance, prefix: request.folder, profile: profile),
      reporter: ReportTable.Reporter(user: name.user, id: Int64.random(in: 1 ... .max)), request: id
    )
  }

  // MARK: - Events

  /// - Parameter folders: nil for all.
  func wakeRequests(for folders: Set<ExactText>?) {
    let waiters: [[UInt64: Waiter]] = state.withLock { state in
      folders?.compactMap { state.waiters[$0] } ?? Array(state.waiters.values)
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

  /// Forgets the instances that have fallen silent. Their reports expire on the `ReportBoard`.
  func forgetSilentInstances() {
    let oldest: ContinuousClock.Instant = .now - relay.settings.recordLifetime
    state.withLock { $0.instances = $0.instances.filter { $0.value.heardAt > oldest } }
  }

  /// Ends all requests. The instances count as having exited, since another relay can't recognize them.
  func close() {
    state.withLock { state in
      state.isClosed = true
      for tracked in state.instances.values { reports.remove(tracked.reporter, after: .exit) }
      for waiter in state.waiters.values.flatMap(\.values) { waiter.wake.finish() }
    }
  }
}
