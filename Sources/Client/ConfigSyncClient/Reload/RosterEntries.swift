import Foundation
import NIOConcurrencyHelpers
package import RecordModel
package import StoreModel

/// A consumer's entries in the rosters of its prefixes. They are written only together with its records.
final class RosterEntries: Sendable {
  private struct State {
    /// The lease of the `running` entries.
    var lease: (id: Int64, renewedAt: ContinuousClock.Instant)?
    /// The revision of the first keys.
    var startRevision: Int64?
    /// The time at which the store got the entry that says that the program has run.
    var runNotedAt: ContinuousClock.Instant?
    /// The accepted keys of each prefix in the last write.
    var accepted: [ConsumerRecord.Position?] = []
  }

  private static let renewalPause: Duration = .seconds(RecentInstance.lifetimeSeconds / 12)

  private let start = Int64(Date().timeIntervalSince1970)
  /// True for entries without a lease, which stay until an operator retires them.
  private let isPermanent: Bool
  private let state = NIOLockedValueBox(State())

  init(isPermanent: Bool) { self.isPermanent = isPermanent }

  /// Returns true once a day, when the next write must include the `ran` entries again.
  func takeDailyRenewal() -> Bool {
    state.withLockedValue { state in
      guard let time: ContinuousClock.Instant = state.runNotedAt,
        .now - time > .seconds(RecentInstance.renewalSeconds)
      else { return false }
      state.runNotedAt = nil
      return true
    }
  }

  /// Renews the lease of the `running` entries if that is due.
  func renew(for records: [ConsumerRecord], with client: ConfigClient) async throws {
    guard !isPermanent,
      records.contains(where: { $0.hasHadKeys && $0.isJob != true && $0.farewell == nil }),
      state.withLockedValue({ $0.lease.map { .now - $0.renewedAt > Self.renewalPause } ?? true })
    else { return }
    let id: Int64? = try await client.rosterLease(
      for: records.map { RecentInstance(of: $0, since: start, now: start).slotKey })
    state.withLockedValue { $0.lease = id.map { ($0, .now) } }
  }

  /// Notes that the store may have lost the lease or a write.
  func invalidate() {
    state.withLockedValue { state in
      state.lease = nil
      state.runNotedAt = nil
    }
  }

  /// Adds the entries to a transaction.
  ///
  /// - Parameter farewell: nil while the instance runs.
  func add(
    _ records: [ConsumerRecord], after farewell: ReportTable.Farewell? = nil,
    to transaction: inout ClientTransaction, with client: ConfigClient
  ) async throws {
    let changes: [RosterChange] = changes(for: records, after: farewell)
    let failures: [String] = changes.filter { $0.entry?.state == .failed }.map(\.key)
    let failureLease: Int64? = failures.isEmpty ? nil : try await client.rosterLease(for: failures)
    let known: State = state.withLockedValue { state in
      let before: State = state
      if changes.contains(where: { $0.entry?.state == .ran }) {
        state.runNotedAt = state.runNotedAt ?? .now
      }
      state.accepted = records.map(\.accepted)
      return before
    }
    for change in changes where change.entry?.state != .ran || known.runNotedAt == nil {
      guard let entry: RecentInstance = change.entry else {
        transaction.deletes.append(Array(change.key.utf8))
        continue
      }
      let lease: Int64? =
        switch entry.lease {
        case .running: known.lease?.id
        case .failure: failureLease
        case .none: 0
        }
      guard let lease else { continue }
      transaction.leasedPuts.append(
        .init(key: Array(change.key.utf8), value: try ReservedKeys.encode(entry), lease: lease))
    }
  }

  /// Adds the entries for the fault logs to a transaction. A sink's end is never a fault of its keys.
  func addFaults(
    of records: [ConsumerRecord], lease id: Int64, after farewell: ReportTable.Farewell?,
    hasMarker: Bool, to transaction: inout ClientTransaction, with client: ConfigClient
  ) async throws {
    let now = Int64(Date().timeIntervalSince1970)
    let faults: [ProcessFault] = records.compactMap { record in
      guard !isPermanent, let end: ReportTable.Farewell = record.farewell ?? farewell else {
        return nil
      }
      var fault = ProcessFault(of: record, id: id, after: end, hasMarker: hasMarker)
      fault?.time = now
      return fault
    }
    transaction.leasedPuts += try await client.puts(of: faults)
  }

  private func changes(for records: [ConsumerRecord], after farewell: ReportTable.Farewell?)
    -> [RosterChange]
  {
    let now = Int64(Date().timeIntervalSince1970)
    guard !isPermanent else { return records.map { .permanent($0, since: start, now: now) } }
    let known: State = state.withLockedValue { state in
      state.startRevision =
        state.startRevision ?? (records.first?.rejected ?? records.first?.accepted)?.revision
      return state
    }
    return records.enumerated().flatMap { index, record in
      RosterChange.all(
        for: record, after: farewell, formerKeys: known.accepted.dropFirst(index).first ?? nil,
        since: (time: start, revision: known.startRevision), now: now)
    }
  }
}

extension ConfigClient {
  /// Returns the puts of entries for the fault logs, and grants or renews their leases.
  package func puts(of faults: [ProcessFault]) async throws -> [StoreTransaction.LeasedPut] {
    var leases: [[String]: Int64] = [:]
    for name in faults.map(\.leaseName) where leases[name] == nil {
      leases[name] = try await rosterLease(for: name, seconds: ProcessFault.lifetimeSeconds)
    }
    return try faults.compactMap { fault in
      try leases[fault.leaseName].map {
        .init(key: Array(fault.key.utf8), value: try ReservedKeys.encode(fault), lease: $0)
      }
    }
  }

  /// Grants or renews the lease of some roster entries. Its ID comes from their keys, so restarts add no leases.
  ///
  /// - Returns: nil if the user is at their limit of leases, which must not keep the records from being written.
  package func rosterLease(for keys: [String], seconds: Int64 = RecentInstance.lifetimeSeconds)
    async throws -> Int64?
  {
    let id: Int64 = Self.leaseID(named: keys)
    do {
      if try await renewLease(id) == nil {
        _ = try await grantLease(id: id, seconds: seconds)
      }
      return id
    } catch let error as ClientError where error.kind == .refused {
      return nil
    }
  }
}
