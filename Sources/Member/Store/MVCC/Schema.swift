// The state database.
//
// - `history` has the versions of all keys that compactions have left. Its rowid is the revision,
//   shifted left by 24 bits, plus the position of the change in its transaction. So rowids ascend
//   in the order of events, and a watch from a revision is one scan. A row with version 0 is a
//   deletion.
// - `authors` has the user behind a row of `history`, if there is one. No other table depends on it, and
//   members need not agree on it: rows that were written before it existed have no author.
// - `versions` is the index of `history` by key. It has all rows before `next` in `indexing`, the others
//   follow later. So members may differ in both.
// - `leaseKeys` has a row for each live key with a lease. The key's newest row names the same
//   lease.
// - `compaction` has a row while superfluous rows of `history` are being removed. It differs
//   between members.
// - `integrity` has the newest integrity report of each member.
// - `keyring` has one row once the cluster encrypts values: the wrapped data keys.
// - `restore` exists only in a cluster that was restored from a backup. Its one row has the revision at
//   which the cluster began.
// - `membership` has one row: the membership in the log's own encoding, and the index of its log
//   entry.
// - `state` has one row: the position of the last applied entry, and the revision, which is never
//   derived from other tables.

import GRDB

package enum Schema {
  package static let version = 7
  /// The oldest version that `Migration` accepts.
  package static let oldestVersion = 6
  static let positionBits: Int64 = 24
  static let maximumPosition: Int64 = 1 << positionBits - 1

  static func rowID(_ revision: Revision, _ position: Int64 = 0) -> Int64 {
    revision.rawValue << positionBits | position
  }

  static func revision(ofRow id: Int64) -> Revision { Revision(id >> positionBits) }

  static func create(_ db: Database) throws {
    try db.execute(
      sql: """
        CREATE TABLE history(
          id INTEGER PRIMARY KEY, key BLOB NOT NULL, createRevision INTEGER NOT NULL,
          version INTEGER NOT NULL, lease INTEGER NOT NULL, value BLOB);
        \(index)
        CREATE TABLE leases(
          id INTEGER PRIMARY KEY, ttl INTEGER NOT NULL, remaining INTEGER NOT NULL,
          grantedAt INTEGER NOT NULL);
        CREATE TABLE leaseKeys(lease INTEGER NOT NULL, key BLOB NOT NULL, PRIMARY KEY(lease, key))
          WITHOUT ROWID;
        CREATE TABLE alarms(
          member INTEGER NOT NULL, kind INTEGER NOT NULL, fenced INTEGER NOT NULL,
          PRIMARY KEY(member, kind))
          WITHOUT ROWID;
        CREATE TABLE integrity(
          member INTEGER PRIMARY KEY, logIndex INTEGER NOT NULL, hash INTEGER NOT NULL);
        CREATE TABLE users(
          name BLOB PRIMARY KEY, password TEXT, since INTEGER NOT NULL) WITHOUT ROWID;
        CREATE TABLE roles(name BLOB PRIMARY KEY) WITHOUT ROWID;
        CREATE TABLE userRoles(
          user BLOB NOT NULL, role BLOB NOT NULL, PRIMARY KEY(user, role)) WITHOUT ROWID;
        CREATE TABLE permissions(
          role BLOB NOT NULL, start BLOB NOT NULL, rangeEnd BLOB NOT NULL, kind INTEGER NOT NULL,
          PRIMARY KEY(role, start, rangeEnd)) WITHOUT ROWID;
        CREATE TABLE compaction(
          id INTEGER PRIMARY KEY CHECK(id = 1), target INTEGER NOT NULL, cursor INTEGER NOT NULL);
        CREATE TABLE members(
          id INTEGER PRIMARY KEY, name TEXT NOT NULL, clientURLs TEXT NOT NULL,
          peerURLs TEXT NOT NULL, votes INTEGER NOT NULL DEFAULT 0);
        CREATE TABLE removedMembers(id INTEGER PRIMARY KEY);
        CREATE TABLE membership(
          id INTEGER PRIMARY KEY CHECK(id = 1), logIndex INTEGER NOT NULL, voters BLOB NOT NULL);
        CREATE TABLE state(
          id INTEGER PRIMARY KEY CHECK(id = 1), cluster INTEGER NOT NULL,
          appliedIndex INTEGER NOT NULL, appliedTerm INTEGER NOT NULL,
          revision INTEGER NOT NULL, compactRevision INTEGER NOT NULL, digest INTEGER NOT NULL,
          authRevision INTEGER NOT NULL, authEnabledAt INTEGER);
        PRAGMA user_version = \(version);
        """)
  }

  static let index = """
    CREATE TABLE versions(key BLOB NOT NULL, id INTEGER NOT NULL, PRIMARY KEY(key, id))
      WITHOUT ROWID;
    CREATE TABLE indexing(id INTEGER PRIMARY KEY CHECK(id = 1), next INTEGER NOT NULL);
    INSERT INTO indexing(id, next) VALUES (1, 0);
    """

  /// Adds the tables `authors` and `keyring` to a database that lacks them.
  static func complete(_ db: Database) throws {
    try db.execute(
      sql: """
        CREATE TABLE IF NOT EXISTS authors(id INTEGER PRIMARY KEY, user BLOB NOT NULL);
        CREATE TABLE IF NOT EXISTS keyring(
          id INTEGER PRIMARY KEY CHECK(id = 1), generation INTEGER NOT NULL, content BLOB NOT NULL);
        CREATE TRIGGER IF NOT EXISTS authorsOfHistory AFTER DELETE ON history
          BEGIN DELETE FROM authors WHERE id = OLD.id; END;
        """)
  }

  /// Seconds that a member waits if another program, such as a backup tool, has locked the
  /// database. After that the member stops.
  private static let busySeconds = 10

  /// The size of a page in a new database. The history is written to its end, so larger pages than SQLite's
  /// default save calls of the system. An existing database keeps its size.
  private static let pageBytes = 16 << 10

  /// Returns the connection settings on which durability and integrity depend. SQLite ignores some
  /// settings silently, so `verify` reads the most important ones back.
  static func configuration(readers: Int) -> Configuration {
    var configuration = Configuration()
    configuration.maximumReaderCount = readers
    configuration.busyMode = .timeout(Double(busySeconds))
    configuration.prepareDatabase { db in
      try db.execute(
        sql: """
          PRAGMA page_size = \(pageBytes);
          PRAGMA synchronous = NORMAL;
          PRAGMA wal_autocheckpoint = 0;
          PRAGMA trusted_schema = OFF;
          PRAGMA cell_size_check = ON;
          PRAGMA mmap_size = 0;
          """)
    }
    return configuration
  }

  static func verify(_ db: Database) throws {
    let mode = try String.fetchOne(db, sql: "PRAGMA journal_mode")
    let synchronous = try Int.fetchOne(db, sql: "PRAGMA synchronous")
    let busy = try Int.fetchOne(db, sql: "PRAGMA busy_timeout")
    let found = try Int.fetchOne(db, sql: "PRAGMA user_version")
    guard mode == "wal", synchronous == 1, busy == 1_000 * busySeconds else {
      throw StateDatabaseError(
        "journal mode \(mode ?? "-"), synchronous \(synchronous ?? -1), busy timeout \(busy ?? -1)")
    }
    guard let found, (oldestVersion...version).contains(found) else {
      throw StateDatabaseError(
        """
        it has format version \(found ?? 0), but this version of configsync reads \(oldestVersion) \
        to \(version)
        """)
    }
  }
}

/// An unusable state database or snapshot. If it is the member's own database, the member must
/// stop.
package struct StateDatabaseError: Error, CustomStringConvertible {
  package var reason: String
  init(_ reason: String) { self.reason = reason }
  package var description: String { "the state database can't be used: \(reason)" }
}
