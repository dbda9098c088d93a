import RecordModel

/// The state of a cluster's scheduled backups, as `snapshot save --backup-max-age` records it.
package struct BackupRecord: Hashable, Sendable, Codable {
  /// An attempt to save a snapshot.
  package struct Attempt: Hashable, Sendable, Codable {
    /// In the format of RFC 3339.
    package var time: String
    package var host: String
    /// The snapshot's path, or the error of a failed attempt.
    package var detail: String
    /// For a failure: the time at which it is forgotten, since its host may be gone.
    package var expires: String?

    package init(at now: Int64, host: String, detail: String) {
      time = timestamp(secondsSince1970: now)
      self.host = oneLine(host, bytes: HealthLimits.nameBytes)
      self.detail = oneLine(detail)
    }
  }

  package static let key: String = ReservedKeys.prefix + "backup"

  /// The time after which a backup is overdue, in the format of RFC 3339.
  package var due: String
  package var lastSuccess: Attempt?
  /// The last of `failures`.
  package var failure: Attempt?
  /// The latest attempt of each host on which it has failed, oldest first.
  private var failures: [Attempt]?
  /// The number of hosts whose failures are kept. Older failures are dropped.
  private static let hostLimit: Int = 20

  /// Creates the record of a cluster whose next backup is expected within `maxAge`.
  package init(expectedWithin maxAge: Duration, now: Int64) {
    due = timestamp(secondsSince1970: now + maxAge.components.seconds)
  }

  /// Decodes a stored record. A corrupt one is overdue, since it proves no backup.
  package init(stored value: [UInt8]) {
    self = (try? ReservedKeys.decode(from: value)) ?? BackupRecord(expectedWithin: .zero, now: 0)
  }

  /// The time of the last good backup in seconds since 1970; nil if there is none.
  package var lastSuccessSeconds: Int64? {
    lastSuccess.flatMap { secondsSince1970(ofTimestamp: $0.time) }
  }

  /// Adds an attempt. It replaces only the previous result of its own host.
  package mutating func add(
    _ attempt: Attempt, hasFailed: Bool, expectedWithin maxAge: Duration, now: Int64
  ) {
    var open: [Attempt] = (failures ?? []).filter {
      $0.host != attempt.host && $0.expires ?? "" >= attempt.time
    }
    let deadline: String = timestamp(secondsSince1970: now + maxAge.components.seconds)
    if hasFailed {
      open.append(attempt)
      open[open.count - 1].expires = deadline
    } else {
      lastSuccess = attempt
      due = deadline
    }
    failures = open.isEmpty ? nil : open.suffix(Self.hostLimit)
    failure = open.last
  }

  func problem(now: Int64) -> HealthProblem? {
    let last: String =
      lastSuccess.map { "the last good one is from \($0.time)" } ?? "none has succeeded yet"
    let fix: String =
      "check the backup job's log, and run it again. To stop monitoring backups, run "
      + "'configsync del \(Self.key)'"
    if secondsSince1970(ofTimestamp: due) ?? 0 < now {
      return HealthProblem(
        cause: .backupOverdue, message: "a backup is overdue: \(last)", detail: failure?.detail,
        fix: fix)
    }
    return failure.map {
      HealthProblem(
        cause: .backupFailed, message: "the latest backup failed on \($0.host): \(last)",
        detail: $0.detail, fix: fix)
    }
  }
}
