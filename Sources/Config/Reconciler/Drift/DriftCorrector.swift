import Compiler
import RecordModel

/// Restores the keys, marks and roles that other clients have changed.
struct DriftCorrector {
  /// Limit of the corrections of one key within an hour. At the limit, the key is left as it is.
  static let mostAnHour: Int = 5

  let inputs: RunInputs
  let store: SourceStore
  let secrets: SecretSync
  let marks: MarkSync
  let access: AccessSync

  /// Compares the keys with the commit that the store holds, and restores them if the options say so.
  ///
  /// - Parameter freeze: during one, only secrets that were rotated outside Git are written.
  /// - Throws: `ReconcileError.uncompiled` if that commit no longer compiles.
  func correctDrift(during freeze: Freeze?) async throws -> DriftReport {
    if let mismatch: ReconcileError = store.directoryMismatch { throw mismatch }
    // The source may lack the store's commit, because it was not pushed yet or the branch was
    // rewritten. Then there is nothing to compare the keys with.
    guard let files: LiveFiles = store.actual.liveFiles,
      (try? await inputs.source.facts(of: files.commit)) != nil,
      let tree: SourceTree = try await inputs.files.tree(of: files)
    else { return DriftReport() }
    let head: CommitID = files.commit
    let compilation = await secrets.publishable(compileValues(tree, cache: inputs.cache))
    guard let desired = compilation.keySpace else {
      throw ReconcileError.uncompiled("the live commit \(head.short) no longer compiles")
    }
    try await store.reader.include(
      compilation.settings.prefix, except: store.actual.delegated, in: &store.actual)
    try await secrets.assumeLocked(hold: desired)
    // Marks come first, so that a deleted key returns with its type.
    if freeze == nil { try await marks.restoreMarks(of: desired, compilation.settings) }
    let opened: OpenedKeys = await secrets.open(compilation)
    let found: SecretSync.SecretDrift = try await secrets.secretDrift(of: opened)
    var report = DriftReport()
    report.refreshed = found.outdated.map(\.path)
    report.refreshes = try await putBack(
      found.outdated, Correction(keys: desired, secrets: opened, isRefresh: true), of: head)
    guard freeze == nil else { return report }
    try await correctKeys(Correction(keys: desired, secrets: opened), found, of: head, &report)
    try await correctAccess(
      compilation.settings.access(appliedBy: store.actual.source), of: head, &report)
    return report
  }

  private func correctKeys(
    _ correction: Correction, _ secrets: SecretSync.SecretDrift, of head: CommitID,
    _ report: inout DriftReport
  ) async throws {
    let desired: KeySpace = correction.keys
    let drift = (driftedKeys(of: desired) + secrets.changed).sorted { $0.path < $1.path }
    report.reported = (secrets.stuck + (inputs.options.drift == .report ? drift : [])).sorted {
      $0.path < $1.path
    }
    if inputs.options.drift == .correct, !drift.isEmpty {
      let contested: Set<ConfigPath> = try await contestedKeys()
      report.contested = drift.filter { contested.contains($0.path) }
      report.corrected = drift.filter { !contested.contains($0.path) }
      report.revisions = try await putBack(report.corrected, correction, of: head)
    }
    // The store has the commit's keys, and the source owns no others.
    if report.openMessage == nil,
      store.actual.items.values.count(where: store.actual.isOwned) == desired.count
    {
      store.actual.published = desired
    }
  }

  /// Returns the keys that are missing, have a wrong value, or were created anew by another client,
  /// in order. Keys with secrets are left to `SecretSync.secretDrift`.
  ///
  /// - Complexity: O(*n* log *n*) in keys.
  private func driftedKeys(of desired: KeySpace) -> [DriftedKey] {
    desired.items.compactMap { path, item in
      item.secret != nil || store.actual.owns(path, with: item.value)
        ? nil : DriftedKey(path: path, revision: store.actual.items[path]?.modRevision)
    }
  }

  /// Returns the keys that were restored `mostAnHour` times within the last hour.
  private func contestedKeys() async throws -> Set<ConfigPath> {
    let hourAgo: String = timestamp(secondsSince1970: inputs.clock.now() - 3600)
    var counts: [ConfigPath: Int] = [:]
    // All times have one format and are in UTC, so their texts sort like the times.
    for record in try await store.reader.corrections(since: hourAgo)
    where record.isRefresh != true && record.time >= hourAgo {
      for key in record.keys { counts[ConfigPath(key: key.key), default: 0] += 1 }
    }
    return Set(counts.filter { $0.value >= Self.mostAnHour }.keys)
  }

