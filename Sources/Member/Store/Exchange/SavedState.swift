import GRDB

/// The place of a change in the history.
package struct HistoryPlace: Hashable, Sendable {
  let row: Int64

  init(row: Int64) { self.row = row }

  /// Returns nil if the database has no room for one of the numbers.
  package init?(_ revision: Revision, _ position: Int64) {
    guard (0..<Int64.max >> Schema.positionBits).contains(revision.rawValue),
      (0...Schema.maximumPosition).contains(position)
    else { return nil }
    row = Schema.rowID(revision, position)
  }

  package var revision: Revision { Schema.revision(ofRow: row) }
  /// The number of earlier changes in the same transaction.
  package var position: Int64 { row & Schema.maximumPosition }
}

package struct SavedVersion: Hashable, Sendable {
  package let place: HistoryPlace
  /// The key after the change; a deletion has version 0.
  package var item: KeyValue
}

/// The parts of a state, other than keys, that outlive its cluster.
package struct StateBesideKeys: Equatable, Sendable {
  package var cluster: UInt64 = 0
  package var compactRevision = Revision(0)
  package var leases: [Lease] = []
  package var auth = AuthVersion.initial
  package var users: [AuthName: AuthState.User] = [:]
  package var roles: [AuthName: [Permission]] = [:]
  package var keyring: StoredKeyring?

  package init() {}
}

/// A reader of a snapshot's database, for writers of other formats.
package struct SavedState: Sendable {
  /// The size at which a batch of versions ends.
  private static let batchBytes = 1 << 20

  package var rest = StateBesideKeys()
  private let queue: DatabaseQueue
  private var nextRow: Int64 = 0

  /// Opens a copy that nobody else uses, and completes its indexes and its compaction.
  package init(_ path: String) throws {
    queue = try DatabaseQueue(path: path)
    rest = try queue.write { db in
      try KeyValueStore.prepare(db)
      while try Compaction(db: db).step() {}
      let (position, access) = try (StorePosition.read(db), AuthTable(db: db).read())
      var rest = StateBesideKeys()
      (rest.cluster, rest.compactRevision) = (position.cluster, position.compactRevision)
      (rest.auth, rest.users, rest.roles) = (access.version, access.users, access.roles)
      (rest.leases, rest.keyring) = try (LeaseTable(db: db).all(), KeyringTable(db: db).read())
      return rest
    }
  }

  /// Returns the next batch of the history; nil at its end.
  package mutating func nextVersions() throws -> [SavedVersion]? {
    let versions = try queue.read { [nextRow] db in
      let rows = try Row.fetchCursor(
        db,
        sql: """
          SELECT id, key, value, createRevision, version, lease FROM history WHERE id >= ? ORDER BY id
          """, arguments: [nextRow])
      var (versions, bytes) = ([SavedVersion](), 0)
      while bytes < SavedState.batchBytes, let row = try rows.next() {
        let place = HistoryPlace(row: row[0])
        let item = try KeyValue(
          key: Key(row.bytes(1)), value: row.bytes(2), createRevision: Revision(row[3]),
          modRevision: place.revision, version: row[4], lease: row[5])
        versions.append(SavedVersion(place: place, item: item))
        bytes += MemoryLayout<SavedVersion>.size + item.key.bytes.count + item.value.count
      }
      return versions
    }
    guard let last = versions.last else { return nil }
    nextRow = last.place.row + 1
    return versions
  }

  /// Calls `body` for each change whose user is known, in the order of the history.
  package func forEachAuthor(_ body: (HistoryPlace, AuthName) throws -> Void) throws {
    try queue.read { db in
      let rows = try Row.fetchCursor(db, sql: "SELECT id, user FROM authors ORDER BY id")
      while let row = try rows.next() {
        try body(HistoryPlace(row: row[0]), AuthName(bytes: row.bytes(1)))
      }
    }
  }
}
