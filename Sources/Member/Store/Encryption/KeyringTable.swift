import Foundation
import GRDB

/// The keyring in the state database.
struct KeyringTable {
  let db: Database

  /// Returns nil if the cluster has never encrypted a value.
  func read() throws -> StoredKeyring? {
    try Row.fetchOne(db, sql: "SELECT generation, content FROM keyring").map { row in
      StoredKeyring(generation: row[0], bytes: [UInt8](row[1] as Data))
    }
  }

  /// - Throws: `StoreError.staleEncryption` unless `keyring` follows the stored one.
  func replace(by keyring: StoredKeyring) throws {
    guard keyring.generation == (try read()?.generation ?? 0) + 1 else {
      throw StoreError.staleEncryption
    }
    try write(keyring)
  }

  func write(_ keyring: StoredKeyring) throws {
    try db.execute(
      sql: "REPLACE INTO keyring(id, generation, content) VALUES (1, ?, ?)",
      arguments: [keyring.generation, Data(keyring.bytes)])
  }
}
