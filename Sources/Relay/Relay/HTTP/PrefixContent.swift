import BinaryCoding
import ConfigSyncClient
import Crypto
import Foundation
import GRPCServer
import NIOHTTP1
import RecordModel
import RelayCore
import Sidecar
import Store
import Synchronization
import TextCoding

/// The JSON of a prefix or the bytes of a key at one revision, live and with a rollout's candidate. All requests share it.
struct PrefixContent: PollContent, Sendable {
  final class Version: Identifiable, Sendable {
    /// The hash in the ETag, which is the same on all relays.
    let tag: String
    let body: SharedBody
    let keys: ConfigKeys
    let hasSecrets: Bool
    let commit = Mutex<CommitFinder.Lookup>(.notStarted)

    init(tag: String, body: [UInt8], keys: ConfigKeys) {
      self.tag = tag
      self.body = SharedBody(body)
      self.keys = keys
      hasSecrets = keys.hasSecrets
    }

    var id: String { tag }

  }

  let position: ConsumerRecord.Position
  /// The revision of the latest put among the keys and their type marks; 0 if there are none.
  let lastPut: Int64
  let hasSecrets: Bool
  /// False in front of etcd, where any value may be a secret.
  var knowsSecrets: Bool = true
  let live: Result<Version, ConfigProblem>
  /// The selection and the state of the candidate; nil if the relay does not follow candidates.
  private(set) var staged: CanaryState.Prefix?
  var siblings: [CanaryState.Prefix] = []
  /// Nil unless there is a selection.
  private(set) var candidate: Result<Version, ConfigProblem>?

  /// - Parameter subject: a prefix with a final slash, or a single key.
  init(of subject: String, in replica: Replica, settings: RelaySettings) {
    let folder = String(
      decoding: subject.utf8.reversed().drop { $0 != UInt8(ascii: "/") }.reversed(), as: UTF8.self)
    let state: ReplicaState = replica.newest
    func items(below mirror: String) -> [ReplicaItem]? {
      let range: KeyRange = KeyRange(subject: mirror + subject)
      return replica.covers(range) ? state.items(in: range) : nil
    }
    let values: [ReplicaItem] = items(below: "") ?? []
    let storedMarks: [ReplicaItem]? = items(below: TypeMark.prefix)
    let marks: [ClientItem]? = storedMarks?.map(\.opened)
    lastPut = (values + (storedMarks ?? [])).lazy.map(\.item.modRevision.rawValue).max() ?? 0
    func keys(_ convert: (ReplicaItem) -> ClientItem) -> ConfigKeys {
      ConfigKeys(
        folder: folder, revision: state.revision.rawValue, values: values.map(convert), marks: marks
      )
    }
    var opened: ConfigKeys = keys(\.opened)
    var hashed: ConfigKeys =
      opened.hasSecrets
      ? keys { $0.hashed(in: replica) }
      : opened
    hasSecrets = opened.hasSecrets
    var position = ConsumerRecord.Position(
      revision: state.revision.rawValue, keys: opened.count, since: Date().formatted(.iso8601))
    position.lastPut = lastPut
    self.position = position
    if let withheld: ReplicaItem = values.first(where: { $0.value == nil }) {
      live = .failure(
        ConfigProblem(.serviceUnavailable, settings.explainWithheldSecret(withheld.item.key)))
    } else {
      live = PrefixContent.version(of: opened, hashing: hashed, for: subject)
    }
    guard case .success = live, let changes: [ReplicaItem] = items(below: CandidateKeys.prefix)
    else { return }
    staged = CanaryState.Prefix(
      name: ConfigKeys.folder(subject), selection: state.selection(for: ConfigKeys.folder(subject)),
      changes: .absent)
    staged?.changes = opened.apply(candidate: changes.map(\.opened))
    guard staged?.selection != nil else { return }
    _ = hashed.apply(
      candidate: changes.map {
        $0.hashed(
          in: replica, keepingTag: true)
      })
    candidate = PrefixContent.version(of: opened, hashing: hashed, for: subject)
  }

  /// The content for an instance that must not get a candidate any more.
  var withoutCandidate: PrefixContent {
    var content: PrefixContent = self
    content.staged?.selection = nil
    content.staged?.changes = .absent
    content.candidate = nil
    return content
  }

  /// The content for an instance that may not read candidates.
  var unstaged: PrefixContent {
    var content: PrefixContent = withoutCandidate
    content.staged = nil
    return content
  }

  /// Returns a service's reason for a rejection without the secrets that it may quote.
  func redacting(_ reason: String) -> String {
    let versions: [ConfigKeys] = [live, candidate].compactMap { try? $0?.get().keys }
    var all: ConfigKeys = ConfigKeys(prefix: "")
    all.others = versions
    let unmarked: [String] =
      knowsSecrets
      ? [] : versions.flatMap(\.sorted).map { String(decoding: $0.entry.bytes, as: UTF8.self) }
    return ReasonScreen(secrets: all.secretTexts + unmarked).screened(all.redacting(reason))
  }

  private static func version(of keys: ConfigKeys, hashing hashed: ConfigKeys, for subject: String)
    -> Result<Version, ConfigProblem>
  {
    let isKey: Bool = subject != keys.prefix
    guard keys.count > 0 else {
      return .failure(
        ConfigProblem(
          .notFound,
          isKey
            ? "there is no key \(oneLine(subject))"
            : "there are no keys below \(oneLine(subject)); for a single key, add ?raw"))
    }
    var writer: ByteWriter = ByteWriter()
    for (name, entry) in hashed.sorted {
      writer.write(name)
      writer.write(entry.bytes)
      writer.write(entry.isSecret)
      writer.write(CandidateChange.tag(for: entry.mark))
    }
    for name in hashed.maps.sorted() { writer.write(name.bytes) }
    let tag: String = SHA256.hash(data: writer.bytes).prefix(16).hexadecimal
    do {
      return .success(
        Version(
          tag: tag,
          body: isKey ? keys.sorted[0].entry.bytes : Array(try FileFormat.json.text(of: keys).utf8),
          keys: keys))
    } catch {
      return .failure(ConfigProblem(.unprocessableEntity, keys.redacting("\(error)")))
    }
  }
}

extension ReplicaItem {
  fileprivate var opened: ClientItem {
    ClientItem(
      key: item.key.bytes, value: value ?? [],
      secrecy: secret == nil ? .plain : value == nil ? .locked : .encrypted)
  }

  /// Returns the item with its revision in place of a secret, since a hash would let anyone test guesses of the value.
  ///
  /// - Parameter keepingTag: true for a candidate's value, whose first byte is not part of the secret.
  func hashed(in replica: Replica, keepingTag: Bool = false) -> ClientItem {
    var hashed: ClientItem = opened
    guard secret != nil else { return hashed }
    let cluster: UInt64 = replica.cluster ^ replica.secretsEpoch.load(ordering: .acquiring)
    hashed.value =
      hashed.value.prefix(keepingTag ? 1 : 0) + Array("\(cluster).\(item.modRevision)".utf8)
    return hashed
  }
}
