import Foundation
import HostSystem
import Identity
import Logging
import NIOConcurrencyHelpers
import RecordModel
import StoreModel

/// Keeps the record of a consumer in the store: through its relay if it has one, and otherwise under a lease. Its
/// failures never hold up a reload.
final class RecordPublisher: Sendable {
  /// The keys that the store must have for an instance.
  struct Publication: Equatable, Sendable {
    var record: ConsumerRecord
    /// The prefixes whose records carry `record.candidate`.
    var reported: [String]
    var marker: CanaryState.Trial?
    /// The condition for writing the markers; nil to leave them as they are.
    var fence: StoreTransaction.Fence?
  }

  private struct State {
    var publication: Publication?
    /// The keys of all trial markers that may be in the store, under this lease or an earlier one.
    var markerKeys: [[UInt8]] = []
    var lease: Int64?
    var isUnsent = false
    var isRenewalDue = false
    /// True if a put has failed. It may still arrive after a newer one, so the next renewal puts the record again.
    var isInDoubt = false
    /// The expiry of the client certificate, as of the last attempt to send.
    var certificateExpiry: Date?
  }

  private let settings: ConsumerSettings
  private let state = NIOLockedValueBox(State())
  private let wakes = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
  private let relay: ReportStream
  private let roster: RosterEntries

  init(_ settings: ConsumerSettings) {
    self.settings = settings
    roster = RosterEntries(isPermanent: settings.isPermanent)
    relay = ReportStream(lifetime: .seconds(settings.leaseSeconds))
  }

  var isJob: Bool { settings.isJob }
  private var leaseSeconds: Int64 { settings.leaseSeconds }

  /// Replaces the record that is to be sent.
  func publish(_ publication: Publication) {
    state.withLockedValue { ($0.publication, $0.isUnsent) = (publication, true) }
    relay.wake()
    wakes.continuation.yield()
  }

  /// Sends records and renews the lease until the task is cancelled.
  ///
  /// - Parameter marked: is called each time that the markers of a trial have been written.
  func run(_ client: ConfigClient, marked: @escaping @Sendable (CanaryState.Trial) -> Void) async {
    async let _ = every(.seconds(leaseSeconds) / 3) {
      self.state.withLockedValue { state in
        (state.isRenewalDue, state.isUnsent) = (true, state.isUnsent || state.isInDoubt)
        state.isInDoubt = false
      }
      self.wakes.continuation.yield()
    }
    var backoff: Backoff = ConsumerLimits.backoff
    var hasWarned: Bool = false
    var expiryWarning: ExpiryWarning = ExpiryWarning()
    for await _ in wakes.stream {
      expiryWarning.check(expiry: client.certificateExpiry, logger: settings.logger)
      let hasReported: NIOLockedValueBox<Bool> = NIOLockedValueBox(false)
      do {
        try await inChildTask {
          // Nothing can be sent before the first record.
          guard self.state.withLockedValue({ $0.publication != nil }) else { return }
          _ = try await self.reportToRelay(client) { trial in
            hasReported.withLockedValue { $0 = true }
            if let trial { marked(trial) }
            return true
          }
          if let trial: CanaryState.Trial = try await self.send(client) { marked(trial) }
        }
        backoff.reset()
        hasWarned = false
      } catch {
        guard !Task.isCancelled else { return }
        if hasReported.withLockedValue({ $0 }) {
          backoff.reset()
          hasWarned = false
        }
        let delay: Duration = backoff.next()
        let isDenied = (error as? ClientError)?.cause == .permissionDenied
        if !hasWarned, isDenied || backoff.failures >= ConsumerLimits.failuresUntilAlert {
          warn(error)
          hasWarned = true
        }
        // The next round notices a cancellation.
        if isDenied { try? await Task.sleep(for: ConsumerLimits.deniedPause) }
        try? await Task.sleep(for: delay)
        wakes.continuation.yield()
      }
    }
  }

  /// Sends the record and its markers once, before `run`. If that fails, `marked` is not called.
  func sendMarkers(_ client: ConfigClient, marked: @escaping @Sendable (CanaryState.Trial) -> Void)
    async
  {
    let isReported: Bool? = try? await reportToRelay(client) { trial in
      if let trial { marked(trial) }
      return false
    }
    if isReported == false, let trial: CanaryState.Trial = try? await send(client) { marked(trial) }
  }

  /// Sends the record of a consumer that does not run. It stays until its lease ends.
  func sendOnce(_ client: ConfigClient) async {
    // With a new lease the record has another key, which a put that is still in flight can't overwrite.
    let previous: Int64? = state.withLockedValue { state in
      state.publication?.marker = nil
      return state.lease.take()
    }
    do {
      let isReported: Bool =
        try await previous == nil ? reportToRelay(client) { _ in false } : false
      if !isReported { _ = try await send(client) }
    } catch {
      // A job needs no permission to write records.
      if !settings.isJob { warn(error) }
    }
    // If this fails, the previous record expires.
    if let previous { try? await client.revokeLease(previous) }
  }

