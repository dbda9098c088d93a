import CoreMetrics
import Identity
import Logging

extension TLSIdentity {
  /// Reloads a client's TLS files until the task is cancelled, and reports unusable ones as a metric.
  func keepReloadingForClient() async {
    let refused: Gauge = Gauge(label: "configsync_client_tls_files_refused")
    await keepReloading(logger: Logger(label: "configsync"), for: .cluster) {
      refused.record(isOutdated ? 1 : 0)
    }
  }
}
