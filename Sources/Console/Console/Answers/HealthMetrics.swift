import Checkout
import Daemon
import Reconciler
package import RecordModel
package import Records
import Synchronization

/// A member's export of the health report, so that alerts see what `status` and the console see. It
/// works without a console, and only when it is scraped.
package final class HealthMetrics: Sendable {
  private struct Cache {
    var ledger: Ledger = Ledger()
    var reading: HealthReport.Reading = .skipped
    var revision: Int64?
  }

  private let cache: Mutex<Cache> = Mutex(Cache())

  package init() {}

  /// Returns the metrics in Prometheus' format. The records are read again only after a new revision.
  package func text(cluster: ClusterHealth, store: some ConsoleStore) async -> String {
    let reading: HealthReport.Reading
    do {
      reading = try await read(by: store.recordReader())
    } catch {
      reading = .failed(reason: "\(error)")
    }
    let now: Int64 = ReconcilerClock.system.now()
    return HealthReport(cluster: cluster, records: reading, now: now).metricsText
  }

  /// Returns the store's origin with its sources, for consumers that may not read the records.
  package func origin(of store: some ConsoleStore) async throws -> StoreOrigin {
    var ledger: Ledger = cache.withLock { $0.ledger }
    try await ledger.update(by: store.recordReader())
    cache.withLock { $0.ledger = ledger }
    return ledger.origin.listing(ledger.sources.map(\.status))
  }

  private func read(by reader: any StoreReader) async throws -> HealthReport.Reading {
    var known: Cache = cache.withLock { $0 }
    guard known.revision != reader.revision else { return known.reading }
    try await known.ledger.update(by: reader)
    let viewer: Viewer = Viewer(reader, known.ledger, RecordReader(reader), [:])
    known.reading = try await viewer.healthRecords()
    known.revision = reader.revision
    cache.withLock { $0 = known }
    return known.reading
  }
}
