import GRDB

/// The migration of a state database from format 6 to format 7, which differ only in their indexes.
///
/// Format 6 has the index `historyByKey`, and the table `current` with the latest row of each live key.
/// It may also have outdated `versions` and `indexing` tables, if its cluster never finished an upgrade.
struct Migration {
  let db: Database

  /// Does nothing if the database has the current format. The caller's transaction makes it atomic.
  ///
  /// - Complexity: O(*n*) in the versions.
  func run() throws {
    guard try Int.fetchOne(db, sql: "PRAGMA user_version") == Schema.oldestVersion else { return }
    try db.execute(
      sql: """
        DROP INDEX historyByKey;
        DROP TABLE current;
        DROP TABLE IF EXISTS versions;
        DROP TABLE IF EXISTS indexing;
        \(Schema.index)
        INSERT INTO versions(key, id) SELECT key, id FROM history ORDER BY key, id;
        UPDATE indexing SET next = (SELECT coalesce(max(id) + 1, 0) FROM history);
        PRAGMA user_version = \(Schema.version);
        """)
  }
}
