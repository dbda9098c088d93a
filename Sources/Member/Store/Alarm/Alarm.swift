import GRDB

/// An alarm as in etcd. Until an operator clears it, the cluster refuses writes, or it goes on
/// without the member that differs.
public struct Alarm: Hashable, Sendable {
  public enum Kind: UInt8, Hashable, Sendable {
    /// The member's database exceeds its quota.
    case noSpace = 1
    /// The member's state differs from that of the others.
    case corrupt = 2
  }
  public var member: UInt64
  public var kind: Kind

  public init(member: UInt64, kind: Kind) {
    self.member = member
    self.kind = kind
  }
}

public enum AlarmChange: Hashable, Sendable {
  case raise(Alarm)
  case clear(Alarm)
}

/// The alarms in the state database. They are replicated, so every member refuses the same
/// commands.
struct AlarmTable {
  let db: Database

  /// Returns all alarms, ascending by member and kind.
  func all() throws -> [Alarm] {
    try Row.fetchAll(db, sql: "SELECT member, kind FROM alarms").compactMap { row in
      Alarm.Kind(rawValue: row[1]).map { Alarm(member: UInt64(bitPattern: row[0]), kind: $0) }
    }.sorted { ($0.member, $0.kind.rawValue) < ($1.member, $1.kind.rawValue) }
  }

  /// Returns the fenced members. Their state differs from that of the others, who are a majority
  /// and go on without them.
  func fenced() throws -> Set<UInt64> {
    Set(
      try Int64.fetchAll(db, sql: "SELECT member FROM alarms WHERE fenced")
        .map(UInt64.init(bitPattern:)))
  }

  /// Returns the kinds of alarm for which every member refuses writes. CORRUPT for a fenced member
  /// is not among them, because the others go on without it.
  func kinds() throws -> Set<Alarm.Kind> {
    let fenced = try fenced()
    return Set(
      try all().filter { $0.kind != .corrupt || !fenced.contains($0.member) }.map(\.kind))
  }

  /// Raises or clears an alarm; returns false if that changes nothing.
  ///
  /// If CORRUPT is raised for a learner, or for a voter without which the voters that are not fenced
  /// are still a majority, the member is fenced. It stays fenced until the alarm is cleared, even if
  /// members join or leave. In all other cases the alarm stops the writes of every member.
  ///
  /// - Parameters:
  ///   - voters: the voters of the cluster; empty if no voter may be fenced.
  ///   - learners: the members without a vote.
  func apply(
    _ change: AlarmChange, voters: [UInt64] = [], learners: [UInt64] = []
  ) throws -> Bool {
    switch change {
    case .raise(let alarm):
      let fenced = try fenced().union([alarm.member]).intersection(voters)
      let isSpared = voters.contains(alarm.member) && fenced.count * 2 < voters.count
      let isFenced = alarm.kind == .corrupt && (isSpared || learners.contains(alarm.member))
      try db.execute(
        sql: "INSERT OR IGNORE INTO alarms(member, kind, fenced) VALUES (?, ?, ?)",
        arguments: [Int64(bitPattern: alarm.member), Int64(alarm.kind.rawValue), isFenced])
    case .clear(let alarm):
      try db.execute(
        sql: "DELETE FROM alarms WHERE member = ? AND kind = ?",
        arguments: [Int64(bitPattern: alarm.member), Int64(alarm.kind.rawValue)])
    }
    return db.changesCount > 0
  }
}

extension Command.Action {
  /// Returns the error with which these alarms refuse the command; nil if they allow it.
  func refusal(under alarms: Set<Alarm.Kind>) -> StoreError? {
    switch self {
    // An operator may have to log in before clearing an alarm, so `auth` is always allowed.
    case .memberAttributes, .memberChange, .alarm, .auth, .integrity: nil
    case .lease(.expire), .lease(.checkpoint): nil
    case _ where alarms.contains(.corrupt): .corrupt
    case .put, .lease(.grant): alarms.contains(.noSpace) ? .noSpace : nil
    case .transaction(let transaction), .publish(let transaction, _):
      alarms.contains(.noSpace) && transaction.mayPut ? .noSpace : nil
    case .delete, .lease(.revoke), .compact, .keyring: nil
    }
  }
}

extension Transaction {
  fileprivate var mayPut: Bool {
    !allSatisfy { operation in
      switch operation {
      case .put: false
      case .transaction(let nested): !nested.mayPut
      case .range, .delete: true
      }
    }
  }
}
