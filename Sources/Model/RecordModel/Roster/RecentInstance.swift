import ConfigModel

/// An entry in the roster of a prefix. It outlasts the instance's record, and so shows how the instance has ended.
///
/// A running instance has one of 256 keys, chosen by its name. The other states have a key for each program, with
/// the last instance that reached that state.
package struct RecentInstance: Hashable, Sendable, Codable {
  package enum State: String, Hashable, Sendable, Codable {
    case running
    /// The program has accepted live keys.
    case ran
    /// The program has exited with an error on the live keys.
    case failed
    /// The instance has exited after it failed on the candidate of `attempt`.
    case rejected
    /// The instance got a stop signal. All programs share this key.
    case left
    /// The program has exited with 0 on the live keys.
    case completed
    /// The same with the candidate of `attempt`.
    case tried
    /// The program has failed on the keys of `position`. The key's creation dates the first such failure.
    case onset
    /// The program has rejected the live keys of `position`, or failed on them, and has accepted none since. The key has no
    /// lease, and its creation dates the first such failure.
    case unresolved
  }

  /// The start of a process, as the writer of its entries knows it. The time is in seconds since 1970.
  package typealias Start = (time: Int64, revision: Int64?)

  /// The lease of `running`, `failed` and `onset` entries. The others have none.
  package static let lifetimeSeconds: Int64 = 3_600
  /// The interval at which a running program's `ran` entry is written again.
  package static let renewalSeconds: Int64 = 86_400
  static let directory: String = "@recent/"

  package let name: String
  package let prefix: String
  package let program: ProgramTag?
  package let programName: String?
  /// True if the process has an ID, so that its slot depends on its program too.
  package let isIdentified: Bool?
  /// The `ConsumerRecord.sharedName` of a process that has acknowledged the last version that it got. It is then not
  /// silent while another process of its instance reports.
  private(set) var idleIn: String?
  package let isJob: Bool?
  package let isInTerminal: Bool?
  package private(set) var state: State = .running
  /// The times of the start and of this write, in seconds since 1970 on the writer's clock.
  let since: Int64
  package let seen: Int64
  /// The top relay that has written the entry; nil if the instance has.
  package let relay: String?
  package let attempt: Int64?
  /// True for a sink. Its entry has its own key and no lease.
  package var isPermanent: Bool?
  /// For an end on the live keys: the keys that the program had, and the revision of the store at its start.
  package private(set) var position: ConsumerRecord.Position?
  private(set) var startRevision: Int64?
  /// For `unresolved`: the revision of the keys that had worked before; nil if the process has had none.
  package private(set) var lastGood: Int64?
  /// For `rejected` and `tried`: the candidate's commit.
  package private(set) var commit: CommitID?
  /// For `rejected`: true if the instance ran well on the live keys afterwards.
  package private(set) var hasRecovered: Bool?

  package init(of record: ConsumerRecord, since: Int64, now: Int64) {
    name = record.instance
    prefix = record.prefix
    program = record.program
    programName = record.programName
    isInTerminal = record.isInTerminal
    isIdentified = record.process == nil ? nil : true
    isJob = record.isJob
    self.since = since
    seen = now
    relay = record.relay
    attempt = record.candidate?.attempt
  }

  /// Reads an entry; nil for any other key. A service may write under its own prefix, so an entry for another one
  /// does not count.
  init?(key: [UInt8], value: [UInt8]) {
    guard Self.isKey(key), !ProcessFault.isKey(key),
      let entry: RecentInstance = try? ReservedKeys.decode(from: value), entry.isStored(at: key)
    else { return nil }
    self = entry
  }

  /// Returns the entries that a record stands for; none if its process has never had keys.
  ///
  /// - Parameter farewell: nil while the process runs.
  static func entries(
    of record: ConsumerRecord, after farewell: ReportTable.Farewell?, since start: Start, now: Int64
  ) -> [RecentInstance] {
    guard record.hasHadKeys else { return [] }
    var entry = RecentInstance(of: record, since: start.time, now: now)
    let isRejected: Bool = record.candidate?.hasFailed == true
    switch record.farewell ?? farewell {
    case nil:
      // Behind a relay, that is known only once the process has fallen silent.
      if record.relay == nil, record.pending == nil { entry.noteIdle(record) }
      return (record.isJob == true ? [] : [entry])
        + (record.accepted != nil && record.candidate == nil ? [entry.in(.ran)] : [])
    case .silence, .handover: return []
    case .crash where record.candidate != nil, .exit where isRejected, .completion where isRejected:
      entry.state = .rejected
      entry.commit = record.candidate?.commit
      entry.hasRecovered = isRejected && record.accepted != nil && record.rejected == nil
    // A job that has run on its saved copy has not finished with the keys that it rejected.
    case .crash,
      .completion where record.rejected != nil && record.candidate == nil:
      entry.state = .failed
      entry.position = record.rejected ?? record.accepted
      entry.startRevision = start.revision
      if entry.position?.version != nil { return [entry, entry.in(.onset)] }
    case .completion:
      entry.state = record.candidate == nil ? .completed : .tried
      entry.position = record.accepted
      entry.commit = record.candidate?.commit
    case .exit: entry.state = .left
    }
    return [entry]
  }

  /// Returns the `unresolved` entry of a process; nil unless it rejects the live keys, or has crashed on them as a server.
  ///
  /// - Parameter former: the keys that the process had accepted at the last write.
  static func unresolved(
    of record: ConsumerRecord, after farewell: ReportTable.Farewell?,
    formerKeys former: ConsumerRecord.Position?, since start: Start, now: Int64
  ) -> RecentInstance? {
    let hasCrashed = record.farewell ?? farewell == .crash && record.isJob != true
    guard record.hasHadKeys, record.candidate == nil, record.rejected != nil || hasCrashed else {
      return nil
    }
    var entry = RecentInstance(of: record, since: start.time, now: now).in(.unresolved)
    entry.position = record.rejected ?? record.accepted
    entry.lastGood = record.rejected == nil ? nil : (record.accepted ?? former)?.revision
    return entry
  }

  /// The keys of the program's `unresolved` entries. A restarted process must not overwrite what its predecessor knew.
  var unresolvedKeys: [String] {
    [Int64?.none, 0].map { revision in
      var entry = self.in(.unresolved)
      entry.lastGood = revision
      return entry.key
    }
  }

  mutating func noteIdle(_ record: ConsumerRecord) { idleIn = record.sharedName.name }

  private func `in`(_ other: State) -> RecentInstance {
    var entry: RecentInstance = self
    entry.state = other
    return entry
  }

  /// The declared name of the program, or else the name of this instance of it.
  package var label: String { programName ?? name }

  /// Instances with the same slot overwrite each other's entries, so a large fleet is only sampled.
  package var slotKey: String {
    let slot: UInt8 = name.byteHash ^ (isIdentified == true ? program?.rawValue ?? 0 : 0)
    return ReservedKeys.consumers(of: prefix) + Self.directory
      + (isPermanent == true ? "sink-" + name : String(slot))
  }

  package var key: String {
    guard state != .running else { return slotKey }
    // A person's command must not overwrite or clear what its service has written.
    return Self.key(of: state, program: state == .left ? nil : program, under: prefix)
      + (state == .onset ? "-" + (position?.version ?? "") : "")
      + (state == .unresolved && lastGood == nil ? "-start" : "")
      + (isInTerminal == true ? "-terminal" : "")
  }

  /// The key of the program's last failure. It is deleted when the program finishes a run or takes new keys.
  package var failureKey: String { self.in(.failed).key }

  private static func key(of state: State, program: ProgramTag?, under prefix: String) -> String {
    ReservedKeys.consumers(of: prefix) + directory + state.rawValue
      + (program.map { "-\($0.rawValue)" } ?? "")
  }

  private func isStored(at key: [UInt8]) -> Bool {
    let start: String.UTF8View = (ReservedKeys.consumers(of: prefix) + Self.directory).utf8
    return key.starts(with: start) && !key.dropFirst(start.count).contains(UInt8(ascii: "/"))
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

  /// False for a process that is still starting, or whose prefix is misspelled.
  package var hasHadKeys: Bool { accepted != nil || candidate != nil || rejected?.keys ?? 0 > 0 }

  /// True if the instance runs, and has accepted the latest keys that it knows.
  package var isHealthy: Bool { accepted != nil && rejected == nil }
}
