import Administration
import Checkout
import ConfigSyncClient
import Daemon
import Reconciler
import RecordModel
import Records
import Sidecar
import StoreModel

extension ConfigClient {
  /// Completes the health of the members with that of the sources and consumers.
  ///
  /// - Throws: `ClientError` if the records can't be read and no problem of the members explains that.
  func healthReport(of cluster: ClusterHealth, user: String? = nil) async throws -> HealthReport {
    do {
      let sources: [SourceStatus] = try await records(cluster.consistency).statuses()
      return try await healthReport(
        of: cluster, sources: cluster.hasLeader ? markingUnattendedRollouts(in: sources) : sources,
        user: user, consistency: cluster.consistency, now: ReconcilerClock.system.now())
    } catch let error as ClientError where !cluster.isHealthy {
      return HealthReport(
        cluster: cluster, records: .failed(reason: error.description),
        now: ReconcilerClock.system.now())
    }
  }

  /// Returns the time of the last poll of Git for each source of which it is known.
  func lastPolls(in report: HealthReport) async throws -> [String: String] {
    var times: [String: String] = [:]
    for source in report.sources {
      times[source.name] = try await source.lastPoll(now: ReconcilerClock.system.now()) { lease in
        // Only the leader keeps the time of leases.
        report.cluster.hasLeader ? try await secondsSinceRenewal(ofLease: lease) : nil
      }
    }
    return times
  }
}

extension ClusterHealth {
  /// Without a leader a linearizable read would wait in vain, but a member still has its last state.
  var consistency: ClientConsistency { hasLeader ? .linearizable : .serializable }
}

extension HealthReport {
  init(membersOnly cluster: ClusterHealth) {
    self.init(cluster: cluster, records: .skipped, now: ReconcilerClock.system.now())
    completeCommands { ClusterOptions.addressing($0) }
  }
}

extension HealthProblem {
  /// The message, then the detail and the fix, for a terminal.
  var lines: [String] {
    [printableLine(message)]
      + [detail, "fix: \(fix)"].compactMap {
        $0.map { "  " + printableLine($0) }
      }
  }

  var warningLines: [String] { ["warning: " + lines[0]] + lines.dropFirst() }
}
