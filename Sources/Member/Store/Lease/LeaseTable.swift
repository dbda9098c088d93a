import Foundation
import GRDB

/// The leases in the state database, and the keys attached to them.
struct LeaseTable {
  let db: Database

  func lease(_ id: Int64) throws -> Lease? {
    let statement = try db.cachedStatement(
      sql: "SELECT id, ttl, remaining, grantedAt FROM leases WHERE id = ?")
    return try Row.fetchOne(statement, arguments: [id]).map(LeaseTable.lease)
  }

  /// Returns all leases, ascending by id.
  func all() throws -> [Lease] {
    try Row.fetchAll(db, sql: "SELECT id, ttl, remaining, grantedAt FROM leases ORDER BY id")
      .map(LeaseTable.lease)
  }

  func apply(_ edit: LeaseEdit) throws {
    switch edit {
    case .insert(let lease): try insert(lease)
    case .remove(let id): try remove(id)
    case .write(let checkpoint): try write(checkpoint)
    case .move(let key, let former, let lease): try move(key, from: former, to: lease)
    }
  }

  private func insert(_ lease: Lease) throws {
    try db.cachedStatement(
      sql: "INSERT INTO leases(id, ttl, remaining, grantedAt) VALUES (?, ?, ?, ?)"
    ).execute(arguments: [
      lease.id, lease.ttl, lease.remaining, Int64(bitPattern: lease.grantedAt),
    ])
  }

  private func remove(_ id: Int64) throws {
    try db.cachedStatement(sql: "DELETE FROM leases WHERE id = ?").execute(arguments: [id])
  }

  /// Stores the time that a lease has left. If the lease has ended or was granted again since,
  /// nothing changes.
  private func write(_ checkpoint: LeaseCheckpoint) throws {
    try db.cachedStatement(
      sql: "UPDATE leases SET remaining = min(?, ttl) WHERE id = ? AND grantedAt = ?"
    ).execute(arguments: [
      checkpoint.remaining, checkpoint.id, Int64(bitPattern: checkpoint.grantedAt),
    ])
  }

  // MARK: - Keys

  /// Returns the keys of a lease, ascending.
  func keys(of lease: Int64) throws -> [Key] {
    let statement = try db.cachedStatement(
      sql: "SELECT key FROM leaseKeys WHERE lease = ? ORDER BY key")
    let rows = try Row.fetchCursor(statement, arguments: [lease])
    var keys: [Key] = []
    while let row = try rows.next() { keys.append(Key(try row.bytes(0))) }
    return keys
  }

  /// Moves a key from one lease to another. The id 0 means no lease.
  private func move(_ key: Key, from former: Int64, to lease: Int64) throws {
    if former != 0 {
      try db.cachedStatement(sql: "DELETE FROM leaseKeys WHERE lease = ? AND key = ?")
        .execute(arguments: [former, key.data])
    }
    if lease != 0 {
      try db.cachedStatement(sql: "INSERT INTO leaseKeys(lease, key) VALUES (?, ?)")
        .execute(arguments: [lease, key.data])
    }
  }

  private static func lease(_ row: Row) -> Lease {
    Lease(id: row[0], ttl: row[1], remaining: row[2], grantedAt: UInt64(bitPattern: row[3]))
  }
}
