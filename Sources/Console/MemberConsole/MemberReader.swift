import BinaryCoding
import Cluster
import Console
import EtcdAPI
import RecordModel
import Records
import Store
import StoreModel

/// A view of the member's store in the console's terms. An encrypted value ends here.
struct MemberReader: StoreReader {
  let view: StoreView
  /// The means to write as the view's user; nil for a bare store.
  let logins: MemberLogins?
  let isEncrypted: @Sendable (Key) -> Bool
  /// The member, which asks the leader about leases; nil for a bare store.
  var member: ClusterMember?

  var user: String? { view.caller.user?.description }
  var revision: Int64 { view.position.revision.rawValue }
  var readable: KeySet { .all.without(view.hidden.map { KeySpan(from: $0.bytes, to: $1?.bytes) }) }

  func encrypts(_ key: KeyBytes) -> Bool { isEncrypted(Key(key)) }

  func items(in span: KeySpan, at revision: Int64, limit: Int) throws -> [StoredItem] {
    try translating {
      try view.items(in: span.range, at: Revision(revision), limit: limit).map(\.shown)
    }
  }

  func records(matching query: RecordQuery) throws -> RecordPage {
    var range: RangeQuery = RangeQuery(
      query.span.range, limit: query.limit, content: query.content == .keys ? .keysOnly : .full)
    if query.order != .byKey {
      range.sort = RangeQuery.Sort(.mod, query.order == .newestFirst ? .descending : .ascending)
    }
    range.modBounds.minimum = query.minModRevision.map { Revision($0) }
    range.modBounds.maximum = query.maxModRevision.map { Revision($0) }
    range.createBounds.maximum = query.maxCreateRevision.map { Revision($0) }
    range.revision = query.revision.map { Revision($0) }
    let found = try translating { try view.range(range) }
    let records: [StoredRecord] = found.items.map { item in
      StoredRecord(
        key: item.key.bytes, value: item.value, createRevision: item.createRevision.rawValue,
        modRevision: item.modRevision.rawValue)
    }
    return RecordPage(records: records, count: found.count, revision: revision)
  }

  func count(in span: KeySpan, at revision: Int64) throws -> Int {
    try translating { try view.count(in: span.range, at: Revision(revision)) }
  }

  func changes(in span: KeySpan, after first: Int64, through last: Int64) throws -> [KeyChange] {
    var changes: [KeyChange] = []
    try translating {
      try view.forEachChange(in: span.range, after: Revision(first), through: Revision(last)) {
        key, version in
        let existed = changes.last?.key == key.bytes ? changes.removeLast().existed : version != 1
        if existed || version > 0 {
          changes.append(KeyChange(key.bytes, existed: existed, exists: version > 0))
        }
        guard changes.count <= ConsoleLimits.changedKeys else { throw ConsoleError.tooManyChanges }
      }
    }
    return changes
  }

  func versions(of key: KeyBytes, at revision: Int64, limit: Int) throws -> [StoredItem] {
    try translating {
      try view.versions(of: Key(key), at: Revision(revision), limit: limit).map(\.shown)
    }
  }

  func author(of key: KeyBytes, at revision: Int64) throws -> String? {
    try view.author(of: Key(key), at: Revision(revision))?.description
  }

  func search(_ words: WordSearch, in span: KeySpan, limit: Int) throws -> [StoredItem]? {
    try view.search(words, in: span.range, limit: limit).map(\.shown)
  }

  func write(_ value: [UInt8]?, at name: String, over revision: Int64?) async throws
    -> CommitOutcome?
  {
    guard
      let result = try await logins?.write(
        value, at: Key(Array(name.utf8)), over: revision.map { Revision($0) }, for: view.caller)
    else { return nil }
    return result.hasSucceeded ? .applied(revision: result.revision) : .fenced
  }

  func secondsSinceRenewal(ofLease id: Int64) async throws -> Int64? {
    try await member?.leaseTimeLeft(id).map { max(0, $0.ttl - $0.left) }
  }

  func origin() throws -> StoreOrigin {
    StoreOrigin(restoredRevision: try member?.store.restoredRevision()?.rawValue)
  }

  private func translating<Value>(_ body: () throws -> Value) throws -> Value {
    do { return try body() } catch StoreError.compacted { throw ConsoleError.compacted }
  }
}

extension KeySpan {
  fileprivate var range: KeyRange { end.map { .between(Key(start), Key($0)) } ?? .from(Key(start)) }
}

extension KeyValue {
  fileprivate var shown: StoredItem {
    StoredItem(
      key: key.bytes, value: value, createRevision: version == 0 ? 0 : createRevision.rawValue,
      modRevision: modRevision.rawValue, lease: lease, isEncrypted ? .hidden : .plain)
  }
}
