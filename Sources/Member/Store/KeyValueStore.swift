import Foundation
import GRDB
import Synchronization

/// The replicated state machine: a multi-version key-value store in SQLite.
///
/// The same log entries give the same state, results and digest on every member. One caller applies
/// the entries in order. The applied index is written in the same transaction as the effects. Reads
/// see whole applied batches. The newest versions are in memory; older ones are read from the database,
/// on connections of their own.
package final class KeyValueStore: Sendable {
  let database: Mutex<StateDatabase>
  let published: Mutex<PublishedState>
  /// The keys as the applying thread changes them.
  let keys: KeyTree
  /// The leases as the applying thread changes them.
  let leaseBook: LeaseBook
  let durableIndex = Mutex<UInt64>(0)
  let compacting: Mutex<Bool>
  let directory: StateDirectory

  /// Opens the state in `directory`, which is created if missing.
  ///
  /// - Parameter longValueBytes: see `KeyTree.longValueBytes`.
  /// - Throws: `StateDatabaseError`, or SQLite's own error; nothing is repaired silently.
  package init(
    directory path: String, cluster: UInt64, longValueBytes: Int = KeyTree.longValueBytes
  ) throws {
    let (keys, leases) = (KeyTree(longValueBytes: longValueBytes), LeaseBook())
    directory = try StateDirectory(path: path)
    let opened = try StateDatabase(path: try directory.currentPath)
    let state = try opened.write { db in
      if try Int.fetchOne(db, sql: "PRAGMA user_version") == 0 {
        try Schema.create(db)
        try StorePosition.empty(cluster: cluster).write(db)
      }
      return try StorePosition.read(db)
    }
    guard state.cluster == cluster else {
      throw StateDatabaseError(
        "it belongs to cluster \(String(state.cluster, radix: 16)), not "
          + String(cluster, radix: 16)
          + ". Check --data-dir, --initial-cluster, --initial-cluster-token and --initial-advertise-peer-urls"
      )
    }
    try opened.withWriter(Schema.verify)
    // The database is changed last, so that one that is refused stays as it is.
    try opened.write(KeyValueStore.prepare)
    compacting = Mutex(try opened.read { try Compaction(db: $0).isUnderWay() })
    let ground = try opened.read(Applying.Ground.read)
    try keys.load(from: opened)
    try opened.read(leases.load)
    (self.keys, leaseBook) = (keys, leases)
    published = Mutex(PublishedState(ground: ground, keys: keys.snapshot()))
    database = Mutex(opened)
  }

  /// Adds the tables that this program needs to a database.
  static func prepare(_ db: Database) throws {
    try Schema.complete(db)
    try Migration(db: db).run()
    try VersionIndex(db: db).complete()
  }

  /// The position after the last applied batch. The database may be behind it, since batches are
  /// committed later.
  package var current: StorePosition { newestState.position }

  var newestState: PublishedState { published.withLock { $0 } }

  /// The index of the last entry that is known to survive a power loss. It is 0 until `makeDurable`
  /// or `installSnapshot` has run in this process.
  package var durable: UInt64 { durableIndex.withLock { $0 } }

  // MARK: - Apply

  /// Applies `commands` and returns their effects. The database gets most of them later, by `commit`.
  ///
  /// A refused command is no error: the refusal is its outcome. A thrown error means that the
  /// database failed. Then all uncommitted changes are lost, and the member must stop.
  package func apply(_ commands: [LogCommand]) throws -> [AppliedCommand] {
    var applied: [AppliedCommand] = []
    applied.reserveCapacity(commands.count)
    var rest = commands[...]
    while !rest.isEmpty {
      let needsDatabase = try applyInMemory(&rest, &applied)
      if needsDatabase, let command = rest.popFirst(),
        let effect = try applyInDatabase(command)
      {
        applied.append(effect)
      }
      if newest.isBehind { try newest.catchUp() }
    }
    // The member reads its members and alarms as soon as it hears of a change. It reads committed
    // state only, to wait for no writer.
    let mustCommit =
      applied.contains { $0.changesMembers || $0.changesAlarms }
      || commands.contains { $0.membership != nil }
    if mustCommit { try commit() }
    return applied
  }

  /// Payload bytes of the commands that are applied and published together.
  private static let batchBytes = 16 << 20

  /// Applies commands up to the first one that needs the database, or until they are a batch.
  ///
  /// - Returns: true if the next command needs the database.
  private func applyInMemory(
    _ rest: inout ArraySlice<LogCommand>, _ applied: inout [AppliedCommand]
  ) throws -> Bool {
    var applying = try Applying(
      db: nil, on: newestState.ground, keys: keys, leases: leaseBook)
    let first = rest.startIndex
    var (bytes, needsDatabase) = (0, false)
    while let command = rest.first, bytes < KeyValueStore.batchBytes {
      do {
        if let effect = try applying.apply(command) { applied.append(effect) }
      } catch is NeedsDatabase {
        needsDatabase = true
        break
      } catch {
        newest.abandon(error)
        throw error
      }
      bytes += command.payload?.count ?? 0
      rest.removeFirst()
    }
    guard rest.startIndex > first else { return needsDatabase }
    try newest.add(applying.changes, position: applying.state)
    publish(applying.ground)
    return needsDatabase
  }

  private func applyInDatabase(_ command: LogCommand) throws -> AppliedCommand? {
    let before = newestState.ground
    return try newest.extend(
      { db in
        var applying = try Applying(db: db, on: before, keys: keys, leases: leaseBook)
        let applied = try applying.apply(command)
        return ((applied, applying.ground), applying.state)
      },
      publish: { _, after in
        publish(after)
        if after.position.compactRevision > before.position.compactRevision {
          compacting.withLock { $0 = true }
        }
      }
    ).0
  }

  private func publish(_ ground: Applying.Ground) {
    let state = PublishedState(ground: ground, keys: keys.snapshot())
    // The former state is freed after the lock, for which readers wait.
    let former = published.withLock { published in
      defer { published = state }
      return published
    }
    withExtendedLifetime(former) {}
  }

  /// Commits the applied batches to the database. Until then only the log can restore them.
  ///
  /// - Returns: false if there was nothing to commit, for instance because a reader has done it.
  @discardableResult
  package func commit() throws -> Bool { try newest.commit() }

  /// Continues the index of the history by key; returns false once it is complete.
  package func continueIndex() throws -> Bool { try newest.continueIndex() }

  /// Frees the pages that the database's writer has cached.
  package func releaseCache() { newest.releaseCache() }

  /// Copies the write-ahead log to the database file if it is long, and waits for the disk.
  package func checkpointIfDue() throws { try newest.checkpointIfDue() }

  /// True if applying a small put now would wait for no disk and for no other thread.
  package var isOpen: Bool { newestState.keys.missingValues == 0 && newest.hasRoom }

  /// The approximate size of the changes that the database does not have yet.
  package var pendingBytes: Int { newest.pendingBytes }

  /// Makes the store write nothing more, so that its files look as after a crash of the process.
  package func abandon() { newest.abandon(StateDatabaseError("it was abandoned")) }

  var newest: StateDatabase { database.withLock { $0 } }

  /// Removes a batch of the versions that a compaction has made superfluous.
  ///
  /// - Complexity: O(`Compaction.batchRows` log *n*).
  package func removeCompacted() throws {
    let database = newest
    try database.write { db in
      let isUnderWay = try Compaction(db: db).step()
      // In the writer's turn, since the next compaction may begin right after it. A snapshot may have
      // replaced the state, and has a compaction of its own.
      self.database.withLock { current in
        if current === database { compacting.withLock { $0 = isUnderWay } }
      }
    }
  }

  /// True while versions that a compaction has made superfluous may remain.
  package var isCompacting: Bool { compacting.withLock { $0 } }

  // MARK: - Reads

  /// The permissions after the last applied batch.
  package var auth: AuthState { newestState.ground.auth }

  /// The same as `auth.isEnabled`, without a copy of the permissions.
  package var isAuthEnabled: Bool { published.withLock { $0.ground.auth.isEnabled } }

  /// The keyring after the last applied batch; nil if no value was ever encrypted.
  package var keyring: StoredKeyring? { published.withLock { $0.ground.keyring } }

  /// Returns the alarms, ascending by member and kind.
  package func alarms() throws -> [Alarm] { try read { db, _ in try AlarmTable(db: db).all() } }

  /// The kinds of raised alarms that make this member refuse writes.
  package var refusingAlarms: Set<Alarm.Kind> { newestState.ground.alarms }

  /// Returns true if `member` is fenced: its state differs from that of a majority, so its data
  /// must not be shown to clients.
  package func isFenced(_ member: UInt64) throws -> Bool {
    try newest.readCommitted { try AlarmTable(db: $0).fenced().contains(member) }
  }

  /// Returns a snapshot of the current state, which can be hashed while more entries are applied.
  ///
  /// - Throws: SQLite's error.
  package func stateSnapshot() throws -> StateSnapshot {
    StateSnapshot(of: try newest.snapshot(), keys: newestState.keys)
  }

  /// Returns a hash of the keys and versions that can be read up to `revision`, or up to the newest
  /// revision if that is nil. Members with the same revision and compact revision have the same
  /// hash.
  ///
  /// - Throws: `StoreError.compacted` or `.futureRevision`.
  /// - Complexity: O(*n*) in the versions.
  package func hash(
    through revision: Revision?
  ) throws -> (hash: UInt32, state: StorePosition) {
    try readHistory { reading, newest in
      let state = newest.position
      var query = RangeQuery(.from(Key([0])))
      query.revision = revision
      try query.check(against: state)
      return (try reading.hash(through: revision ?? state.revision, current: state), state)
    }
  }

  /// Returns free pages of the database to the file system. If this fails, the database stays as it
  /// was, because SQLite's VACUUM is a transaction.
  ///
  /// - Throws: `NoRoom`; SQLite's error.
  /// - Complexity: O(*n*) in the database; no entry is applied meanwhile.
  package func defragment() throws {
    let database = newest
    try checkRoomForRewrite()
    try DiskRoom(of: directory.path).explaining(database.vacuum)
    // VACUUM has written a second copy of the database to the write-ahead log. If a reader still
    // uses that log, it keeps its size for the time being.
    try database.checkpoint(.truncate)
  }

  /// Returns the leases, ascending by id, as of the last applied entry. Only the applying thread may
  /// call this.
  package func appliedLeases() -> [Lease] { leaseBook.all() }

  /// Returns the leases, ascending by id.
  package func leases() throws -> [Lease] { try read { db, _ in try LeaseTable(db: db).all() } }

  /// Returns a lease and its keys, ascending; nil if the lease does not exist.
  package func lease(_ id: Int64) throws -> (lease: Lease, keys: [Key])? {
    try read { db, _ in
      let table = LeaseTable(db: db)
      return try table.lease(id).map { ($0, try table.keys(of: id)) }
    }
  }

  /// Returns the members with their addresses, ascending by id. It reads committed state only,
  /// which suffices: `apply` commits a change of members before it returns.
  package func members() throws -> [StoredMember] {
    try newest.readCommitted(StoredMember.readAll)
  }

  /// Returns the ids of removed members. No new member may have one of them.
  package func removedMembers() throws -> Set<UInt64> {
    try newest.readCommitted(StoredMember.readRemoved)
  }

  /// Returns the membership from the last applied entry that set it; nil if the cluster was neither
  /// founded nor joined yet.
  package func membership() throws -> StoredMembership? {
    try newest.readCommitted(StoredMembership.read)
  }

  /// Stores the founding members and the first membership. If the store has a membership or has
  /// applied entries, the call changes nothing.
  package func found(members: [StoredMember], membership: LogMembership) throws {
    try newest.write { db in
      guard try StoredMembership.read(db) == nil,
        try StorePosition.read(db).appliedIndex <= KeyValueStore.restoredIndex
      else { return }
      for member in members { try member.write(db) }
      try membership.apply(index: 0, to: db)
    }
  }

  func read<Value>(_ body: (Database, StorePosition) throws -> Value) throws -> Value {
    try newest.read { db in try body(db, StorePosition.read(db)) }
  }

  /// Returns the number of key versions that the store holds, deletions included.
  package func versions() throws -> Int {
    try read { db, _ in try Int.fetchOne(db, sql: "SELECT count(*) FROM history") ?? 0 }
  }

  /// Returns the size of the database file at the last commit, in bytes: all pages, and the pages
  /// that hold data.
  package func sizes() throws -> (total: Int64, used: Int64) {
    try newest.readCommitted(KeyValueStore.sizes)
  }

  private static func sizes(_ db: Database) throws -> (total: Int64, used: Int64) {
    let page = try Int64.fetchOne(db, sql: "PRAGMA page_size") ?? 0
    let count = try Int64.fetchOne(db, sql: "PRAGMA page_count") ?? 0
    let free = try Int64.fetchOne(db, sql: "PRAGMA freelist_count") ?? 0
    return (page * count, page * (count - free))
  }
}

extension Transaction {
  package var isReadOnly: Bool {
    allSatisfy { operation in
      switch operation {
      case .range: true
      case .put, .delete: false
      case .transaction(let nested): nested.isReadOnly
      }
    }
  }
}
