import ConfigModel
import ConfigSyncClient
import RecordModel
import Records
import StoreModel

/// Asks the person at a terminal before `put` or `del` touches a key that a source publishes.
///
/// - Parameter command: the quoted command that edits the repository instead.
/// - Returns: true if it has asked.
/// - Throws: `CommandFailure` if the person declines.
@discardableResult
func confirmManualWrite(to range: ClientRange, in cluster: ClusterOptions, instead command: String)
  async throws -> Bool
{
  guard Confirmation.canAsk else { return false }
  let managed: (key: String, source: String)? = try await cluster.withReadingClient { client in
    do {
      let keys: [[UInt8]] =
        if case .key(let key) = range { [key] } else { try await client.storedKeys(in: range) }
      if let found = try await client.firstManagedKey(among: keys) { return found }
      // `set` takes a key without its leading slash, but here that is another key.
      guard let meant: ClientRange = range.withLeadingSlash else { return nil }
      return try await client.firstManagedKey(among: client.storedKeys(in: meant))
    } catch let error as ClientError where error.cause == .permissionDenied {
      // A user who may not read the records has no source to be told of.
      return nil
    }
  }
  guard let managed else { return false }
  let consequence: String =
    range.withLeadingSlash != nil && managed.key.hasPrefix("/")
    ? "Without the leading slash, this command names another key"
    : "Services get a manual change at once, and the reconciler may revert it"
  try Confirmation(
    warning:
      "source '\(managed.source)' manages '\(managed.key)'. \(consequence). To edit the repository, use \(command)",
    question: "Change the live store anyway"
  ).ask()
  return true
}

extension ConfigClient {
  fileprivate func storedKeys(in range: ClientRange) async throws -> [[UInt8]] {
    let span: KeySpan =
      switch range {
      case .key(let key): KeySpan(key: key)
      case .prefix(let prefix): KeySpan(prefix: prefix)
      }
    var listing = ClientFilteredRange(span)
    listing.isKeysOnly = true
    listing.secrets = .hidden
    return try await listing.read(by: self, consistency: .linearizable).items.map(\.key)
  }

  fileprivate func firstManagedKey(among keys: [[UInt8]]) async throws -> (
    key: String, source: String
  )? {
    let paths: [ConfigPath] = keys.map { ConfigPath(key: String(decoding: $0, as: UTF8.self)) }
    for source in try await records().sources() {
      guard let record: CommitRecord = try await records().headRecord(of: source),
        let path: ConfigPath = paths.first(where: record.publishes)
      else { continue }
      return (path.text, source)
    }
    return nil
  }
}

extension ClientRange {
  /// Nil if the range starts with a slash already.
  fileprivate var withLeadingSlash: ClientRange? {
    let slash: UInt8 = UInt8(ascii: "/")
    return switch self {
    case .key(let key): key.first == slash ? nil : .key([slash] + key)
    case .prefix(let prefix): prefix.first == slash ? nil : .prefix([slash] + prefix)
    }
  }
}
