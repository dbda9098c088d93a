import ConfigModel
import Foundation
import NIOConcurrencyHelpers
import RecordModel
import StoreModel

/// A consumer's entries in the rosters of its prefixes. They are written only together with its records.
final class RosterEntries: Sendable {
  private static let renewalPause: Duration = .seconds(RecentInstance.lifetimeSeconds / 12)

  private let start = Int64(Date().timeIntervalSince1970)
  /// True for entries without a lease, which stay until an operator retires them.
  private let isPermanent: Bool
  private let lease = NIOLockedValueBox<(id: Int64, renewedAt: ContinuousClock.Instant)?>(nil)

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

  /// Notes that the lease may be gone.
  func invalidate() { lease.withLockedValue { $0 = nil } }

  /// Adds the entries to a transaction.
  ///
  /// - Parameter farewell: nil while the instance runs.
  func add(
    _ records: [ConsumerRecord], after farewell: ReportTable.Farewell? = nil,
    to transaction: inout ClientTransaction
  ) throws {
    guard let id: Int64 = isPermanent ? 0 : lease.withLockedValue({ $0?.id }) else { return }
    for running in entries(of: records) {
      let entry: RecentInstance =
        farewell.flatMap { running.ending(with: $0, at: running.seen) } ?? running
      if entry.hasLeft { transaction.deletes.append(Array(entry.slotKey.utf8)) }
      transaction.leasedPuts.append(
        .init(
          key: Array(entry.key.utf8), value: try ReservedKeys.encode(entry),
          lease: entry.hasLeft ? 0 : id))
    }
  }

  private func entries(of records: [ConsumerRecord]) -> [RecentInstance] {
    records.map { record in
      var entry = RecentInstance(of: record, since: start, now: Int64(Date().timeIntervalSince1970))
      entry.isPermanent = isPermanent ? true : nil
      return entry
    }
  }
}
