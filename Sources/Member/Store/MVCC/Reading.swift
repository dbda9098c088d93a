import Foundation
import GRDB

/// The queries for versions in the database. They see the state at a position that the caller names,
/// even if the database is ahead of it.
struct Reading {
  let db: Database
  /// True on the writer's connection, where the index by key may lack versions.
  var mayLackIndex = false

  private static let columns = "h.id, h.createRevision, h.version, h.lease, h.key"

  private func completeIndex() throws {
    if mayLackIndex { try VersionIndex(db: db).complete() }
  }

  /// Returns a key as it was before the change in row `id`; nil if it did not exist.
  func item(_ key: Key, beforeRow id: Int64) throws -> KeyValue? {
    try completeIndex()
    let statement = try db.cachedStatement(
      sql: """
        SELECT \(Reading.columns), h.value FROM versions v CROSS JOIN history h ON h.id = v.id
        WHERE v.key = ? AND v.id < ? ORDER BY v.id DESC LIMIT 1
        """)
    let found = try Row.fetchOne(statement, arguments: [key.data, id]).map(Reading.item)
    return found.flatMap { $0.version == 0 ? nil : $0 }
  }

  /// Returns the keys that a query asks for.
  ///
  /// - Complexity: O(log *n* + *m*) for *m* keys in the range. If the query has a limit, no bounds
  ///   and no order, only the returned keys are loaded, and the others are counted.
  func range(_ query: RangeQuery, current: StorePosition) throws -> RangeResult {
    try query.check(against: current)
    if query.range.isEmpty { return RangeResult(items: [], count: 0, hasMore: false) }
    try completeIndex()
    let isHistoric = query.isHistoric(at: current)
    let source = Source(
      query, at: isHistoric ? query.revision ?? current.revision : current.revision)
    if query.content == .countOnly {
      return RangeResult(items: [], count: try count(source), hasMore: false)
    }
    // The key after the limit tells that there are more.
    let items = try fetch(
      source, limit: query.isPlain ? query.limit.flatMap { $0 < .max ? $0 + 1 : nil } : nil)
    let isCut = query.isPlain && items.count > query.limit ?? .max
    return RangeResult(of: items, count: isCut ? try count(source) : items.count, as: query)
  }

  /// The rows of a query: the newest version of each key at a revision.
  private struct Source {
    var rows: String
    var arguments: [any DatabaseValueConvertible]
    var withoutValues: Bool

    init(_ query: RangeQuery, at revision: Revision) {
      let condition: String
      switch query.range {
      case .single(let key):
        condition = "key = ?"
        arguments = [key.data]
      case .between(let start, let end):
        condition = "key >= ? AND key < ?"
        arguments = [start.data, end.data]
      case .from(let start):
        condition = "key >= ?"
        arguments = [start.data]
      }
      rows = """
        (SELECT max(id) AS id, key FROM versions WHERE \(condition) AND id < ? GROUP BY key)
        """
      arguments.append(Schema.rowID(revision.next))
      let sortsByValue = query.sort?.target == .value
      withoutValues = query.content == .keysOnly && !sortsByValue
    }
  }

  private func count(_ source: Source) throws -> Int {
    let statement = try db.cachedStatement(
      sql: """
        SELECT count(*) FROM \(source.rows) c CROSS JOIN history h ON h.id = c.id
        WHERE h.version > 0
        """)
    return try Int.fetchOne(statement, arguments: StatementArguments(source.arguments)) ?? 0
  }

  private func fetch(_ source: Source, limit: Int?) throws -> [KeyValue] {
    let value = source.withoutValues ? "NULL" : "h.value"
    let cut = limit == nil ? "" : "LIMIT ?"
    let statement = try db.cachedStatement(
      sql: """
        SELECT \(Reading.columns), \(value) FROM \(source.rows) c
        CROSS JOIN history h ON h.id = c.id WHERE h.version > 0 ORDER BY c.key \(cut)
        """)
    let arguments = source.arguments + (limit.map { [$0] } ?? [])
    var items: [KeyValue] = []
    let rows = try Row.fetchCursor(statement, arguments: StatementArguments(arguments))
    while let row = try rows.next() { items.append(try Reading.item(row)) }
    return items
  }

  static func item(_ row: Row) throws -> KeyValue {
    KeyValue(
      key: Key(try row.bytes(4)), value: try row.bytes(5), createRevision: Revision(row[1]),
      modRevision: Schema.revision(ofRow: row[0]), version: row[2], lease: row[3])
  }
}

extension RangeResult {
  /// Creates the result of a query.
  ///
  /// - Parameters:
  ///   - found: the keys of the range, ascending. If the query is plain, those after its limit may
  ///     be missing, except for the first one.
  ///   - count: the number of keys in the range.
  init(of found: [KeyValue], count: Int, as query: RangeQuery) {
    var items = found
    if !query.modBounds.isUnlimited || !query.createBounds.isUnlimited {
      items.removeAll {
        !query.modBounds.contains($0.modRevision) || !query.createBounds.contains($0.createRevision)
      }
    }
    if let sort = query.sort { items = sort.apply(to: items) }
    let isCut = items.count > query.limit ?? .max
    if isCut, let limit = query.limit { items.removeLast(items.count - limit) }
    if query.content == .keysOnly { for index in items.indices { items[index].value = [] } }
    self.init(items: items, count: count, hasMore: isCut)
  }
}

extension RangeQuery {
  /// Returns true if the query asks for older versions than the newest ones.
  func isHistoric(at state: StorePosition) -> Bool {
    revision.map { $0 > Revision(0) && $0 < state.revision } ?? false
  }

  /// Throws if the revision of the query can't be read.
  func check(against state: StorePosition) throws(StoreError) {
    guard let revision else { return }
    if revision > state.revision { throw .futureRevision(current: state.revision) }
    // As in etcd, the oldest revision is -1 before the first compaction.
    let oldest = state.compactRevision > Revision(0) ? state.compactRevision : Revision(-1)
    if revision < oldest { throw .compacted(oldest: state.compactRevision) }
  }
}

extension RangeQuery.Sort {
  /// Returns items in this order. Equal items stay in the order of their keys.
  func apply(to items: [KeyValue]) -> [KeyValue] {
    func precedes(_ left: KeyValue, _ right: KeyValue) -> Bool {
      switch target {
      case .key: left.key < right.key
      case .version: left.version < right.version
      case .create: left.createRevision < right.createRevision
      case .mod: left.modRevision < right.modRevision
      case .value: left.value.lexicographicallyPrecedes(right.value)
      }
    }
    return switch order {
    case .ascending: items.sorted(by: precedes)
    case .descending: items.sorted { precedes($1, $0) }
    }
  }
}
