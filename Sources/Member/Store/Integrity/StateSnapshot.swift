import BinaryCoding
import Foundation
import GRDB

/// A snapshot of the state, read on a connection of its own. Entries that are applied later do not
/// change it. While it exists, SQLite's write-ahead log grows.
package struct StateSnapshot: Sendable {
  private let snapshot: DatabaseSnapshot
  private let keys: KeySnapshot

  /// - Parameter keys: the keys in memory, which must be those of the database.
  init(of snapshot: DatabaseSnapshot, keys: KeySnapshot) {
    (self.snapshot, self.keys) = (snapshot, keys)
  }

  /// Returns a hash of everything that members have in common: keys with their history, leases,
  /// permissions, members and alarms. Members that have applied the same entries have the same
  /// hash, even if some have not removed all rows that a compaction made superfluous.
  ///
  /// - Throws: SQLite's error, for instance if a page is damaged; `StateDatabaseError` if the keys in
  ///   memory are others than those of the database.
  /// - Complexity: O(*n*) in the database; entries can be applied meanwhile.
  package func hash() throws -> UInt64 {
    try snapshot.read { db in
      let position = try StorePosition.read(db)
      let versions = try Reading(db: db).hash(through: position.revision, current: position)
      var hash = TableHash(value: chainHash(ByteWriter.bytes(of: Int64(versions))[...], after: 0))
      // Members of the format 6 hash a table of this name, with the newest row of each key.
      hash.begin("current")
      try keys.check(db, .revisions) { key, row in
        hash.add([Key(key).data.databaseValue, row.databaseValue])
      }
      hash.end()
      for table in StateSnapshot.tables {
        try hash.add(table.name, db, "SELECT * FROM \(table.name) ORDER BY \(table.key)")
      }
      // The index has its own copy of the keys, by which history is read, so damage there must
      // change the hash, too. Rows up to the compact revision are left out, because some members
      // may have removed them. The name is that of the index in the format 6.
      try hash.add(
        "historyByKey", db,
        """
        SELECT key, id FROM versions WHERE id >= \(Schema.rowID(position.compactRevision.next))
        ORDER BY key, id
        """)
      // Members of the format 6 lack this table, so it counts only if it has its row.
      if try KeyringTable(db: db).read() != nil {
        try hash.add("keyring", db, "SELECT * FROM keyring")
      }
      return hash.value
    }
  }

  /// The tables that are hashed as a whole. `history` is missing, because its superfluous rows must
  /// not count, and `compaction`, `authors`, `versions` and `indexing`, because they differ between
  /// members.
  static let tables = [
    (name: "leases", key: "id"),
    (name: "leaseKeys", key: "lease, key"), (name: "alarms", key: "member, kind"),
    (name: "users", key: "name"), (name: "roles", key: "name"),
    (name: "userRoles", key: "user, role"), (name: "permissions", key: "role, start, rangeEnd"),
    (name: "members", key: "id"), (name: "removedMembers", key: "id"),
    (name: "membership", key: "id"), (name: "integrity", key: "member"),
    (name: "state", key: "id"),
  ]
}

/// The hash of tables, row by row. Members of different formats must get the same one.
private struct TableHash {
  private(set) var value: UInt64
  private var writer = ByteWriter()

  init(value: UInt64) { self.value = value }

  mutating func add(_ name: String, _ db: Database, _ sql: String) throws {
    begin(name)
    let rows = try Row.fetchCursor(db, sql: sql)
    while let row = try rows.next() { add(row.databaseValues) }
    end()
  }

  /// Begins a table. Its name counts with the first row.
  mutating func begin(_ name: String) {
    writer = ByteWriter(reservingCapacity: 256)
    writer.write(name)
  }

  mutating func add(_ row: some Sequence<DatabaseValue>) {
    for column in row { writer.write(column) }
    end()
  }

  mutating func end() {
    value = chainHash(writer.bytes[...], after: value)
    writer = ByteWriter(reservingCapacity: 256)
  }
}

extension ByteWriter {
  fileprivate mutating func write(_ value: DatabaseValue) {
    switch value.storage {
    case .null: write(UInt8(0))
    case .int64(let number):
      write(UInt8(1))
      write(number)
    case .double(let number):
      write(UInt8(2))
      write(number.bitPattern)
    case .string(let text):
      write(UInt8(3))
      write(text)
    case .blob(let data):
      write(UInt8(4))
      write([UInt8](data))
    }
  }
}
