import GRDB

/// The changes that an applied command has made in memory, and that the database gets later.
struct StoredCommand: Sendable {
  /// The changes of keys. Each is a row of the history, at its position.
  var versions: PackedVersions
  var leases: [LeaseEdit]
  /// The user on whose behalf the command ran; nil if there is none.
  var author: AuthName?

  /// The approximate size in memory.
  var byteCount: Int { versions.byteCount + 64 * (2 + leases.count) }
}

/// The changes that the database has yet to get, in their order.
struct PendingChanges: Sendable {
  private(set) var commands: [StoredCommand] = []
  /// The position after the last change; nil if there is none.
  private(set) var position: StorePosition?
  /// The number of changed keys.
  private(set) var versions = 0
  private(set) var byteCount = 0
  /// True while the writer has changes that it has taken and not yet written.
  private(set) var isBeingWritten = false

  /// True if the database lacks a change.
  var isMissing: Bool { position != nil || isBeingWritten }

  /// Hands out all changes. The writer must call `finishWriting` once the database has them.
  mutating func take() -> PendingChanges {
    defer {
      self = PendingChanges()
      isBeingWritten = true
    }
    return self
  }

  mutating func finishWriting() { isBeingWritten = false }

  mutating func add(_ more: [StoredCommand], position: StorePosition) {
    commands += more
    for command in more {
      versions += command.versions.count
      byteCount += command.byteCount
    }
    self.position = position
  }
}

/// A writer of changes to the tables of keys and leases.
struct ChangeWriter {
  private let versions: VersionWriter
  private let leases: LeaseTable

  init(db: Database) throws {
    versions = try VersionWriter(db: db)
    leases = LeaseTable(db: db)
  }

  func write(_ commands: [StoredCommand]) throws {
    var rows: [VersionWriter.Row] = []
    // The rows point into the memory of the commands.
    defer { withExtendedLifetime(commands) {} }
    for command in commands {
      try command.versions.forEachVersion { position, item in
        let id = Schema.rowID(Revision(item.modRevision), Int64(position))
        rows.append((id, item))
        try credit(command.author, row: id, position)
        guard rows.count == VersionWriter.rowsAtOnce else { return }
        try versions.add(rows)
        rows.removeAll(keepingCapacity: true)
      }
      for edit in command.leases { try write(edit) }
    }
    try versions.add(rows)
  }

  func write(_ edit: LeaseEdit) throws { try leases.apply(edit) }

  /// - Parameter position: the number of changes before this one at its revision.
  func write(
    _ event: KeyEvent, at revision: Revision, _ position: Int, by author: AuthName?
  ) throws {
    let row = Schema.rowID(revision, Int64(position))
    switch event.change {
    case .put(let item): try versions.add(item, row: row)
    case .delete(let key, _):
      let tombstone = KeyValue(
        key: key, value: [], createRevision: Revision(0), modRevision: revision, version: 0,
        lease: 0)
      try versions.add(tombstone, row: row)
    }
    try credit(author, row: row, position)
  }

  private func credit(_ author: AuthName?, row: Int64, _ position: Int) throws {
    if let author, position < AuthorTable.changesOfACommand {
      try versions.credit(author, row: row)
    }
  }
}
