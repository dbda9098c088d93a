import GRDB
import GRDBSQLite

/// The index of the history by key: the table `versions`.
///
/// A new version is not added at once. Many are added together in the order of their keys, which costs a
/// fraction. A search by key completes the index first.
struct VersionIndex {
  let db: Database

  /// Adds the versions that the index lacks.
  func complete() throws { _ = try complete(atMost: .max) }

  /// Adds up to `limit` of the versions that the index lacks.
  ///
  /// - Returns: true if none is missing any more.
  func complete(atMost limit: Int) throws -> Bool {
    guard
      let row = try Row.fetchOne(
        db, sql: "SELECT next, (SELECT max(id) FROM history) FROM indexing"),
      let last = row[1] as Int64?
    else { return true }
    let next: Int64 = row[0]
    guard last >= next else { return true }
    let after = try db.cachedStatement(
      sql: "SELECT id FROM history WHERE id >= ? ORDER BY id LIMIT 1 OFFSET ?")
    let end =
      limit == .max ? nil : try Int64.fetchOne(after, arguments: [next, limit])
    // SQLite sorts texts faster than blobs, and into the same order. `VersionWriter` explains `OR FAIL`.
    try db.cachedStatement(
      sql: """
        INSERT OR FAIL INTO versions(key, id)
        SELECT key, id FROM history WHERE id >= ? AND id < ? ORDER BY CAST(key AS TEXT)
        """
    ).execute(arguments: [next, end ?? last + 1])
    try db.cachedStatement(sql: "UPDATE indexing SET next = ?")
      .execute(arguments: [end ?? last + 1])
    return end == nil
  }

  /// Returns the row of each key's newest version, in the order of the keys. It reads the index by
  /// SQLite's own functions, since grouping by key in SQL would take half of a member's start.
  func newestRows() throws -> [Int64] {
    let statement = try db.cachedStatement(sql: "SELECT key, id FROM versions ORDER BY key, id")
    let row = statement.sqliteStatement
    // The result is ignored, since it repeats the error of `sqlite3_step`.
    defer { sqlite3_reset(row) }
    var rows: [Int64] = []
    var last: [UInt8] = []
    while true {
      switch sqlite3_step(row) {
      case SQLITE_ROW:
        let key = UnsafeRawBufferPointer(
          start: sqlite3_column_blob(row, 0), count: Int(sqlite3_column_bytes(row, 0)))
        if rows.isEmpty || !key.elementsEqual(last) {
          rows.append(0)
          last.removeAll(keepingCapacity: true)
          last.append(contentsOf: key)
        }
        rows[rows.count - 1] = sqlite3_column_int64(row, 1)
      case SQLITE_DONE: return rows
      case let code:
        throw DatabaseError(resultCode: ResultCode(rawValue: code), message: db.lastErrorMessage)
      }
    }
  }
}
