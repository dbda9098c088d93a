import EtcdAPI
import NIOHTTP1
import RecordModel
import Store

/// The cache of the prefixes that clients have asked for over HTTP.
final class PrefixContents: Sendable {

  private let relay: RelayParts
  private let prefixes = FolderCache<String, PrefixContent>()
  private let consul = FolderCache<ConsulContent.Selection, ConsulContent>()

  init(relay: RelayParts) { self.relay = relay }

  func content(of folder: String) throws(ConfigProblem) -> PrefixContent {
    let content: PrefixContent? = prefixes.content(named: folder, in: folder) {
      guard let replica: Replica = relay.keeper.served?.replica,
        replica.covers(KeyRange(subject: folder))
      else { return nil }
      var content = PrefixContent(of: folder, in: replica, settings: relay.settings)
      content.knowsSecrets = !relay.authority.followsEtcd
      return content
    }
    guard let content else { throw lackingKeys }
    guard let seconds: Int = content.staged?.selection?.ttlSeconds else { return content }
    return relay.keeper.trustsSelection(lasting: seconds) ? content : content.withoutCandidate
  }

  /// Consul's clients report nothing, so they get a candidate only from a relay that is a canary itself.
  func content(of selection: ConsulContent.Selection, in folder: String) throws(ConfigProblem)
    -> ConsulContent
  {
    let content: ConsulContent? = consul.content(named: selection, in: folder) {
      guard let replica: Replica = relay.keeper.served?.replica(for: .opened),
        selection.ranges.allSatisfy(replica.covers)
      else { return nil }
      return ConsulContent(of: selection, in: replica)
    }
    guard let content else { throw lackingKeys }
    return content
  }

  private var lackingKeys: ConfigProblem {
    ConfigProblem(
      .serviceUnavailable, relay.obstacle ?? "the replica lacks these keys: \(relay.keeper.problem)"
    )
  }

  /// - Parameter folders: nil for all.
  func remove(_ folders: Set<ExactText>?) {
    prefixes.remove(folders)
    consul.remove(folders)
  }

  /// Returns the prefixes and keys whose content depends on a changed key.
  static func folders(changedBy batches: [ReplicaBatch]) -> Set<ExactText> {
    var parents: Set<ArraySlice<UInt8>> = []
    for change in batches.lazy.flatMap(\.changes) {
      var key: ArraySlice<UInt8> = change.item.key.bytes[...]
      guard !key.starts(with: ReservedKeys.prefix.utf8) else { continue }
      for mirror in [TypeMark.prefix, CandidateKeys.prefix] where key.starts(with: mirror.utf8) {
        key = key.dropFirst(mirror.utf8.count)
      }
      // A single key depends on itself, and on the selection that has its name.
      parents.insert(key.last == UInt8(ascii: "/") ? key.dropLast() : key)
      while let slash: Int = key.lastIndex(of: UInt8(ascii: "/")),
        parents.insert(key[...slash]).inserted
      {
        key = key[..<slash]
      }
    }
    return Set(parents.map { ExactText(String(decoding: $0, as: UTF8.self)) })
  }
}