  /// Sends the record unless the instance has a lease, so that even the shortest job has a farewell. A relay needs the
  /// latest record for that.
  func introduce(_ client: ConfigClient) async {
    guard state.withLockedValue({ $0.lease == nil }) else { return }
    guard relay.hasRelay else { return await sendOnce(client) }
    // If this fails, the relay has an earlier record.
    _ = try? await reportToRelay(client) { _ in false }
  }

  /// Removes the record, even if the task is cancelled.
  func withdraw(_ client: ConfigClient?, as farewell: ReportTable.Farewell = .exit) async {
    await relay.end(with: farewell)
    let last: State = state.withLockedValue { $0 }
    guard let lease: Int64 = last.lease, let publication: Publication = last.publication else {
      return
    }
    var settings = settings
    settings.timeout = ConsumerLimits.farewell
    // A task of its own does not inherit the cancellation. If it fails, the record ends with its lease.
    _ = await Task { [settings] in
      try await settings.withClient(client) { client in
        var goodbye: ClientTransaction = try self.goodbye(
          farewell, after: publication, markerKeys: last.markerKeys, lease: lease)
        // The records must go even if a full store refuses the rest.
        try? await self.roster.add(
          self.recordsByPrefix(publication), after: farewell, to: &goodbye, with: client)
        try? await self.roster.addFaults(
          of: self.recordsByPrefix(publication), lease: lease, after: farewell,
          hasMarker: publication.marker != nil, to: &goodbye, with: client)
        _ = try? await client.commit(goodbye)
        try await client.revokeLease(lease)
        // A write that was in flight may have put a marker or an entry again. Without the lease, no later one can.
        _ = try await client.commit(
          ClientTransaction(fences: [], puts: [], deletes: goodbye.deletes))
      }
    }
    .result
  }

  private func goodbye(
    _ farewell: ReportTable.Farewell, after publication: Publication, markerKeys: [[UInt8]],
    lease: Int64
  ) throws -> ClientTransaction {
    let records: [ConsumerRecord] = recordsByPrefix(publication)
    var transaction = ClientTransaction(
      fences: [], puts: [],
      deletes: records.map { Array(ReservedKeys.consumer(of: $0.prefix, lease: lease).utf8) })
    if farewell != .crash { transaction.deletes += markerKeys }
    for var marker in farewell == .crash
      ? publication.marker?.markers(of: publication.record.instance) ?? [] : []
    {
      marker.crashed = [lease]
      marker.crashes = records.prefix(1).map { TrialMarker.Crash(id: lease, of: $0) }
      transaction.puts.append(
        (
          Array(ReservedKeys.trial(of: marker.prefix, lease: lease).utf8),
          try ReservedKeys.encode(marker)
        ))
    }
    return transaction
  }

  /// Reports to the endpoint for as long as `confirmed` returns true, if it is a relay.
  ///
  /// - Parameter confirmed: gets the trial, if any, whose markers the store has.
  /// - Returns: false if the consumer must write its records itself.
  private func reportToRelay(
    _ client: ConfigClient, confirmed: @escaping @Sendable (CanaryState.Trial?) -> Bool
  ) async throws -> Bool {
    guard state.withLockedValue({ $0.lease == nil }) else { return false }
    do {
      try await relay.run(client, current: { self.report(client) }, confirmed: confirmed)
      return true
    } catch let error as ClientError where error.kind == .refused || !relay.hasRelay {
      try Task.checkCancellation()
      // A farewell would hide that the instance still runs, and gets no more changes.
      guard error.cause != .invalidToken else { throw error }
      await relay.end(with: .exit)
      return false
    }
  }

  private func report(_ client: ConfigClient) -> (ConsumerReport, CanaryState.Trial?)? {
    guard var publication: Publication = state.withLockedValue({ $0.publication }) else {
      return nil
    }
    publication.record.certificateExpiry = client.certificateExpiry?.formatted(.iso8601)
    let markers: [TrialMarker] = publication.marker?.markers(of: publication.record.instance) ?? []
    return (
      ConsumerReport(records: recordsByPrefix(publication), markers: markers), publication.marker
    )
  }

  /// - Returns: the trial whose markers were written.
  private func send(_ client: ConfigClient) async throws -> CanaryState.Trial? {
    var due = state.withLockedValue { state in
      // A renewed certificate changes the record.
      let expiry: Date? = client.certificateExpiry
      state.isUnsent = state.isUnsent || state.certificateExpiry != expiry
      state.certificateExpiry = expiry
      defer { (state.isUnsent, state.isRenewalDue) = (false, false) }
      return state
    }
    guard var publication: Publication = due.publication else { return nil }
    publication.record.certificateExpiry = due.certificateExpiry?.formatted(.iso8601)
    do {
      if let lease = due.lease, due.isRenewalDue, try await client.renewLease(lease) == nil {
        due.lease = nil
      }
      let lease =
        if let lease = due.lease { lease } else {
          try await client.grantLease(seconds: leaseSeconds).id
        }
      state.withLockedValue { $0.lease = lease }
      if due.lease == nil { roster.invalidate() }
      try await roster.renew(for: recordsByPrefix(publication), with: client)
      guard roster.takeDailyRenewal() || due.isUnsent || due.lease == nil else { return nil }
      return try await write(publication, lease: lease, client: client)
    } catch {
      state.withLockedValue { ($0.isUnsent, $0.isRenewalDue, $0.isInDoubt) = (true, true, true) }
      // A farewell follows a cancellation, and needs the lease.
      if !Task.isCancelled { roster.invalidate() }
      throw error
    }
  }

