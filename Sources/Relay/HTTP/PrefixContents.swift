import NIOHTTP1
import RecordModel
import Store
import Synchronization

/// The cache of the prefixes that clients have asked for over HTTP.
final class PrefixContents: Sendable {
  /// The first request that needs a content builds it, and the others wait for that.
  private final class Slot: Sendable {
    let content: Mutex<PrefixContent?> = Mutex(nil)
  }

  private let relay: RelayParts
  private let slots: Mutex<[ExactText: Slot]> = Mutex([:])

  init(relay: RelayParts) { self.relay = relay }

  func content(of folder: String) throws(ConfigProblem) -> PrefixContent {
    let slot: Slot = slots.withLock { slots in
      if let slot: Slot = slots[ExactText(folder)] { return slot }
      if slots.count >= RelayLimits.cachedPrefixes { slots = [:] }
      let slot: Slot = Slot()
      slots[ExactText(folder)] = slot
      return slot
    }
    // The replica is read after the slot exists, so a later change removes the slot.
    let content: PrefixContent? = slot.content.withLock { content in
      if content == nil, let replica: Replica = relay.keeper.served?.replica,
        replica.covers(KeyRange(subject: folder))
      {
        content = PrefixContent(of: folder, in: replica, settings: relay.settings)
        content?.knowsSecrets = !relay.authority.followsEtcd
      }
      return content
    }
    guard let content else {
      throw ConfigProblem(
        .serviceUnavailable,
        relay.obstacle ?? "the replica lacks these keys: \(relay.keeper.problem)")
    }
    guard let seconds: Int = content.staged?.selection?.ttlSeconds else { return content }
    return relay.keeper.trustsSelection(lasting: seconds) ? content : content.withoutCandidate
  }

  /// - Parameter folders: nil for all.
  func remove(_ folders: Set<ExactText>?) {
    slots.withLock { slots in
      guard let folders else {
        slots = [:]
        return
      }
      for folder in folders { slots[folder] = nil }
    }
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
