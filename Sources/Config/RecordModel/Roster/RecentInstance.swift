import ConfigModel

/// An entry in the roster of a prefix. It outlasts the instance's record, and so shows what became of the instance.
///
/// A running or failed instance has one of 256 keys, chosen by its name, under a lease of `lifetimeSeconds`.
/// Each other state has a single key, with the last instance that ended that way.
package struct RecentInstance: Hashable, Sendable, Codable {
  package enum State: String, Hashable, Sendable, Codable {
    case running
    /// The service has crashed, or could not start.
    case failed
    /// The instance was stopped in an orderly way.
    case left
    /// Its program has exited with 0 on the live keys, as a job or a recycled worker does.
    case completed
    /// The same with the candidate of `attempt`.
    case tried
  }

  package static let lifetimeSeconds: Int64 = 3_600
  private static let directory: String = "@recent/"

  /// The name without a process ID, which survives a restart. Further processes of one host keep their ID.
  package var name: String
  package let prefix: String
  package let program: ProgramTag?
  /// True if the name is that of a host, which other programs may share.
  private let isHostName: Bool?
  /// The number of a host's processes that the entry stands for behind a relay; nil for one.
  package var processes: Int?
  package var state: State = .running
  /// The times of the start and of this write, in seconds since 1970 on the writer's clock.
  package let since: Int64
  package var seen: Int64
  package let leaseSeconds: Int?
  /// The top relay that has written the entry; nil if the instance has.
  package let relay: String?
  package var attempt: Int64?
  /// True for a sink. Its entry has its own key and no lease, and no other instance replaces it.
  package var isPermanent: Bool?
  /// True once the instance is known to run beside the earlier ones, so that it can't hide their later loss.
  package var isAdditional: Bool?

  package init(of record: ConsumerRecord, since: Int64, now: Int64) {
    name = record.stableName
    prefix = record.prefix
    program = record.program
    isHostName = record.stableName == record.instance ? nil : true
    state = record.hasEnded == true ? .failed : .running
    self.since = since
    seen = now
    leaseSeconds = record.canary?.leaseSeconds
    relay = record.relay
    attempt = record.candidate?.verdict == .rejected ? nil : record.candidate?.attempt
  }

  /// Instances with the same slot replace each other, so a large fleet is only sampled.
  package var slot: String {
    String(name.byteHash &+ (isHostName == true ? program?.rawValue ?? 0 : 0))
  }
  package var slotKey: String {
    ReservedKeys.consumers(of: prefix) + Self.directory
      + (isPermanent == true ? "sink-" + name : slot)
  }
  package var hasLeft: Bool { state != .running && state != .failed }
  package var key: String {
    hasLeft ? ReservedKeys.consumers(of: prefix) + Self.directory + state.rawValue : slotKey
  }
  package var runSeconds: Int64 { seen &- since }

  /// Returns the entry after a farewell; nil if that leaves the instance's fate open.
  package func ending(with farewell: ReportTable.Farewell, at now: Int64) -> RecentInstance? {
    var last: RecentInstance = self
    last.seen = now
    last.processes = nil
    switch farewell {
    case .exit: last.state = .left
    case .completion: last.state = attempt == nil ? .completed : .tried
    case .crash: last.state = .failed
    case .silence, .handover: return nil
    }
    return last
  }

  package static func isKey(_ key: [UInt8]) -> Bool {
    guard let slash: Int = key.lastIndex(of: UInt8(ascii: "/")) else { return false }
    return key[...slash].suffix(directory.utf8.count).elementsEqual(directory.utf8)
      && key.starts(with: ReservedKeys.consumers().utf8)
  }
}

extension ConsumerRecord {
  /// The instance's name without the process ID of the default `HOST:PID`.
  package var stableName: String {
    guard let colon: String.Index = instance.lastIndex(of: ":"),
      UInt32(instance[colon...].dropFirst()) != nil
    else { return instance }
    return String(instance[..<colon])
  }
}