  /// Writes the records. Markers change in the same transaction, so none appears without its record.
  ///
  /// - Returns: the trial whose markers were written.
  private func write(_ publication: Publication, lease: Int64, client: ConfigClient) async throws
    -> CanaryState.Trial?
  {
    let records: [StoreTransaction.LeasedPut] = try recordsByPrefix(publication).map { record in
      StoreTransaction.LeasedPut(
        key: Array(ReservedKeys.consumer(of: record.prefix, lease: lease).utf8),
        value: try ReservedKeys.encode(record), lease: lease)
    }
    var plain = ClientTransaction(fences: [], puts: [], deletes: [])
    plain.leasedPuts = records
    try await roster.add(recordsByPrefix(publication), to: &plain, with: client)
    try await roster.addFaults(
      of: recordsByPrefix(publication), lease: lease, after: nil,
      hasMarker: publication.marker != nil, to: &plain, with: client)
    if var transaction: ClientTransaction = try markerChanges(for: publication, lease: lease) {
      transaction.leasedPuts = plain.leasedPuts
      transaction.deletes += plain.deletes
      if try await client.commit(transaction) != nil {
        state.withLockedValue { $0.markerKeys = transaction.puts.map(\.key) }
        return publication.marker
      }
    }
    _ = try await client.commit(plain)
    return nil
  }

  /// Returns the puts and deletions of markers; nil if there are none.
  ///
  /// A put is fenced on the selection, so that it can't follow the reconciler's cleanup.
  private func markerChanges(for publication: Publication, lease: Int64) throws
    -> ClientTransaction?
  {
    var transaction: ClientTransaction = ClientTransaction(fences: [], puts: [], deletes: [])
    if let trial: CanaryState.Trial = publication.marker {
      guard let fence: StoreTransaction.Fence = publication.fence else { return nil }
      transaction.fences = [(fence.key, fence.modRevision)]
      for marker in trial.markers(of: publication.record.instance) {
        let key: [UInt8] = Array(ReservedKeys.trial(of: marker.prefix, lease: lease).utf8)
        transaction.puts.append((key, try ReservedKeys.encode(marker)))
      }
    }
    let keys: [[UInt8]] = transaction.puts.map(\.key)
    transaction.deletes = state.withLockedValue { state in
      let obsolete: [[UInt8]] = state.markerKeys.filter { !keys.contains($0) }
      state.markerKeys = obsolete.suffix(ConsumerLimits.obsoleteMarkers) + keys
      return obsolete
    }
    return keys.isEmpty && transaction.deletes.isEmpty ? nil : transaction
  }

  /// Returns a record for each prefix, so that `wait` finds the instance under any of them.
  private func recordsByPrefix(_ publication: Publication) -> [ConsumerRecord] {
    let first: ConsumerRecord = publication.record
    // `/api` and `/api/` have the same record, which a transaction may write only once.
    var folders: Set<String> = []
    return settings.scopes.enumerated().filter { folders.insert($0.element.folder).inserted }.map {
      index, scope in
      var record: ConsumerRecord = first
      record.prefix = scope.folder
      record.key = scope.key
      record.program = settings.programTag
      record.programName = settings.program
      record.isLibrary = settings.isLibrary ? true : nil
      record.isInTerminal = settings.isInTerminal ? true : nil
      record.isJob = settings.isJob ? true : nil
      if !publication.reported.contains(scope.folder) { record.candidate = nil }
      guard index > 0 else { return record }
      record.firstPrefix = first.prefix
      record.accepted?.keys = first.accepted?.otherKeys.dropFirst(index - 1).first ?? 0
      record.rejected?.keys = first.rejected?.otherKeys.dropFirst(index - 1).first ?? 0
      return record
    }
  }

  private func warn(_ error: any Error) {
    let folder = ReservedKeys.consumers(of: ConfigKeys.folder(settings.prefix))
    settings.logger.warning(
      """
      this instance can't write its consumer record, so it is missing from 'configsync status' and \
      'wait'
      """,
      metadata: ["folder": "\(folder)", "reason": "\(error)"])
  }
}

/// Calls `body` after each interval until the task is cancelled.
package func every(_ interval: Duration, _ body: @Sendable () -> Void) async {
  while (try? await Task.sleep(for: interval)) != nil { body() }
}
