import ConfigModel
import Foundation
import NIOConcurrencyHelpers
import RecordModel
import StoreModel

/// A consumer's entries in the rosters of its prefixes. They are written only together with its records.
final class RosterEntries: Sendable {
  private static let renewalPause: Duration = .seconds(RecentInstance.lifetimeSeconds / 12)

  /// The most keys of a prefix's consumers that an instance reads. A larger fleet is only sampled anyway.
  private static let surveyedKeys: Int64 = 64

  private let start = Int64(Date().timeIntervalSince1970)
  /// True for entries without a lease, which stay until an operator retires them.
  private let isPermanent: Bool
  private let lease = NIOLockedValueBox<(id: Int64, renewedAt: ContinuousClock.Instant)?>(nil)

  private let findings = NIOLockedValueBox<(sharesHost: Bool, isAdditional: Bool)?>(nil)

  init(isPermanent: Bool) { self.isPermanent = isPermanent }

  /// Renews the entries' lease if that is due. Its ID comes from their slot, so restarts add no leases.
  func renew(for records: [ConsumerRecord], with client: ConfigClient) async throws {
    guard !isPermanent,
      lease.withLockedValue({ $0.map { .now - $0.renewedAt > Self.renewalPause } ?? true })
    else { return }
    let id: Int64 = ConfigClient.leaseID(named: entries(of: records).map(\.slotKey))
    do {
      if try await client.renewLease(id) == nil {
        _ = try await client.grantLease(id: id, seconds: RecentInstance.lifetimeSeconds)
      }
      lease.withLockedValue { $0 = (id, .now) }
    } catch let error as ClientError where error.kind == .refused {
      // A user at its limit of leases must still get its records.
      invalidate()
    }
  }

  /// Finds out once, when a predecessor's record would have expired, how the instance relates to the others.
  ///
  /// - Returns: true if its entries must be written again.
  func survey(for record: ConsumerRecord, leaseSeconds: Int64, with client: ConfigClient) async
    -> Bool
  {
    guard !isPermanent, findings.withLockedValue({ $0 == nil }),
      Int64(Date().timeIntervalSince1970) > start + leaseSeconds + 2
    else { return false }
    let range: ClientRange = .prefix(Array((ReservedKeys.consumers(of: record.prefix) + "@").utf8))
    // A user may be allowed only to write there.
    let found: ClientRangeResult? = try? await client.range(range, limit: Self.surveyedKeys)
    let items: [ClientItem] = found.flatMap { $0.count <= Self.surveyedKeys ? $0.items : nil } ?? []
    let consumers: [ConsumerRecord] = items.sorted { $0.createRevision < $1.createRevision }.flatMap
    { ConsumerRecord.identified(key: $0.key, value: $0.value, lease: $0.lease).map(\.record) }
    let roster: Roster? = Roster.all(
      in: items.map { ($0.key, $0.value, $0.createRevision, $0.modRevision) }, consumers: consumers
    ).first
    // The host's name stands for the first of its processes that has no entry of its own.
    let first: ConsumerRecord? = consumers.first {
      $0.stableName == record.stableName && $0.program == record.program && $0.hasEnded != true
        && roster?.hasEntry(named: $0.instance) != true
    }
    let sharesHost: Bool = first != nil && first?.instance != record.instance
    let isAdditional: Bool =
      sharesHost
      ? roster?.vanished.isEmpty == true && roster?.failed.isEmpty == true
      : roster?.additional.contains(record.stableName) == true
    findings.withLockedValue { $0 = (sharesHost, isAdditional) }
    if sharesHost { invalidate() }
    return sharesHost || isAdditional
  }

  /// Notes that the lease may be gone.
  func invalidate() { lease.withLockedValue { $0 = nil } }

  /// Adds the entries to a transaction.
  ///
  /// - Parameter farewell: nil while the instance runs.
  func add(
    _ records: [ConsumerRecord], after farewell: ReportTable.Farewell? = nil,
    to transaction: inout ClientTransaction
  ) throws {
    for running in entries(of: records) {
      let entry: RecentInstance =
        farewell.flatMap { running.ending(with: $0, at: running.seen) } ?? running
      guard let id: Int64 = isPermanent || entry.hasLeft ? 0 : lease.withLockedValue({ $0?.id })
      else { continue }
      if entry.hasLeft { transaction.deletes.append(Array(entry.slotKey.utf8)) }
      transaction.leasedPuts.append(
        .init(
          key: Array(entry.key.utf8), value: try ReservedKeys.encode(entry),
          lease: id))
    }
  }

  private func entries(of records: [ConsumerRecord]) -> [RecentInstance] {
    records.map { record in
      var entry = RecentInstance(of: record, since: start, now: Int64(Date().timeIntervalSince1970))
      entry.isPermanent = isPermanent ? true : nil
      if let found = findings.withLockedValue({ $0 }) {
        entry.isAdditional = found.isAdditional ? true : nil
        if found.sharesHost { entry.name = record.instance }
      }
      return entry
    }
  }
}
