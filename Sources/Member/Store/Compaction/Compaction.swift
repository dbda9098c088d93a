import GRDB

/// A compaction of the history: it removes key versions that clients can no longer read.
///
/// A compaction at revision R has two parts. The command in the log makes R the oldest readable
/// revision, at the same entry on every member. After that, each member removes rows in small
/// batches at its own pace. The digest does not cover these removals.
///
/// All changes after R stay, and each key as it was at R. A deletion at R stays as well, because a
/// watch that starts at R must still get it (etcd issues 18089 and 19179).
struct Compaction {
  /// The number of rows that one `step` examines.
  static let batchRows = 1000

  let db: Database

  /// The progress of the running compaction on this member. Rows before `cursor` are done.
  private struct Progress {
    var target: Revision
    var cursor: Int64
  }

  /// Begins a compaction, and sets `state.compactRevision` to its revision.
  ///
  /// - Throws: `StoreError.compacted` or `.futureRevision`.
  func begin(at revision: Revision, state: inout StorePosition) throws {
    guard revision > state.compactRevision, revision > Revision(0) else {
      throw StoreError.compacted(oldest: state.compactRevision)
    }
    guard revision <= state.revision else {
      throw StoreError.futureRevision(current: state.revision)
    }
    // If a compaction is still running, it continues from its cursor to the later target.
    let former = state.compactRevision
    try db.cachedStatement(
      sql: """
        INSERT INTO compaction(id, target, cursor) VALUES (1, ?, ?)
        ON CONFLICT(id) DO UPDATE SET target = excluded.target,
          cursor = min(cursor, excluded.cursor)
        """
    ).execute(arguments: [revision.rawValue, Schema.rowID(former)])
    state.compactRevision = revision
  }

  /// Removes the versions that the next rows make superfluous; returns false once the compaction is
  /// complete.
  func step() throws -> Bool {
    guard let progress = try progress() else { return false }
    try VersionIndex(db: db).complete()
    let end = Schema.rowID(progress.target.next)
    let statement = try db.cachedStatement(
      sql: "SELECT id, key, version FROM history WHERE id >= ? AND id < ? ORDER BY id LIMIT ?")
    let rows = try Row.fetchAll(
      statement, arguments: [progress.cursor, end, Compaction.batchRows])
    for row in rows { try removeWhatPrecedes(row, target: progress.target) }
    if let last = rows.last, rows.count == Compaction.batchRows {
      try db.cachedStatement(sql: "UPDATE compaction SET cursor = ?")
        .execute(arguments: [(last[0] as Int64) + 1])
      return true
    }
    try db.cachedStatement(sql: "DELETE FROM compaction").execute()
    return false
  }

  private func removeWhatPrecedes(_ row: Row, target: Revision) throws {
    let id: Int64 = row[0]
    let key = try row.bytes(1)
    let revision = Schema.revision(ofRow: id)
    // All changes at the target revision stay, even two changes of the same key.
    let end = revision < target ? id : Schema.rowID(target)
    try remove(key, "id < ?", end)
    let isDeletion = row[2] as Int64 == 0
    if isDeletion, revision < target { try remove(key, "id = ?", id) }
  }

  /// Removes versions of a key, and their entries in the index.
  private func remove(_ key: [UInt8], _ condition: String, _ id: Int64) throws {
    let arguments: StatementArguments = [Key(key).data, id]
    let versions = "FROM versions WHERE key = ? AND \(condition)"
    try db.cachedStatement(sql: "DELETE FROM history WHERE id IN (SELECT id \(versions))")
      .execute(arguments: arguments)
    try db.cachedStatement(sql: "DELETE \(versions)").execute(arguments: arguments)
  }

  private func progress() throws -> Progress? {
    let statement = try db.cachedStatement(sql: "SELECT target, cursor FROM compaction")
    return try Row.fetchOne(statement).map { row in
      Progress(target: Revision(row[0]), cursor: row[1])
    }
  }

  /// Returns true while superfluous rows may remain.
  func isUnderWay() throws -> Bool { try progress() != nil }
}
