package import Reconciler
import RecordModel

/// The settings for a source's rollouts in the reconciler's config file.
package struct RolloutConfig: Sendable {
  /// The allowed values of `selectionTTL`. etcd grants no shorter lease.
  package static let selectionTTLs: ClosedRange<Duration> = .seconds(2) ... .seconds(86_400)

  var settings: RolloutSettings?
  var checks: [String: (check: RolloutCheck, endpoint: CheckEndpoint)] = [:]
  /// Nil for the default.
  package var selectionTTL: Duration?

  package init() {}

  /// The options for a reconciler.
  package var options: RolloutOptions {
    var options: RolloutOptions = RolloutOptions()
    options.settings = settings
    options.selectionTTL = selectionTTL ?? options.selectionTTL
    options.checks = checks.mapValues(\.check)
    return options
  }

  /// Reads the files that the checks name, so that a mistake shows at startup and not in a rollout.
  package func checkFiles() throws(DaemonError) {
    for (name, check) in checks.sorted(by: { $0.key < $1.key }) {
      do {
        try check.endpoint.checkFiles()
      } catch {
        throw DaemonError("the check '\(name)' can't run: \(error)")
      }
    }
  }
}
