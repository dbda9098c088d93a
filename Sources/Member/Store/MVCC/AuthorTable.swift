import GRDB

/// The users who have made the versions of keys, for people who look for the cause of a change.
struct AuthorTable {
  /// The changes of one command whose user is recorded. Programs alone change more keys at once, and
  /// the commits that they apply tell who is behind them.
  static let changesOfACommand = 1_000

  let db: Database

  /// Returns the user who has made the change of a key at a revision; nil if that is unknown.
  ///
  /// - Complexity: O(log *n*).
  func author(of key: Key, at revision: Revision) throws -> AuthName? {
    let statement = try db.cachedStatement(
      sql: """
        SELECT authors.user FROM versions JOIN authors ON authors.id = versions.id
        WHERE versions.key = ? AND versions.id >= ? AND versions.id < ?
        ORDER BY versions.id DESC LIMIT 1
        """)
    let row = try Row.fetchOne(
      statement, arguments: [key.data, Schema.rowID(revision), Schema.rowID(revision.next)])
    return try row.map { AuthName(bytes: try $0.bytes(0)) }
  }
}

extension KeyValueStore {
  /// Returns the user behind each version of a key; nil where that is unknown.
  ///
  /// - Throws: `StoreError.auth` if the caller may not read one of the keys; SQLite's error.
  package func authors(
    of versions: [(key: Key, revision: Revision)], for caller: Caller = .cluster
  ) throws -> [AuthName?] {
    try readHistory { reading, newest in
      let rights = try newest.ground.auth.rights(of: caller)
      let table = AuthorTable(db: reading.db)
      let state = newest.position
      return try versions.map { version in
        try rights.checkRead(.single(version.key))
        guard Revision(0) < version.revision, version.revision <= state.revision else { return nil }
        return try table.author(of: version.key, at: version.revision)
      }
    }
  }
}
