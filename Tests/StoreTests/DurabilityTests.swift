import Foundation
import GRDB
import TestSupport
import Testing

@testable import Store

struct DurabilityTests {
  /// The log is cut after `makeDurable`, so this call must always sync. SQLite only syncs if the
  /// content of a page changes.
  @Test func makingDurableWritesThoughNothingHasChanged() throws {
    let store = try AppliedStore()
    try store.put("a", "1")
    try store.store.commit()
    func logBytes() throws -> Int {
      try FileManager.default.contentsOfDirectory(atPath: store.folder.path)
        .filter { $0.hasSuffix("-wal") }
        .reduce(0) { sum, name in
          let path = store.folder.path + "/" + name
          return sum + (try FileManager.default.attributesOfItem(atPath: path)[.size] as? Int ?? 0)
        }
    }
    var before = try logBytes()
    #expect(before > 0)
    for _ in 0..<3 {
      #expect(try store.store.makeDurable() == store.store.current)
      let after = try logBytes()
      #expect(after > before, "a frame was written, and with it all before it synced")
      before = after
    }
  }

  /// A reader commits the open transaction, but does not wait for the disk. Only a checkpoint
  /// copies the write-ahead log to the database file, and the applying thread runs it.
  @Test func onlyACheckpointWritesToTheDatabase() throws {
    let store = try AppliedStore()
    func databaseBytes() throws -> Int {
      let found = try FileManager.default.attributesOfItem(atPath: store.databasePath)
      return try #require(found[.size] as? Int)
    }
    let before = try databaseBytes()
    try store.store.checkpointIfDue()
    #expect(try databaseBytes() == before, "there is little to move")
    let megabyte = String(repeating: "x", count: 1 << 20)
    for number in 0..<20 {
      try store.put(Key("k\(number)"), megabyte)
      #expect(try store.store.range(RangeQuery(.from("k"), content: .countOnly)).result.count > 0)
    }
    #expect(try databaseBytes() == before)
    try store.store.commit()
    try store.store.checkpointIfDue()
    #expect(try databaseBytes() > 20 << 20)
    // After the checkpoint the write-ahead log is short, so the next checkpoint is not due.
    try store.put("k", "small")
    try store.store.commit()
    let after = try databaseBytes()
    try store.store.checkpointIfDue()
    #expect(try databaseBytes() == after)
    #expect(try store.keys(RangeQuery(.from("k"))).count == 21)
  }

  /// A thread that has other work applies a small put itself, so this must not wait for the database.
  @Test func aPutWaitsForNoWriterOfTheDatabase() throws {
    let store = try AppliedStore()
    try store.store.newest.withWriter { _ in
      #expect(store.store.isOpen)
      try store.put("a", "1")
      #expect(try store.value("a") == "1")
    }
    #expect(store.store.pendingBytes > 0)
    #expect(try store.value("a", at: 1) == nil, "a read of an older revision commits first")
    #expect(store.store.pendingBytes == 0)
  }

  @Test func aStoreWhoseDatabaseIsFarBehindWaitsForIt() throws {
    let store = try AppliedStore()
    let megabyte = String(repeating: "x", count: 1 << 20)
    for number in 0..<70 {
      try store.put(Key("k\(number)"), megabyte)
      #expect(store.store.pendingBytes <= 32 << 20)
      // A put waits above 16 MiB. The store closes at half of that, so no small put crosses the limit.
      #expect(store.store.isOpen == (store.store.pendingBytes <= 8 << 20))
    }
    #expect(store.store.pendingBytes < 10 << 20)
    try store.store.checkKeys(.withValues)
  }

  /// The former value decides about the next put, so the put has to wait for the database.
  @Test func aStoreWithValuesInTheDatabaseAloneIsNotOpen() throws {
    let store = try AppliedStore(longValueBytes: 0)
    try store.put("a", "short")
    #expect(store.store.isOpen)
    try store.put("a", String(repeating: "x", count: 5_000))
    #expect(!store.store.isOpen)
    #expect(try store.apply(.put(PutRequest("a", .keep))).result == .success(.put(previous: nil)))
    #expect(try store.value("a")?.count == 5_000)
  }

  /// A snapshot is copied in steps, and commits come in between.
  @Test func aSnapshotIsOfOneMoment() throws {
    let store = try AppliedStore()
    let value = String(repeating: "x", count: 1 << 20)
    for number in 0..<12 { try store.put(Key("k\(number)"), value) }
    let (database, before) = (store.store.newest, store.store.current)
    let path = store.folder.path + "/copy.db"
    let copy = try DatabaseQueue(path: path)
    var steps = 0
    try database.backup(to: copy) {
      steps += 1
      try store.put("k0", "later")
      try store.store.commit()
    }
    #expect(steps >= 3)
    let (position, versions) = try copy.read { db in
      (try StorePosition.read(db), try Int.fetchOne(db, sql: "SELECT count(*) FROM history"))
    }
    #expect(position == before && versions == 12)
    #expect(try store.value("k0") == "later")
  }
}
