import BinaryCoding
import Foundation
import GRDB
import TestSupport
import Testing

@testable import Store

/// States that a program with the format 6 has written.
struct MigrationTests {
  /// Turns a database of the current format into one of the format 6.
  private static let toFormat6 = """
    CREATE INDEX historyByKey ON history(key, id);
    CREATE TABLE current(key BLOB PRIMARY KEY, id INTEGER NOT NULL) WITHOUT ROWID;
    INSERT INTO current SELECT key, id FROM
      (SELECT key, max(id) AS id, version FROM history GROUP BY key) WHERE version > 0;
    PRAGMA user_version = 6;
    """

  /// A store with keys that were changed, deleted, put again, attached to a lease and compacted.
  private func store() throws -> AppliedStore {
    let store = try AppliedStore()
    try store.apply(.lease(.grant(id: 5, ttl: 60)))
    for step in 0..<60 {
      let key = Key("k\(step % 7)")
      if step % 5 == 4 {
        try store.apply(.delete(DeleteRequest(.single(key))))
      } else {
        try store.apply(
          .put(
            PutRequest(
              key, .set([UInt8](repeating: UInt8(step), count: step * 100)),
              lease: .set(step % 9 == 0 ? 5 : 0))))
      }
      if step == 20 { try store.apply(.compact(Revision(15))) }
    }
    try store.apply(
      .transaction(Transaction(success: (0..<9).map { .put(PutRequest(Key("t\($0)"), .set([1]))) }))
    )
    try store.apply(.auth(.addUser("u", passwordHash: "hash")))
    return store
  }

  /// The second state was last opened during an upgrade, and then written by the release with format 6.
  @Test(arguments: ["DROP TABLE versions; DROP TABLE indexing;", "DELETE FROM versions;"])
  func aStateOfTheFormat6IsReadWhole(newTables: String) throws {
    let store = try store()
    _ = try store.store.makeDurable()
    let folder = store.folder.path + "/older"
    try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
    _ = try store.store.writeSnapshot(to: folder + "/state-0.db")
    let database = try DatabaseQueue(path: folder + "/state-0.db")
    try database.write { try $0.execute(sql: MigrationTests.toFormat6 + newTables) }
    let hash = try database.read(MigrationTests.hashOfFormat6)
    try database.close()
    #expect(
      try KeyValueStore.inspectSnapshot(folder + "/state-0.db").keys
        == store.keys(RangeQuery(.from("a"))).count)

    let migrated = try KeyValueStore(directory: folder, cluster: 1)
    #expect(migrated.current == store.store.current)
    try migrated.checkKeys(.withValues)
    for revision in 15...store.store.current.revision.rawValue {
      let query = RangeQuery(.from("a"), at: Revision(revision))
      #expect(try migrated.range(query).result == store.store.range(query).result)
    }
    #expect(try migrated.versions() == store.store.versions())
    #expect(try migrated.lease(5)?.keys == store.store.lease(5)?.keys)
    // Stored integrity reports have the hash of format 6.
    #expect(try migrated.stateSnapshot().hash() == hash)
    #expect(try store.store.stateSnapshot().hash() == hash)
    #expect(try migrated.newest.read { try Int.fetchOne($0, sql: "PRAGMA user_version") } == 7)
    // The second start finds the new format.
    #expect(try KeyValueStore(directory: folder, cluster: 1).stateSnapshot().hash() == hash)
  }

  /// The hash of a state as a program with the format 6 computes it.
  private static func hashOfFormat6(_ db: Database) throws -> UInt64 {
    let position = try StorePosition.read(db)
    let oldest = position.compactRevision
    var crc = crc32c(bytes([oldest.rawValue.databaseValue])[1...])
    let rows = try Row.fetchAll(
      db,
      sql: """
        SELECT h.id, h.createRevision, h.version, h.lease, h.key, h.value FROM history h
        WHERE h.id >= ?1 OR (h.version > 0 AND NOT EXISTS (
          SELECT 1 FROM history n WHERE n.key = h.key AND n.id > h.id AND n.id < ?2))
        ORDER BY h.id
        """,
      arguments: [Schema.rowID(oldest), Schema.rowID(oldest.next)])
    for row in rows {
      var writer = ByteWriter()
      for column in 0..<4 { writer.write(row[column] as Int64) }
      writer.write([UInt8](row[4] as Data))
      writer.write([UInt8](row[5] as Data? ?? Data()))
      crc = crc32c(writer.bytes[...], continuing: crc)
    }
    var writer = ByteWriter()
    writer.write(Int64(crc))
    var hash = chainHash(writer.bytes[...], after: 0)
    let tables = [
      ("current", "key"), ("leases", "id"), ("leaseKeys", "lease, key"), ("alarms", "member, kind"),
      ("users", "name"), ("roles", "name"), ("userRoles", "user, role"),
      ("permissions", "role, start, rangeEnd"), ("members", "id"), ("removedMembers", "id"),
      ("membership", "id"), ("integrity", "member"), ("state", "id"),
    ].map { ($0.0, "SELECT * FROM \($0.0) ORDER BY \($0.1)") }
    let index = """
      SELECT key, id FROM history INDEXED BY historyByKey WHERE id >= \(Schema.rowID(oldest.next))
      ORDER BY key, id
      """
    for (name, sql) in tables + [("historyByKey", index)] {
      var writer = ByteWriter()
      writer.write(name)
      for row in try Row.fetchAll(db, sql: sql) {
        writer.write(raw: bytes(Array(row.databaseValues)))
        hash = chainHash(writer.bytes[...], after: hash)
        writer = ByteWriter()
      }
      hash = chainHash(writer.bytes[...], after: hash)
    }
    return hash
  }

  private static func bytes(_ values: [DatabaseValue]) -> [UInt8] {
    var writer = ByteWriter()
    for value in values {
      switch value.storage {
      case .null: writer.write(UInt8(0))
      case .int64(let number):
        writer.write(UInt8(1))
        writer.write(number)
      case .double: Issue.record("no table has such a column")
      case .string(let text):
        writer.write(UInt8(3))
        writer.write(text)
      case .blob(let data):
        writer.write(UInt8(4))
        writer.write([UInt8](data))
      }
    }
    return writer.bytes
  }
}
