import Foundation
import Identity
import RecordModel
import Store
import Synchronization

/// Collects the reports of a relay's consumers, and paces the summaries that `SummaryUplink` sends.
final class ReportBoard: Sendable {
  struct Summary: Equatable, Sendable {
    var report: ConsumerReport
    /// The version of the table that the report shows.
    var version: UInt64
  }

  private struct State {
    var table: ReportTable = ReportTable()
    var latest: Summary?
    var latestAt: ContinuousClock.Instant = .now
    /// True if the summary may have changed although the table has not.
    var isOutdated: Bool = true
    var terseUntil: ContinuousClock.Instant = .now
    /// The version up to which the store has all markers.
    var confirmed: UInt64 = 0
    var waiters: [UInt64: (version: UInt64, done: AsyncStream<Void>.Continuation)] = [:]
    var lastWaiter: UInt64 = 0
    var isDenied: Bool = false
  }

  private let relay: RelayParts
  private let state: Mutex<State> = Mutex(State())
  private let wakes = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))

  init(relay: RelayParts) { self.relay = relay }

  var capacity: Int { relay.settings.maxConnections * RelayLimits.reportersPerConnection }
  var latest: Summary? { state.withLock { $0.latest } }
  var confirmed: UInt64 { state.withLock { $0.confirmed } }
  var ownRecords: [ConsumerRecord] { state.withLock { $0.table }.ownRecords }

  /// True while the relay may not write summaries. Consumers then write their own records.
  var isDenied: Bool {
    get { state.withLock { $0.isDenied } }
    set { state.withLock { $0.isDenied = newValue } }
  }

  // MARK: - Reporters

  /// Takes a report, and returns the version whose confirmation covers it; nil if there are too many reporters.
  func take(
    _ report: ConsumerReport, number: UInt64, from reporter: ReportTable.Reporter,
    lifetime: Duration
  ) -> UInt64? {
    change { table in
      guard table.count < capacity || table.contains(reporter) else { return nil }
      table.take(
        report, number: number, from: reporter, lifetime: lifetime, at: ContinuousClock.now.uptime)
      return table.version
    }
  }

  func interrupt(_ reporter: ReportTable.Reporter, after number: UInt64) {
    change { $0.interrupt(reporter, after: number) }
  }

  func remove(_ reporter: ReportTable.Reporter, after farewell: ReportTable.Farewell) {
    change { $0.remove(reporter, after: farewell) }
  }

  /// Returns once the store has the markers of a version.
  func waitUntilConfirmed(_ version: UInt64) async throws {
    let (signal, done) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
    let id: UInt64 = state.withLock { state in
      state.lastWaiter += 1
      if version <= state.confirmed {
        done.finish()
      } else {
        state.waiters[state.lastWaiter] = (version, done)
      }
      return state.lastWaiter
    }
    for await _ in signal {}
    state.withLock { $0.waiters[id] = nil }
    try Task.checkCancellation()
  }

  // MARK: - Summaries

  /// Notes that a selection may have appeared or gone, or that the contact has changed.
  func noteCandidateChange() {
    state.withLock { $0.isOutdated = true }
    wakes.continuation.yield()
  }

  /// Makes the next summaries name few instances, because the cluster has refused one as too large.
  func shorten() {
    state.withLock { $0.terseUntil = .now + RelayLimits.terseTime }
    noteCandidateChange()
  }

  func confirm(_ version: UInt64) {
    let due: [AsyncStream<Void>.Continuation] = state.withLock { state in
      state.confirmed = max(state.confirmed, version)
      return state.waiters.values.filter { $0.version <= version }.map(\.done)
    }
    for done in due { done.finish() }
  }

  /// Forgets silent reporters, and the lost canaries of rollouts that have ended.
  func expire() {
    let replica: Replica? = relay.keeper.isOnline ? relay.keeper.served?.replica : nil
    change { table in
      table.expire(at: ContinuousClock.now.uptime)
      table.forgetLostCanaries { marker in
        guard let replica, replica.coversSelection(for: marker.prefix) else { return true }
        return replica.newest.selection(for: marker.prefix)?.attempt == marker.attempt
      }
    }
    wakes.continuation.yield()
  }

  /// Updates `latest` and calls `changed`, until the task is cancelled.
  func run(changed: () -> Void) async {
    for await _ in wakes.stream {
      let last: State = state.withLock { state in
        defer { state.isOutdated = false }
        return State(
          table: state.table, latest: state.latest, latestAt: state.latestAt,
          isOutdated: state.isOutdated)
      }
      let isDue: Bool = last.latestAt.duration(to: .now) >= RelayLimits.countsPause
      guard last.isOutdated || isDue || last.latest?.version != last.table.version else { continue }
      let summary: Summary = summarize(last.table)
      let isSame: Bool = last.latest?.report == summary.report
      if isSame || isDue || last.latest.map({ summary.report.isUrgent(after: $0.report) }) != false
      {
        state.withLock { state in
          state.latest = summary
          if !isSame || isDue { state.latestAt = .now }
        }
        changed()
      }
      guard !isSame else { continue }
      let names: Int = summary.report.records.flatMap { $0.groups ?? [] }.reduce(0) {
        $0 + $1.members.count
      }
      // The loop notices a cancellation.
      try? await Task.sleep(
        for: RelayLimits.summaryPause + .seconds(names) / RelayLimits.namesPerSecond)
    }
  }

  /// Makes `latest` show the table as it is, and that this relay has stopped.
  func summarizeFinally() {
    var summary: Summary = summarize(state.withLock { $0.table })
    summary.report.relays[0].presence? = .stopped
    summary.version += 1
    state.withLock { $0.latest = summary }
  }

  private func summarize(_ table: ReportTable) -> Summary {
    var own: RelayRecord = RelayRecord(
      name: relay.settings.name, prefixes: relay.scope.folders, labels: relay.settings.labels)
    own.lagSeconds =
      relay.keeper.isOnline ? 0 : max(1, Int(relay.keeper.staleness.components.seconds))
    own.presence = relay.settings.trustsLocalCallers ? nil : .running
    own.certificateExpiry = relay.certificates.compactMap { $0.identity.reportedExpiry() }.min()?
      .formatted(
        .iso8601)
    let newest: ReplicaState? = relay.keeper.served?.replica.newest
    let isTerse: Bool = state.withLock { $0.terseUntil > .now }
    let report: ConsumerReport = table.summary(by: own) { prefix in
      isTerse ? .few : newest?.selection(for: prefix) == nil ? nil : .all
    }
    return Summary(report: report, version: table.version)
  }

  func change<Value: Sendable>(_ body: (inout ReportTable) throws -> Value) rethrows -> Value {
    let (value, hasChanged): (Value, Bool) = try state.withLock { state in
      let before: UInt64 = state.table.version
      return (try body(&state.table), state.table.version != before)
    }
    if hasChanged { wakes.continuation.yield() }
    return value
  }
}

extension Replica {
  func coversSelection(for folder: String) -> Bool {
    covers(.single(Key(CandidateKeys.selection(for: folder))))
  }
}
