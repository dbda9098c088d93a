import Foundation

/// The keys of configsync's own records in the store.
public enum ReservedKeys {
  public static let prefix = ConfigPath.reserved.text + "/"
  public static let sources = prefix + "sources/"
  /// Folder of the records of removed sources.
  public static let removals = prefix + "removed/"
  public static func source(_ name: String) -> String { sources + name + "/" }
  public static func head(of name: String) -> String { source(name) + "head" }
  public static func lease(of name: String) -> String { source(name) + "lease" }
  public static func ring(of name: String) -> String { source(name) + "ring" }
  public static func suspension(of name: String) -> String { source(name) + "suspension" }
  public static func state(of name: String) -> String { source(name) + "state" }
  /// The key of the roles that access.yaml has made.
  public static func access(of name: String) -> String { source(name) + "access" }
  public static func commits(of name: String) -> String { source(name) + "commits/" }
  public static func refusals(of name: String) -> String { source(name) + "refused/" }
  public static func rejections(of name: String) -> String { source(name) + "rejected/" }
  public static func corrections(of name: String) -> String { source(name) + "corrections/" }

  /// Returns true for the key of a record, a type mark or a candidate, which is not configuration.
  package static func contains(_ key: [UInt8]) -> Bool {
    key.starts(with: prefix.utf8) || key.starts(with: TypeMark.prefix.utf8)
      || key.starts(with: CandidateKeys.prefix.utf8)
  }

  public static func encode(_ record: some Encodable) throws -> [UInt8] {
    let encoder = JSONEncoder()
    encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
    return [UInt8](try encoder.encode(record))
  }

  public static func decode<Record: Decodable>(
    _ type: Record.Type = Record.self, from bytes: [UInt8]
  ) throws -> Record {
    try JSONDecoder().decode(type, from: Data(bytes))
  }
}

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

  /// - Returns: nil if the key is not that of a record about a source.
  public init?(_ key: [UInt8]) {
    guard key.starts(with: ReservedKeys.sources.utf8) else { return nil }
    let parts = String(decoding: key.dropFirst(ReservedKeys.sources.utf8.count), as: UTF8.self)
      .split(separator: "/", omittingEmptySubsequences: false).map(String.init)
    guard parts.count >= 2, let kind = Kind(rawValue: parts[1]) else { return nil }
    let isSingle = [.access, .head, .lease, .reconciler, .ring, .suspension, .state].contains(kind)
    guard parts.count == (isSingle ? 2 : 3) else { return nil }
    (source, self.kind, item) = (parts[0], kind, isSingle ? "" : parts[2])
  }
}
