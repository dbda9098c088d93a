/// The part of a commit's record that tells where its changes are.
public struct ChangesRecord: Hashable, Sendable, Codable {
  /// The keys that an earlier application of the same commit changed.
  public struct Application: Hashable, Sendable, Codable {
    public var revision: Int64
    public var keys: [String]
    /// The time in the format of RFC 3339; nil in records of 1a9946b and earlier releases.
    package var appliedAt: String?

    public init(revision: Int64, keys: [String]) {
      self.revision = revision
      self.keys = keys
    }
  }

  /// The size of the keys and files in `places`, past which further keys are left out.
  public static let namedBytes = 64 << 10

  /// The number of puts that have created their key.
  public var added: Int
  /// The folder that has all changed keys.
  public var folder: String
  /// The line of each written key, by file and key.
  public var places: [String: [String: Int]] = [:]
  /// The keys with secrets, if the store or its history may have them in clear text.
  /// Past `namedBytes`, their folder.
  public var clearSecrets: [String]?
  /// All changed keys, in the encoding of `ChangedKeys`; nil if `places` and `added` say the same.
  public var keys: [String]?
  /// The latest earlier applications, up to `namedBytes` of keys; nil for none.
  public var earlier: [Application]?
  /// The changes of type that the values don't show, by key, up to `typeBytes` of keys; nil for none.
  package var types: [String: TypeChange]?
  /// The size of the keys in `types`, past which further keys are left out.
  package static let typeBytes: Int = 16 << 10

  public init(added: Int, folder: String) { (self.added, self.folder) = (added, folder) }
}

/// Returns the longest folder, with its slash, that has both keys and so all between them.
public func commonFolder(_ first: some Sequence<UInt8>, _ last: some Sequence<UInt8>) -> [UInt8] {
  let common = zip(first, last).prefix { $0 == $1 }.map(\.0)
  return common.lastIndex(of: UInt8(ascii: "/")).map { Array(common[...$0]) } ?? []
}