  /// Compares the users and roles with the access.yaml of the store's commit, and restores them if the
  /// options say so. A change that was interrupted is finished in any case.
  private func correctAccess(
    _ policy: AccessPolicy?, of head: CommitID, _ report: inout DriftReport
  ) async throws {
    guard policy != nil || store.actual.access != nil, !inputs.scope.ignoresAccess else { return }
    let isUnfinished = policy != store.actual.access
    let matched: UInt64? = isUnfinished ? nil : store.actual.appliedAccess.matchedRevision
    let stored: StoredAccess
    do {
      guard let changed = try await store.reader.access(unlessAt: matched) else {
        store.actual.soundAccess = matched
        return
      }
      stored = changed
    } catch ReconcileError.target(let failure) where failure.cause == .rootRequired && !isUnfinished
    {
      // Without the role root, a reconciler applies keys, and can't tell whether roles were changed.
      return
    }
    let plan = AccessPlan(from: stored, after: store.actual.appliedAccess, to: policy)
    guard isUnfinished || !plan.changes.isEmpty else {
      if !plan.withholdsRoles { store.actual.appliedAccess.matchedRevision = stored.revision }
      store.actual.soundAccess = stored.revision
      return
    }
    if !isUnfinished, plan.onlyGrantsMirrors { return try await access.grantMirrors(plan) }
    let record = ConfigPath(escaped: ReservedKeys.access(of: store.actual.source))
    let drift = [DriftedKey(path: record, revision: nil)]
    report.access = plan.differences
    guard isUnfinished || inputs.options.drift == .correct else {
      report.reported += drift
      store.actual.soundAccess = stored.revision
      return
    }
    try access.checkRevision(of: stored)
    // Rights are put back each time, however often somebody changes them: else a few changes would keep
    // a later one in force.
    report.revisions.append(try await write(drift, Correction(access: plan), of: head))
    report.corrected += drift
    report.restoredAccess = plan.changes.map(\.text)
    store.actual.appliedAccess = try await store.reader.appliedAccess(after: plan)
  }

  /// The values from which keys are restored.
  struct Correction {
    var keys = KeySpace.empty
    var secrets = OpenedKeys()
    /// The changes that restore users and roles; nil if there are none.
    var access: AccessPlan?
    /// See `CorrectionRecord.isRefresh`.
    var isRefresh = false
  }

  /// Restores keys in as many transactions as their records need, and returns the revisions.
  private func putBack(_ keys: [DriftedKey], _ correction: Correction, of head: CommitID)
    async throws -> [Int64]
  {
    var revisions: [Int64] = []
    for start in stride(from: 0, to: keys.count, by: CorrectionRecord.limit) {
      let batch = Array(keys[start...].prefix(CorrectionRecord.limit))
      revisions.append(try await write(batch, correction, of: head))
    }
    return revisions
  }

  /// Writes keys with the values of the store's commit, and a record of that.
  private func write(_ keys: [DriftedKey], _ correction: Correction, of head: CommitID)
    async throws -> Int64
  {
    let secrets = correction.secrets.values
    let puts = keys.compactMap { key in
      correction.keys[key.path].map {
        Plan.Put(
          path: key.path, value: $0.value, isNew: key.revision == nil, secret: secrets[key.path])
      }
    }
    var record = CorrectionRecord(
      commit: head, time: inputs.now,
      keys: keys.map { CorrectionRecord.Key(key: $0.path.text, revision: $0.revision) },
      access: correction.access?.recorded)
    record.secrets = correction.secrets.record(of: Set(keys.map(\.path)).contains)
    if store.actual.liveFiles?.isAhead == true { record.files = store.actual.liveFiles }
    record.isRefresh = correction.isRefresh ? true : nil
    // Reconcilers that restore the same state in the same second use the same record key, and its
    // fence admits only one. After a correction, `newest` is another.
    let newest = max(store.actual.headRevision, store.actual.correctionRevision)
    let name =
      ReservedKeys.corrections(of: store.actual.source) + "\(record.time)-\(newest)-\(head.short)"
    var transaction = StoreTransaction(
      fences: [.init(name, at: 0)], puts: puts.plain, deletes: [],
      access: try correction.access?.edit(of: store.actual.source), secrets: puts.secret)
    try transaction.put(record, at: name)
    let revision: Int64 = try await store.write(transaction)
    store.actual.correctionRevision = revision
    store.actual.take(puts, revision: revision)
    return revision
  }
}
