package import BinaryCoding
import Foundation
import GRDB

/// A caller's view of the store at one position, for people who browse it. Each read checks the caller's
/// rights. Values are as they are stored, and so may be encrypted.
package struct StoreView: Sendable {
  /// The versions that were the newest of their keys before the row `:row`, between `:start` and `:end`.
  private static let live = """
    FROM versions v CROSS JOIN history h ON h.id = v.id
    WHERE v.key >= :start AND v.key < :end AND v.id < :row AND h.version > 0
      AND NOT EXISTS (SELECT 1 FROM versions n WHERE n.key = v.key AND n.id > v.id AND n.id < :row)
    """
  private static let columns = "h.id, h.createRevision, h.version, h.lease, h.key, h.value"

  private let store: KeyValueStore
  private let state: PublishedState
  private let rights: Rights
  package let caller: Caller

  /// - Parameter encryptsSecrets: true if the cluster has a master key. Permissions to read without
  ///   secrets then count, since a view decrypts nothing.
  /// - Throws: `StoreError.auth` if the caller is unknown, or its login has ended.
  package init(
    of store: KeyValueStore, for caller: Caller, encryptsSecrets: Bool = false
  ) throws(StoreError) {
    (self.store, self.caller, state) = (store, caller, store.newestState)
    let own: Rights = try state.ground.auth.rights(of: caller)
    rights = encryptsSecrets ? own.secretless ?? own : own
  }

  package var position: StorePosition { state.position }

  /// The ranges that the caller may not read; an `end` of nil means all further keys.
  package var hidden: [(start: Key, end: Key?)] {
    if case .some(let grants) = rights { grants.readable.gaps } else { [] }
  }

  /// Returns the first keys of a range, without counting the others.
  package func items(in range: KeyRange, at revision: Revision, limit: Int) throws -> [KeyValue] {
    try rights.checkRead(range)
    if revision == position.revision, let found = state.keys.range(RangeQuery(range, limit: limit))
    {
      return found.items
    }
    let sql = "SELECT \(StoreView.columns) \(StoreView.live) ORDER BY v.key LIMIT \(limit)"
    var items: [KeyValue] = []
    try rows(sql, in: range, at: revision) { items.append(try Reading.item($0)) }
    return items
  }

  /// Returns the result of a query, at the view's position or a later one.
  package func range(_ query: RangeQuery) throws -> RangeResult {
    try rights.checkRead(query.range)
    return try store.range(query).result
  }

  /// Returns the number of keys in a range.
  ///
  /// - Complexity: O(log *n*) at the newest revision; else O(*m*) in the range's versions.
  package func count(in range: KeyRange, at revision: Revision) throws -> Int {
    try rights.checkRead(range)
    if revision == position.revision { return state.keys.count(in: range) }
    var count = 0
    try rows("SELECT count(*) \(StoreView.live)", in: range, at: revision) { count = $0[0] }
    return count
  }

  /// Calls `body` for each change of a readable key after a revision and up to another, by key and then
  /// by time. A deletion has version 0.
  package func forEachChange(
    in range: KeyRange, after first: Revision, through last: Revision,
    _ body: (Key, _ version: Int64) throws -> Void
  ) throws {
    let sql = """
      SELECT key, version FROM history NOT INDEXED
      WHERE id >= :row AND id < \(Schema.rowID(min(last, position.revision).next))
        AND key >= :start AND key < :end ORDER BY key, id
      """
    try rows(sql, in: range, at: first) { row in
      let key = Key(try row.bytes(0))
      if case .some(let grants) = rights, !grants.readable.contains(key) { return }
      try body(key, row[1])
    }
  }

  /// Returns the versions of a key up to a revision, newest first.
  package func versions(of key: Key, at revision: Revision, limit: Int) throws -> [KeyValue] {
    try rights.checkRead(.single(key))
    let sql = """
      SELECT \(StoreView.columns) FROM versions v CROSS JOIN history h ON h.id = v.id
      WHERE v.key = :start AND v.id < :row ORDER BY v.id DESC LIMIT \(limit)
      """
    var items: [KeyValue] = []
    try rows(sql, in: .single(key), at: revision) { items.append(try Reading.item($0)) }
    return items
  }

  package func author(of key: Key, at revision: Revision) throws -> AuthName? {
    try rights.checkRead(.single(key))
    return try store.authors(of: [(key, revision)], for: .cluster)[0]
  }

  /// Returns the first keys of a range whose name or value has the words. Of a value that is only in the
  /// database the name is searched.
  ///
  /// - Complexity: O(*n*) in the bytes of the range.
  package func search(_ words: WordSearch, in range: KeyRange, limit: Int) throws -> [KeyValue] {
    try rights.checkRead(range)
    var (words, found) = (words, [KeyValue]())
    try state.keys.forEachLeaf(in: range) { leaf, places in
      guard words.matches(leaf.bytes) || !leaf.outsideValues(of: places).isEmpty else {
        return true
      }
      for place in places where found.count < limit && leaf.item(place, matches: &words) {
        found +=
          try leaf.item(place).map { [$0] }
          ?? items(in: .single(Key(leaf.key(of: place))), at: position.revision, limit: 1)
      }
      return found.count < limit
    }
    return found
  }

  /// Runs a query in which `:start` and `:end` are the range, and `:row` is the first row after the revision.
  private func rows(
    _ sql: String, in range: KeyRange, at revision: Revision, _ body: (Row) throws -> Void
  ) throws {
    let end = if case .single(let key) = range { Key(key.bytes + [0]) } else { range.end }
    let sql = end == nil ? sql.replacing("key < :end", with: "key NOT NULL") : sql
    try store.readHistory { reading, newest in
      try RangeQuery(range, at: revision).check(against: newest.position)
      let rows = try Row.fetchCursor(
        reading.db, sql: sql,
        arguments: [
          "start": range.start.data, "end": end?.data, "row": Schema.rowID(revision.next),
        ])
      while let row = try rows.next() { try body(row) }
    }
  }
}

extension KeyLeaf {
  fileprivate func item(_ place: Int, matches words: inout WordSearch) -> Bool {
    withField(of: place) { field, bytes in
      guard field.hasInlineValue else {
        return words.matches(key(of: place), item(place)?.value ?? [])
      }
      return words.matches(
        UnsafeRawBufferPointer(rebasing: bytes[field.key]),
        UnsafeRawBufferPointer(rebasing: bytes[field.value..<field.value + field.valueCount]))
    }
  }
}
