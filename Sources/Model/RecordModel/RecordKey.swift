/// The key of a record about a source, taken apart.
public struct RecordKey: Hashable, Sendable {
  public enum Kind: String, Hashable, Sendable {
    /// Records of which a source has one each.
    case access, head, lease, reconciler, ring, suspension, state
    /// Records of commits, by the commit's id.
    case commits, refused, rejected
    /// Records of restored keys, by time, revision and commit.
    case corrections
    /// Records of running reconcilers, by the id of their lease.
    case reconcilers
  }

  public var source: String
  public var kind: Kind
  /// The last part of the key; empty for a record of which a source has one.
  public var item: String

  /// The commit that the record is about. An amendment's key has a suffix after the ID.
  package var commit: CommitID? { CommitID(item.prefix { $0 != "-" }) }

  /// - Returns: nil if the key is not that of a record about a source.
  public init?(_ key: [UInt8]) {
    guard key.starts(with: ReservedKeys.sources.utf8) else { return nil }
    let parts = String(decoding: key.dropFirst(ReservedKeys.sources.utf8.count), as: UTF8.self)
      .split(separator: "/", omittingEmptySubsequences: false).map(String.init)
    guard parts.count >= 2, let kind = Kind(rawValue: parts[1]) else { return nil }
    let isSingle = [.access, .head, .lease, .reconciler, .ring, .suspension, .state].contains(kind)
    guard parts.count == (isSingle ? 2 : 3) else { return nil }
    guard kind != .rejected || parts[2] != ScopeChangeRecord.item else { return nil }
    (source, self.kind, item) = (parts[0], kind, isSingle ? "" : parts[2])
  }
}
