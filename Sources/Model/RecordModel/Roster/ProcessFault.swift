import ConfigModel

/// An entry in the fault log of a prefix, from which a rollout learns which faults are usual.
///
/// Each kind has 256 keys, of which a hash of the process's ID chooses one. An overflow therefore loses entries, which can only
/// lower what counts as usual.
package struct ProcessFault: Hashable, Sendable, Codable {
  package enum Kind: String, Hashable, Sendable, Codable {
    case crash
    /// The process has ended without signing off.
    case silence
    /// A worker has timed out, has exceeded a memory limit, or had an unfinished task.
    case unhealthy
    /// The instance has exited cleanly, as it does for a restart.
    case stop
    /// The process has rejected the candidate, and then accepted the live keys.
    case rejection
  }

  /// The time for which an entry is kept, at least.
  package static let lifetimeSeconds: Int64 = 6 * 3_600
  private static let keyStart: String = RecentInstance.directory + "fault-"

  /// The ID under which the process has reported: its lease, or its number at a relay.
  package let id: Int64
  package let kind: Kind
  package let prefix: String
  package let name: String
  package let program: ProgramTag?
  package let draw: Draw?
  /// The rollout attempt and the commit of the candidate; nil on the live keys.
  package let attempt: Int64?
  package let commit: CommitID?
  /// For a fault on the live keys: the attempt whose candidate the process had rejected just before.
  package let failedAttempt: Int64?
  /// Seconds since 1970 on the clock of the entry's writer.
  package var time: Int64 = 0
  /// For `silence`: true if the process had acknowledged the last version that it got.
  package var isIdle: Bool?

  /// Creates the entry for the end of a process; nil if that is no fault.
  ///
  /// - Parameters:
  ///   - hasMarker: true if the process had a trial marker, and so was not back on the live keys.
  ///   - known: the kind, if the caller knows more than the record.
  package init?(
    of record: ConsumerRecord, id: Int64, after farewell: ReportTable.Farewell, hasMarker: Bool,
    as known: Kind? = nil
  ) {
    let end: ReportTable.Farewell = record.farewell ?? farewell
    let hasReturned: Bool = record.candidate?.hasFailed == true && !hasMarker
    // A rejection comes first, since the exit that follows it says nothing.
    let isRejection: Bool = hasReturned && record.isHealthy && end != .crash
    guard record.hasHadKeys, record.isInTerminal != true,
      let kind: Kind = isRejection ? .rejection : known ?? Self.kind(of: record, after: end)
    else { return nil }
    self.id = id
    self.kind = kind
    prefix = record.prefix
    name = record.instance
    program = record.program
    draw = record.canary?.draw
    let candidate: CandidateReport? = hasReturned && !isRejection ? nil : record.candidate
    attempt = candidate?.attempt
    commit = candidate?.commit
    failedAttempt = hasReturned && kind == .crash ? record.candidate?.attempt : nil
  }

  /// Reads an entry; nil for any other key. A service may write under its own prefix, so an entry for another one
  /// does not count.
  package init?(key: [UInt8], value: [UInt8]) {
    guard Self.isKey(key), let fault: ProcessFault = try? ReservedKeys.decode(from: value),
      key.elementsEqual(fault.key.utf8)
    else { return nil }
    self = fault
  }

  package var key: String {
    ReservedKeys.consumers(of: prefix) + Self.keyStart
      + "\(kind.rawValue)-\(String(id).byteHash)"
  }

  /// The name of the entry's lease. It changes every few hours, so that new entries don't keep old ones alive.
  package var leaseName: [String] {
    [ReservedKeys.consumers(of: prefix) + Self.keyStart, String(time / (Self.lifetimeSeconds / 2))]
  }

  static func isKey(_ key: [UInt8]) -> Bool {
    guard let start: Int = key.lastIndex(of: UInt8(ascii: "@")) else { return false }
    return key[start...].starts(with: keyStart.utf8)
  }

  private static func kind(of record: ConsumerRecord, after farewell: ReportTable.Farewell) -> Kind?
  {
    switch farewell {
    case .crash: .crash
    case .handover: nil
    // A job is expected to end, and need not sign off.
    case _ where record.isJob == true: nil
    case .silence: .silence
    case .exit, .completion: record.process?.isWorker == true ? nil : .stop
    }
  }
}
