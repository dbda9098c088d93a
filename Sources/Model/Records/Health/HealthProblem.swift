import RecordModel

/// A reason why commits can't reach services, or soon won't.
package struct HealthProblem: Hashable, Sendable, Encodable {
  /// The kind of a problem. The raw values appear in JSON and as the `cause` label of metrics.
  package enum Cause: String, Hashable, Sendable, Encodable, CaseIterable {
    case notStarted = "member_not_started"
    case unreachable = "member_unreachable"
    case noLeader = "no_leader"
    case readsFail = "reads_failing"
    case alarm = "member_alarm"
    case quotaFull = "quota_full"
    case dataDiffer = "data_differ"
    case memberCertificate = "member_certificate_expiring"
    case noFaultTolerance = "no_fault_tolerance"
    case strayEndpoint = "stray_endpoint"
    case leadersDiffer = "leaders_differ"
    case hashUnavailable = "hash_unavailable"
    case recordsUnreadable = "records_unreadable"
    case consumerRejected = "consumer_rejected"
    case consumerFailing = "consumer_failing"
    case consumerMissing = "consumer_missing"
    case consumerDuplicate = "consumer_duplicate"
    case consumerBehind = "consumer_behind"
    case consumerCertificate = "consumer_certificate_expiring"
    case relayMissing = "relay_missing"
    case relayStale = "relay_stale"
    case relayCertificate = "relay_certificate_expiring"
    case backupFailed = "backup_failed"
    case backupOverdue = "backup_overdue"
    case permissionsOutdated = "permissions_outdated"
    case clientCertificate = "client_certificate_expiring"

    case reconcilerLost = "reconciler_lost"
    case reconcilerStalled = "reconciler_stalled"
    case reconcilerFailing = "reconciler_failing"
    case reconcilerCertificate = "reconciler_certificate_expiring"
    case commitRefused = "commit_refused"
    case stale = "source_stale"
    case stopped = "source_stopped"
    case drifted = "source_drifted"
    case suspended = "source_suspended"
    case frozen = "source_frozen"
    case restored = "source_restored"
    case rolloutStalled = "rollout_stalled"
    case rolloutFailed = "rollout_failed"
    case keysUnclaimed = "keys_unclaimed"
    case prefixUnmatched = "prefix_unmatched"
    case scopePending = "source_change_pending"
    case statusesFailing = "statuses_failing"
    case ownerUnknown = "owner_unknown"
    /// Only a warning: see `HealthReport.warnings`.
    case notificationsFailing = "notifications_failing"

    /// The causes without a source that a member can observe. The others take a client that probes
    /// every member.
    package static let ofCluster: [Cause] = [
      .notStarted, .unreachable, .noLeader, .alarm, .quotaFull, .dataDiffer, .memberCertificate,
      .noFaultTolerance, .recordsUnreadable, .consumerRejected, .consumerCertificate, .relayMissing,
      .relayStale, .relayCertificate, .backupFailed, .backupOverdue, .consumerMissing,
      .consumerBehind, .consumerFailing, .consumerDuplicate,
    ]

    /// The causes whose problems name a source.
    package static let ofSources: [Cause] = [
      .reconcilerLost, .reconcilerStalled, .reconcilerFailing, .reconcilerCertificate,
      .commitRefused, .stale, .stopped, .drifted, .suspended, .frozen, .rolloutStalled,
      .rolloutFailed, .keysUnclaimed, .restored, .prefixUnmatched, .scopePending, .statusesFailing,
      .ownerUnknown,
    ]
  }

  package var cause: Cause
  /// The affected source; nil for a problem of the cluster or of consumers.
  package var source: String?
  /// A description that names the affected member, endpoint, source or consumer.
  package var message: String
  /// The underlying error. Unlike the message, it may quote keys and files of the source.
  package var detail: String?
  /// The operator's next step.
  package var fix: String
  /// The prefixes of the affected consumers, sorted; nil for a problem that concerns none.
  package var prefixes: [String]?
  /// The key whose deletion ends the problem, if its subject is permanently gone.
  package var removableKey: String?
  /// The command that deletes that key; nil for `del`.
  package var removal: String?

  private enum CodingKeys: CodingKey { case cause, source, message, detail, fix, prefixes }

  /// The end of a fix for a reader who may not delete `removableKey`.
  static let removalByOthers: String =
    "ask an administrator, whose 'configsync status' prints the command that removes it"

  /// The message and the detail on one line.
  package var text: String { message + (detail.map { ": \($0)" } ?? "") }
}

extension HealthProblem {
  /// Returns the problem of certificates that a bootstrap directory has issued to people, jobs and services.
  ///
  /// - Parameters:
  ///   - files: the first to expire comes first.
  ///   - expiry: that of the first, in the format of RFC 3339.
  package static func expiringCertificates(
    _ files: [String], from expiry: String, now: Int64, fix: String
  ) -> HealthProblem {
    HealthProblem(
      cause: .clientCertificate,
      message: "the certificate \(oneLine(files[0])) \(CertificateExpiry.text(expiry, now: now))",
      detail: files.count > 1
        ? "also due: " + oneLine(shortList(of: Array(files.dropFirst()))) : nil,
      fix: fix)
  }

  /// The problem of a restored store whose permissions no bootstrap directory has applied again.
  package static let restoredPermissions: HealthProblem = .init(
    cause: .permissionsOutdated,
    message: "lockouts and manual permissions are the snapshot's, so removed users may be back",
    fix:
      "repeat the later lockouts and changes ('configsync auth status' and 'configsync auth user list' "
      + "show the current state), and then resume. 'configsync bootstrap finish --dir DIR' does that for its clusters"
  )

  /// Returns the problem of a store that lacks changes which a bootstrap directory has saved.
  package static func outdatedPermissions(missing: [String], fix: String) -> HealthProblem {
    HealthProblem(
      cause: .permissionsOutdated,
      message: "the cluster's permissions are older than the saved ones",
      detail: "missing: " + missing.joined(separator: "; "), fix: fix)
  }
}
