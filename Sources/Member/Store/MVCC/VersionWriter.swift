import GRDB
import GRDBSQLite

/// A writer of key versions. It runs the statement that every change needs. GRDB prepares and
/// caches them, but the arguments are bound with SQLite's own functions: GRDB's boxes and copies
/// would take a third of the time of a put.
struct VersionWriter {
  typealias Row = (id: Int64, item: ItemView)

  /// The rows of one statement. SQLite searches the end of the table anew for each statement.
  static let rowsAtOnce = 32
  private static let columns: Int32 = 6
  private static let insertOne = insert(rows: 1)
  private static let insertMany = insert(rows: rowsAtOnce)

  /// Without `OR FAIL`, SQLite would copy each page in order to undo a failed statement alone. The caller
  /// undoes the whole transaction.
  private static func insert(rows: Int) -> String {
    "INSERT OR FAIL INTO history(id, key, createRevision, version, lease, value) VALUES "
      + repeatElement("(?, ?, ?, ?, ?, ?)", count: rows).joined(separator: ", ")
  }

  private let db: Database
  private let version: Statement
  private let versions: Statement
  private let author: Statement

  init(db: Database) throws {
    self.db = db
    version = try db.cachedStatement(sql: VersionWriter.insertOne)
    versions = try db.cachedStatement(sql: VersionWriter.insertMany)
    author = try db.cachedStatement(sql: "REPLACE INTO authors(id, user) VALUES (?, ?)")
  }

  /// Adds a version to the history. An item with version 0 is a deletion.
  func add(_ item: KeyValue, row id: Int64) throws {
    try item.withView { try add((id, $0)) }
  }

  /// Adds versions, which is fastest if they are `rowsAtOnce`.
  func add(_ rows: [Row]) throws {
    guard rows.count == VersionWriter.rowsAtOnce else { return try rows.forEach(add) }
    for (place, row) in rows.enumerated() {
      bind(versions.sqliteStatement, Int32(place) * VersionWriter.columns + 1, row)
    }
    try run(versions.sqliteStatement)
  }

  private func add(_ row: Row) throws {
    bind(version.sqliteStatement, 1, row)
    try run(version.sqliteStatement)
  }

  /// Records the user who has made the version in row `id`.
  func credit(_ user: AuthName, row id: Int64) throws {
    try user.bytes.withUnsafeBytes { name in
      bind(author.sqliteStatement, 1, id)
      bind(author.sqliteStatement, 2, name)
      try run(author.sqliteStatement)
    }
  }

  /// The value of a deletion stays unbound, which makes it null.
  private func bind(_ statement: OpaquePointer, _ first: Int32, _ row: Row) {
    bind(statement, first, row.id)
    bind(statement, first + 1, row.item.key)
    bind(statement, first + 2, row.item.createRevision)
    bind(statement, first + 3, row.item.version)
    bind(statement, first + 4, row.item.lease)
    if row.item.version != 0 { bind(statement, first + 5, row.item.value) }
  }

  private func bind(_ statement: OpaquePointer, _ column: Int32, _ number: Int64) {
    sqlite3_bind_int64(statement, column, number)
  }

  /// Binds bytes without copying them, so they must stay valid until the statement has run. Empty
  /// bytes may have no address, which SQLite would take for null; they are bound as an empty blob.
  private func bind(
    _ statement: OpaquePointer, _ column: Int32, _ bytes: UnsafeRawBufferPointer
  ) {
    if let base = bytes.baseAddress, !bytes.isEmpty {
      sqlite3_bind_blob64(statement, column, base, UInt64(bytes.count), nil)
    } else {
      sqlite3_bind_zeroblob(statement, column, 0)
    }
  }

  private func run(_ statement: OpaquePointer) throws {
    let code = sqlite3_step(statement)
    // The result is ignored, since it repeats the error of `sqlite3_step`.
    sqlite3_reset(statement)
    sqlite3_clear_bindings(statement)
    guard code == SQLITE_DONE else {
      throw DatabaseError(resultCode: ResultCode(rawValue: code), message: db.lastErrorMessage)
    }
  }
}
