/// Raft term. At most one leader is elected in each term (thesis §3.3).
public struct Term: Hashable, Comparable, Sendable, CustomStringConvertible {
  public var rawValue: UInt64
  public init(_ rawValue: UInt64) { self.rawValue = rawValue }
  public static let zero = Term(0)
  public var next: Term { Term(rawValue + 1) }
  public var description: String { String(rawValue) }
  public static func < (left: Term, right: Term) -> Bool { left.rawValue < right.rawValue }
}

/// Position of an entry in the replicated log. The first entry has index 1; 0 stands before it.
public struct LogIndex: Hashable, Comparable, Sendable, CustomStringConvertible {
  public var rawValue: UInt64
  public init(_ rawValue: UInt64) { self.rawValue = rawValue }
  public static let zero = LogIndex(0)
  public static let max = LogIndex(.max)
  public var next: LogIndex { LogIndex(rawValue + 1) }
  public var previous: LogIndex { LogIndex(rawValue - 1) }
  public var description: String { String(rawValue) }
  public static func < (left: LogIndex, right: LogIndex) -> Bool { left.rawValue < right.rawValue }
}

/// Identity of one member of the cluster. In messages and files, 0 stands for no member.
public struct MemberID: Hashable, Comparable, Sendable, CustomStringConvertible {
  public var rawValue: UInt64
  public init(_ rawValue: UInt64) { self.rawValue = rawValue }
  public var description: String { String(rawValue, radix: 16) }
  public static func < (left: MemberID, right: MemberID) -> Bool { left.rawValue < right.rawValue }
}

/// Entry of the replicated log.
public struct Entry: Hashable, Sendable {
  /// Purpose of an entry.
  public enum Kind: UInt8, Sendable {
    /// Bytes for the state machine.
    case command = 0
    /// Empty entry with which a leader begins its term (thesis §6.4); it changes nothing.
    case noOperation = 1
    /// Configuration of the cluster, see `MembershipEntry.swift`.
    case membership = 2
  }

  public var term: Term
  public var index: LogIndex
  public var kind: Kind
  public var payload: [UInt8]

  public init(term: Term, index: LogIndex, kind: Kind, payload: [UInt8]) {
    self.term = term
    self.index = index
    self.kind = kind
    self.payload = payload
  }
}

/// State that must survive a crash, besides the log (thesis figure 3.1).
public struct HardState: Hashable, Sendable {
  public var term: Term
  public var vote: MemberID?
  /// Commit index at the time of the last write; it may be behind. After a restart, the member
  /// applies entries up to it without waiting for a leader.
  public var commit: LogIndex

  public init(term: Term = .zero, vote: MemberID? = nil, commit: LogIndex = .zero) {
    self.term = term
    self.vote = vote
    self.commit = commit
  }
}

/// Index and term of one log entry, such as the last entry in a snapshot or in a log.
public struct SnapshotMark: Hashable, Sendable {
  public var index: LogIndex
  public var term: Term
  public static let origin = SnapshotMark(index: .zero, term: .zero)
  public init(index: LogIndex, term: Term) {
    self.index = index
    self.term = term
  }

  /// Returns true if a log that ends here is at least as new as one that ends at `other` (thesis
  /// §3.6.1).
  package func isUpToDate(with other: SnapshotMark) -> Bool {
    term > other.term || (term == other.term && index >= other.index)
  }
}

/// Identifier of one linearizable read, between the requesting member and the leader.
public struct ReadID: Hashable, Sendable {
  public var rawValue: UInt64
  public init(_ rawValue: UInt64) { self.rawValue = rawValue }
}
