import ConfigModel
import Operations
import Reconciler
import RecordModel
import Records
import Synchronization
import TestSupport
import Testing

extension Team {
  /// Restores the store to a random revision, or empties it, while a bad commit may be held back. A consumer that takes
  /// the keys whenever the source is not lagging must never see other values than it had.
  func loseStore() async throws {
    try await settle()
    let backups: [Int64] = try restorableRevisions()
    try await holdBackBadCommit()
    let before: [String: String] = values()
    let backup: Int64? = chance(oneIn: 3) ? nil : pick(backups)
    lastIncident = "a restore to \(backup ?? 0)"
    outcomes.observe()
    store.restore(to: backup)
    try outcomes.noteStart(in: git)
    let restored: [String: String] = values()
    untraced.formUnion(before.values)
    checkedRevision = store.revision + 1
    func checkSurvivor() async throws {
      let origin: StoreOrigin = try await store.origin().listing(records.statuses())
      try #require(origin.isLagging(at: "/api/a".utf8) != false || values() == before)
    }
    try await checkSurvivor()
    _ = try await runDaemon()
    try await checkSurvivor()
    if try await status().mode == .suspended { try await setSuspended(false) }
    _ = try await runDaemon()
    // Until the catch-up, the store has the backup's values, which may have been rolled back since.
    while checkedRevision < store.revision, values(at: checkedRevision) == restored {
      checkedRevision += 1
    }
    try #require(values() == before)
    try #require(await status().afterRestore(in: store.origin(), now: 0).restore == nil)
    try git.run("revert", "--no-edit", "HEAD")
    try await settle()
  }

  /// Commits a value that is then rejected, refused or rolled back.
  private func holdBackBadCommit() async throws {
    let edit: Edit = try changeKey(in: "api")
    let kind: Int = pick([0, 1, 2])
    let commit: CommitID = try commit("Bad", by: kind == 0 ? "mallory" : nil)
    if kind == 1 {
      try await SourceOperator(store, clock: clock).reject(
        commit, of: Self.name, by: "Ola", reason: "bad")
    }
    try await reconcile()
    if kind == 2 {
      try await rollBackInEmergency(.undoLatest)
      try await reconcile()
    }
    banned.insert(edit.new)
  }

  /// Leaves out the revisions whose commit a force push has removed, since they need `--accept-rewrite`.
  private func restorableRevisions() throws -> [Int64] {
    let branch: String = try git.run("rev-list", "HEAD")
    return (1...store.revision).filter { revision in
      store.items(under: Array(ReservedKeys.head(of: Self.name).utf8), at: revision).contains {
        branch.contains(String(decoding: $0.value, as: UTF8.self))
      }
    }
  }
}

extension WatermarkStorage {
  static func inMemory() -> WatermarkStorage {
    let files = Mutex<[String: [UInt8]]>([:])
    return WatermarkStorage(
      read: { name in files.withLock { $0[name] } },
      write: { name, content in files.withLock { $0[name] = content } })
  }
}
