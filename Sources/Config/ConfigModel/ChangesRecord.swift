/// The part of a commit's record that tells where its changes are.
public struct ChangesRecord: Hashable, Sendable, Codable {
  /// The size of the keys and files in `places`, past which further keys are left out. A record is in its
  /// commit's transaction, and each reconciler reads all records.
  public static let namedBytes = 64 << 10

  /// The number of puts that have created their key.
  public var added: Int
  /// The folder that has all changed keys.
  public var folder: String
  /// The line of each written key, by file and key.
  public var places: [String: [String: Int]] = [:]
  /// The keys with secrets, if the store may have them in clear text. Past `namedBytes`, their folder.
  public var clearSecrets: [String]?

  public init(added: Int, folder: String) { (self.added, self.folder) = (added, folder) }
}

/// Returns the longest folder, with its slash, that has both keys and so all between them.
public func commonFolder(_ first: some Sequence<UInt8>, _ last: some Sequence<UInt8>) -> [UInt8] {
  let common = zip(first, last).prefix { $0 == $1 }.map(\.0)
  return common.lastIndex(of: UInt8(ascii: "/")).map { Array(common[...$0]) } ?? []
}
