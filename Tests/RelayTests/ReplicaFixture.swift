import RecordModel
import Store

@testable import Relay

/// A replica of `/app/` that a test changes one revision at a time.
struct ReplicaFixture {
  static let settings: RelaySettings = RelaySettings(endpoints: [], prefixes: ["/app/"])

  let replica: Replica

  init(_ values: [String: String]) {
    let scope: RelayScope = RelayScope(prefixes: ["/app/"])
    replica = Replica(
      of: scope.required + scope.optional, cluster: 1, revision: Revision(1), items: [],
      historyBytes: 1 << 20)
    commit(values)
  }

  var content: PrefixContent {
    PrefixContent(of: "/app/", in: replica, settings: ReplicaFixture.settings)
  }

  /// Puts values, and deletes the keys with nil. A key that ends in `password` is secret.
  @discardableResult
  func commit(_ values: [String: String?]) -> ReplicaBatch {
    let revision: Revision = replica.revision.next
    let changes: [ReplicaItem] = values.sorted { $0.key < $1.key }.map { key, value in
      guard let value else { return ReplicaItem(deleting: Key(key), at: revision) }
      let item: KeyValue = KeyValue(
        key: Key(key), value: Array(value.utf8), createRevision: Revision(2), modRevision: revision,
        version: revision.rawValue - 1, lease: 0)
      return ReplicaItem(item, secret: key.hasSuffix("password") ? .known(item.value) : nil)
    }
    let batch: ReplicaBatch = ReplicaBatch(revision: revision, changes: changes)
    replica.apply([batch], through: revision)
    return batch
  }

  /// Stages changes, with their tags, for all instances.
  @discardableResult
  func stage(_ changes: [String: String], rollCall: Int? = nil) throws -> ReplicaBatch {
    var selection: Selection = Selection(
      source: "acme", attempt: 1, commit: CommitID(String(repeating: "1", count: 40))!, step: 1,
      entries: [Selection.Entry(labels: [:], threshold: .max)], ttlSeconds: 300)
    selection.rollCall = rollCall
    var values: [String: String?] = [
      ".candidate:/app/": String(decoding: try ReservedKeys.encode(selection), as: UTF8.self)
    ]
    for (key, value) in changes { values[CandidateKeys.prefix + key] = value }
    return commit(values)
  }

  /// Deletes the candidate, and makes other changes in the same revision.
  @discardableResult
  func unstage(_ changes: [String: String?] = [:]) -> ReplicaBatch {
    var values: [String: String?] = changes
    for found in replica.newest.items(in: KeyRange(folder: CandidateKeys.prefix)) {
      values.updateValue(nil, forKey: found.item.key.description)
    }
    return commit(values)
  }
}
