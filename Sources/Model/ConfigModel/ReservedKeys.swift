import Foundation

/// The keys of configsync's own records in the store.
public enum ReservedKeys {
  public static let prefix = ConfigPath.reserved.text + "/"
  public static let sources = prefix + "sources/"
  /// Folder of the records of removed sources.
  public static let removals = prefix + "removed/"
  /// The folder with an empty key for each name that has signed in without being a user. Members write it.
  package static let signIns: String = prefix + "sign-ins/"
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

  /// Returns the folder of the records of all consumers of a prefix, and of the prefixes below it.
  public static func consumers(of followed: String = "/") -> String {
    prefix + "consumers" + (followed.utf8.first == UInt8(ascii: "/") ? "" : "/") + followed
  }

  /// The folder of relays' lists and registrations, so that one grant covers both and no consumer's record.
  package static let relayFolder: String = "@relays/"

  /// Returns the folder of the relays whose first prefix is `followed`.
  package static func relays(of followed: String) -> String {
    consumers(of: followed) + relayFolder
  }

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
