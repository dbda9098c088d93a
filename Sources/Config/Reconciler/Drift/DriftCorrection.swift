import Compiler
import RecordModel

/// Rules that decide which changed keys the reconciler restores.
enum DriftCorrection {
  /// Limit of the corrections of one key within an hour. At the limit, the key is left as it is.
  static let mostAnHour = 5

  /// Returns the keys that are missing, have a wrong value, or were created anew by another client,
  /// in order. Keys with secrets are left to `SourceRun.secretDrift`.
  ///
  /// - Complexity: O(*n* log *n*) in keys.
  static func drift(of actual: ActualState, from desired: KeySpace) -> [DriftedKey] {
    desired.items.compactMap { path, item in
      guard item.secret == nil else { return nil }
      let current = actual.items[path]
      let isRight = current.map { $0.holds(item.value) && actual.isOwned($0) } ?? false
      return isRight ? nil : DriftedKey(path: path, revision: current?.modRevision)
    }
  }

  /// Returns the keys that were restored `mostAnHour` times since `hourAgo`.
  static func contested(
    _ drift: [DriftedKey], _ corrections: [CorrectionRecord], since hourAgo: String
  ) -> Set<ConfigPath> {
    var counts: [ConfigPath: Int] = [:]
    // All times have one format and are in UTC, so their texts sort like the times.
    for record in corrections
    where record.isRefresh != true
      && record.time.utf8.lexicographicallyPrecedes(hourAgo.utf8) == false
    {
      for key in record.keys { counts[ConfigPath(key: key.key), default: 0] += 1 }
    }
    return Set(drift.map(\.path).filter { counts[$0, default: 0] >= mostAnHour })
  }
}

extension SourceRun {
  /// Compares the keys with the commit that the store holds, and restores them if the options say so.
  ///
  /// - Throws: `ReconcileError.uncompiled` if that commit no longer compiles.
  func correctDrift() async throws -> DriftReport {
    if let mismatch: ReconcileError = directoryMismatch { throw mismatch }
    // The source may lack the store's commit, because it was not pushed yet or the branch was
    // rewritten. Then there is nothing to compare the keys with.
    guard let files: LiveFiles = actual.liveFiles,
      (try? await source.facts(of: files.commit)) != nil,
      let tree: SourceTree = try await FileHistory(of: source, cache: cache).tree(of: files)
    else { return DriftReport() }
    let head: CommitID = files.commit
    let compilation = compileValues(tree, cache: cache)
    guard let desired = compilation.keySpace else {
      throw ReconcileError.uncompiled(
        "the live commit \(head.short) no longer compiles")
    }
    try await reader.include(compilation.settings.prefix, except: actual.delegated, in: &actual)
    try await assumeLocked(hold: desired)
    // Marks come first, so that a deleted key returns with its type.
    try await restoreMarks(of: desired, compilation.settings)
    let opened = await secrets.open(compilation, of: actual.source)
    var report = try await correctKeys(desired, opened, of: head)
    try await correctAccess(compilation.settings.access, of: head, &report)
    return report
  }

  private func correctKeys(
    _ desired: KeySpace, _ opened: OpenedKeys, of head: CommitID
  ) async throws -> DriftReport {
    var report = DriftReport()
    let secrets = try await secretDrift(of: opened)
    let drift = (DriftCorrection.drift(of: actual, from: desired) + secrets.changed).sorted {
      $0.path < $1.path
    }
    report.reported = (secrets.stuck + (options.drift == .report ? drift : [])).sorted {
      $0.path < $1.path
    }
    report.refreshed = secrets.outdated.map(\.path)
    report.refreshes = try await putBack(
      all: secrets.outdated, Correction(keys: desired, secrets: opened, isRefresh: true), of: head)
    if options.drift == .correct, !drift.isEmpty {
      let hourAgo = timestamp(secondsSince1970: clock.now() - 3600)
      let recent: [CorrectionRecord] = try await reader.corrections(since: hourAgo)
      let contested = DriftCorrection.contested(drift, recent, since: hourAgo)
      report.contested = drift.filter { contested.contains($0.path) }
      report.corrected = drift.filter { !contested.contains($0.path) }
      report.revisions = try await putBack(
        all: report.corrected, Correction(keys: desired, secrets: opened), of: head)
    }
    if report.openMessage == nil { actual.noteWhole(desired) }
    return report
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
  private func putBack(
    all keys: [DriftedKey], _ correction: Correction, of head: CommitID
  ) async throws -> [Int64] {
    var revisions: [Int64] = []
    for start in stride(from: 0, to: keys.count, by: CorrectionRecord.limit) {
      revisions.append(
        try await putBack(
          Array(keys[start...].prefix(CorrectionRecord.limit)), correction, of: head))
    }
    return revisions
  }

  /// Writes keys with the values of the store's commit, and a record of that.
  func putBack(_ keys: [DriftedKey], _ correction: Correction, of head: CommitID)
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
      commit: head, time: now,
      keys: keys.map { CorrectionRecord.Key(key: $0.path.text, revision: $0.revision) },
      access: correction.access?.recorded)
    record.secrets = correction.secrets.record(of: Set(keys.map(\.path)).contains)
    if actual.liveFiles?.isAhead == true { record.files = actual.liveFiles }
    record.isRefresh = correction.isRefresh ? true : nil
    // Reconcilers that restore the same state in the same second use the same record key, and its
    // fence admits only one. After a correction, `newest` is another.
    let newest = max(actual.headRevision, actual.correctionRevision)
    let name =
      ReservedKeys.corrections(of: actual.source) + "\(record.time)-\(newest)-\(head.short)"
    let recordKey = Array(name.utf8)
    let transaction = StoreTransaction(
      fences: actual.fences + [.init(key: recordKey, modRevision: 0)],
      puts: puts.plain + [(recordKey, try ReservedKeys.encode(record))], deletes: [],
      access: try correction.access?.edit(of: actual.source), secrets: puts.secret)
    do {
      guard case .applied(let revision) = try await target.commit(transaction) else {
        throw ReconcileError.fenced(source: actual.source)
      }
      actual.correctionRevision = revision
      actual.take(puts, revision: revision)
      return revision
    } catch let error as StoreFailure {
      throw ReconcileError.target(error)
    }
  }
}

extension ActualState {
  /// Sets `published` to a commit's keys, which the store has, if the source owns no other keys.
  fileprivate mutating func noteWhole(_ desired: KeySpace) {
    let owned = items.count { isOwned($0.value) }
    if owned == desired.count { published = desired }
  }
}
