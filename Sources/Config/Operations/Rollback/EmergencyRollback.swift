import Checkout
import Compiler
package import GitSource
package import Reconciler
package import RecordModel
import Records

/// A rollback that needs neither Git nor a reconciler: the values come from the store's history.
/// One transaction writes them with their record, and holds the source until its branch has them.
package struct EmergencyRollback: Sendable {
  /// Returns the keys under a prefix as of a revision, or the current ones for revision 0.
  package typealias Reader =
    @Sendable (_ prefix: [UInt8], _ revision: Int64) async throws -> [StoredItem]

  package struct Outcome: Sendable {
    package let revision: Int64
    /// False if the user may not end the trial of a staged commit, so that a reconciler has to.
    package let hasReleasedCanaries: Bool
  }

  package private(set) var preview = RollbackPreview(changes: [])
  /// Nil if an earlier rollback has had the same result.
  package private(set) var hold: EmergencyHold?
  /// True if the source's first revision is undone. No commit of the source has the restored values, so
  /// only an operator can resume it.
  package private(set) var undoesTakeover: Bool = false
  private var changes: [StoredChange] = []
  private var marks: [StoredChange] = []
  private let status: SourceStatus

  /// Works out the changes, and writes nothing.
  ///
  /// - Parameter clone: the user's, to resolve names and to compile values that a restore has lost.
  /// - Throws: `OperationError`, or the store's error.
  package init(
    for request: RollbackRequest, of source: StoredSource,
    clone: GitRepository? = nil, reading read: @escaping Reader
  ) async throws {
    status = source.status
    try source.checkIsCaughtUp()
    let named: Int64? = try await source.revision(namedBy: request, in: clone)
    let reader: TimelineReader = source.timeline()
    if named == nil, try await isRepeated(in: reader) { return }
    if !request.isRestore, try await planTakeover(at: named, of: source, in: reader, reading: read)
    {
      return
    }
    let target = try await RollbackTarget(
      of: request, at: named, in: reader, only: status.scope.only)
    let commit: String? = Self.commit(namedBy: request, in: clone)
    let lost: LostState? = try await LostState.find(
      for: target, of: request, named: commit, in: clone, of: source)
    let later: [SourceTimeline.State] = reader.timeline.states(
      after: lost.map { $0.catchUp.revision - 1 } ?? target.restored.revision)
    if target.undone == nil, let named {
      if let commit, lost == nil { try await source.checkIsLast(commit, in: named) }
      preview.note(rotated: try await source.rotatedKeys(after: named))
      if later.isEmpty, preview.manualStep != nil { return }
    }
    let files: FileHistory? = clone.map(fileHistory)
    let part: RevisionPart? = try await RevisionPart(
      commit, undoing: lost == nil ? target : nil, in: source, files: files, preview: &preview)
    let planned: EmergencyHold = try makeHold(
      for: target, of: request, part: part?.commit, later: later, lost: lost)
    let history: StoredHistory = history(of: later + [target.restored], lost: lost, reading: read)
    let undone: [SourceTimeline.State] = target.undone == nil ? later : later.suffix(1)
    let kept: [SourceTimeline.State] = later.dropLast(undone.count)
    (changes, marks) = try await history.changes(undoing: undone, keeping: kept)
    if let part { (changes, marks) = try part.limiting(changes, marks: marks) }
    if request.keepsSecrets {
      try await KeptSecrets(of: source, since: target.restored, result: planned.files, in: files)
        .keep(in: &changes, marks: &marks, preview: &preview)
    }
    if target.undone == nil {
      try await noteReach(
        ofRestoring: target.restored.revision, undoing: undone, in: history, of: source)
    } else {
      try await check(keeping: kept, in: history, isForced: request.isForced)
    }
    try await noteSecrets(since: target.restored.revision, of: source, for: request)
    preview.note(outside: history, in: undone)
    if changes.isEmpty, marks.isEmpty, status.mode != .overridden {
      // Values that were restored manually still need the hold, or the reconciler would correct them.
      guard planned.undoes != status.emergency?.undoes,
        try await history.hasManualWrites(over: later, undoing: planned)
      else { return }
    }
    hold = planned
    describe(secrets: try await source.records.lineage(of: [], andHeadsOf: [status.name]))
    if target.undone?.isRollback ?? reader.timeline.isUndone(target.restored) {
      preview.warnings.append(RollbackPreview.returningValues)
    }
  }

  /// Writes the changes, and ends the canaries' trial.
  ///
  /// - Parameter time: the current time, in the format of RFC 3339.
  /// - Returns: nil if there is nothing to write.
  /// - Throws: `OperationError` if the source has changed since the rollback was planned.
  package func deliver(
    to store: some ConfigTarget, by user: String, reason: String, at time: String
  ) async throws -> Outcome? {
    guard let hold else { return nil }
    let base: StoreTransaction = try transaction(holding: hold, by: user, reason: reason, at: time)
    // The rollout may have started or advanced while the user was reading the preview.
    let stored: StoredItem? = try await store.item(
      Array(ReservedKeys.rollout(of: status.name).utf8))
    let rollout: RolloutRecord? = stored.flatMap { try? ReservedKeys.decode(from: $0.value) }
    let followed: [String] = rollout?.phase == .failed ? [] : rollout?.prefixes.map(\.prefix) ?? []
    let affected: [String] = followed.filter { prefix in
      changes.contains { ($0.key + "/".utf8).starts(with: prefix.utf8) }
    }
    var releasing: StoreTransaction = base
    releasing.deletes += affected.map(CandidateKeys.selection)
    var isReleased: Bool = true
    let outcome: CommitOutcome
    do {
      outcome = try await store.commit(releasing)
    } catch let failure as StoreFailure
      where failure.cause == .permissionDenied && !affected.isEmpty
    {
      isReleased = false
      outcome = try await store.commit(base)
    }
    guard case .applied(let revision) = outcome else {
      throw OperationError(
        .refused, "the source changed concurrently; check 'configsync log', and retry")
    }
    return Outcome(revision: revision, hasReleasedCanaries: isReleased)
  }

  /// Returns true if the latest change is an emergency rollback that is still in force.
  private func isRepeated(in reader: TimelineReader) async throws -> Bool {
    try await reader.first { $0.changesKeys(matching: status.scope.only) }?.origin == .emergency
      && status.mode != .overridden
  }

  private func fileHistory(of clone: GitRepository) -> FileHistory {
    FileHistory(
      of: GitConfigSource(clone), cache: CompileCache().publishing(only: status.scope.only))
  }

  /// Plans to undo a source's only change, if it has replaced existing keys, as in a handover.
  private mutating func planTakeover(
    at revision: Int64?, of source: StoredSource, in reader: TimelineReader,
    reading read: @escaping Reader
  ) async throws -> Bool {
    guard let first: SourceTimeline.State = try await reader.first(where: \.changesKeys),
      first.revision == revision ?? first.revision,
      try await reader.state(at: first.revision - 1) == nil, let head = status.head,
      status.headRecord != nil, first.keys.listed.contains(where: { $0.kind != .added })
    else { return false }
    (changes, marks) = try await history(of: [], reading: read).changes(
      undoing: [first], keeping: [])
    guard !changes.isEmpty else {
      throw OperationError(
        .refused,
        "the only revision of source \(status.name) took over its keys with the values that they had. "
          + "To undo an earlier change, run 'configsync rollback COMMIT --source \(status.name)' in a clone"
      )
    }
    hold = EmergencyHold(
      commit: head.commit, revision: first.revision - 1, headRevision: head.revision,
      release: .afterResume)
    hold?.undoes = [first.revision]
    undoesTakeover = true
    describe(
      secrets: try await source.records.lineage(of: [], andHeadsOf: source.records.sources()))
    return true
  }

  private mutating func check(
    keeping kept: [SourceTimeline.State], in history: StoredHistory, isForced: Bool
  ) async throws {
    guard !changes.isEmpty, kept.contains(where: \.changesKeys) else { return }
    let copies: [String] =
      isForced ? [] : try await history.checkIndependence(of: changes, from: kept)
    preview.warnings.append(
      "later revisions stay live. Without Git, this combination is not validated, and their references to these values change only when a reconciler corrects drift"
        + (copies.isEmpty ? "" : ". That may affect \(shortList(of: copies)); if so, use --to"))
  }

  private func history(
    of states: [SourceTimeline.State], lost: LostState? = nil, reading read: @escaping Reader
  ) -> StoredHistory {
    StoredHistory(
      prefixes: Set(states.compactMap(\.prefix) + [status.headRecord?.path].compactMap(\.self)),
      delegated: status.headRecord?.delegated ?? DelegatedPrefixes(), only: status.scope.only,
      read: read, lost: lost)
  }

  private static func commit(namedBy request: RollbackRequest, in clone: GitRepository?) -> String?
  {
    switch request.point {
    case .commit(let prefix): prefix
    case .name(let name): try? clone?.resolve(name).text
    case .revision(let number) where String(number).count >= HistoryPoint.shortestCommitID:
      try? clone?.resolve(String(number)).text
    default: nil
    }
  }

  private mutating func noteSecrets(
    since revision: Int64, of source: StoredSource, for request: RollbackRequest
  ) async throws {
    let secrets: [StoredChange] = changes.filter {
      $0.new.isSecret && !(request.keepsSecrets && $0.old.isSecret)
    }
    let commits: [ConfigPath: CommitID] = try await source.firstChanges(
      of: secrets.map { ConfigPath(key: $0.name) }, after: revision)
    try preview.note(
      returning: secrets.map {
        ReturningSecret(
          key: $0.name, commit: commits[ConfigPath(key: $0.name)], isReplaced: $0.old.isSecret)
      },
      for: request)
  }

  /// Names the manual writes that a restore leaves, and the commits that it undoes.
  private mutating func noteReach(
    ofRestoring revision: Int64, undoing undone: [SourceTimeline.State], in history: StoredHistory,
    of source: StoredSource
  ) async throws {
    let written = Set(changes.map(\.key))
    let manual: [StoredChange] = try await history.manualWrites(since: revision, of: source)
    preview.note(drifted: manual.filter { !written.contains($0.key) }.map(\.name))
    preview.warnings += try await source.warnings(aboutUndoing: undone, besides: [])
  }

  private func makeHold(
    for target: RollbackTarget, of request: RollbackRequest, part: CommitID?,
    later: [SourceTimeline.State], lost: LostState?
  ) throws -> EmergencyHold {
    guard let first: SourceTimeline.State = later.last, let head = status.head,
      let live: LiveFiles = status.liveFiles
    else {
      throw OperationError(
        .refused, "the source has applied no commit after revision \(target.restored.revision)")
    }
    let isAhead: Bool = first.revision > status.baseRevision
    guard !isAhead || first.origin == .commit else {
      throw OperationError(
        .refused,
        "revision \(first.revision) is an emergency rollback. To override it, run 'configsync resume --force --reason TEXT'"
      )
    }
    guard target.undone?.changesKeys != false || lost != nil else {
      throw OperationError(
        .refused,
        "revision \(first.revision) changed no keys; 'configsync log' shows those that did")
    }
    let keepsLater: Bool = target.undone != nil && later.dropLast().contains(where: \.changesKeys)
    var hold = EmergencyHold(
      commit: keepsLater ? head.commit : lost?.commit ?? target.restored.commit,
      revision: first.revision - 1,
      headRevision: head.revision,
      release: status.mode == .suspended || status.restore != nil ? .afterResume : .onAgreement)
    let start: LiveFiles = target.undone == nil && !isAhead ? LiveFiles(head.commit) : live
    var rollback = LiveFiles.Rollback(
      emergencyFrom: target.undone?.files ?? start,
      to: lost.map { LiveFiles($0.commit) } ?? target.restored.files, part: part)
    rollback.keepsSecrets = request.keepsSecrets ? true : nil
    hold.files = start.adding(rollback)
    hold.lostCommit = lost?.commit
    let undone: [Int64] =
      target.undone == nil
      ? later.filter {
        $0.changesKeys && $0.origin == .commit && (isAhead || $0.revision <= status.baseRevision)
      }.map(\.revision)
      : [first.revision] + (status.emergency.map { $0.undoes ?? [$0.headRevision] } ?? [])
    hold.undoes = Set(undone).sorted(by: >)
    guard hold.files?.rollbackCount ?? 0 <= LiveFiles.rollbackLimit else {
      throw OperationError(
        .refused,
        "the source has reached the limit of \(LiveFiles.rollbackLimit) rollbacks ahead of its branch; use --to"
      )
    }
    return hold
  }

  private mutating func describe(secrets lineage: SourceLineage) {
    let encrypted = Set(changes.filter(\.old.isSecret).map(\.key))
    let values: [[VisibleValue?]] = Redactor { lineage.hasSecret(at: $0) || encrypted.contains($0) }
      .redact(
        changes.map { ($0.key, [$0.old, $0.new].map { $0.map { .init(stored: $0.value) } }) })
    preview.changes = zip(changes, values).map {
      RollbackPreview.Change(key: $0.name, old: $1[0], new: $1[1])
    }
    let changed = Set(changes.map(\.key))
    preview.notes += marks.map { Array($0.key.dropFirst(TypeMark.prefix.utf8.count)) }.filter {
      !changed.contains($0)
    }
    .map { "restores the type of " + String(decoding: $0, as: UTF8.self) }
  }

  private func transaction(
    holding hold: EmergencyHold, by user: String, reason: String, at time: String
  ) throws -> StoreTransaction {
    let keys = ChangedKeys(
      changes.map { .init($0.key, $0.new == nil ? .removed : $0.old == nil ? .added : .changed) })
    var record = CorrectionRecord(commit: hold.commit, time: time, keys: [])
    record.emergency = EmergencyRecord(
      by: user, reason: reason, revision: hold.revision, keys: keys.encoded)
    record.emergency?.undoes = hold.undoes
    record.emergency?.lostCommit = hold.lostCommit
    record.files = hold.files
    var suspension: SuspensionRecord = status.carryingRestore(
      into: SuspensionRecord(isSuspended: true, by: user, reason: reason, time: time))
    suspension.emergency = undoesTakeover ? nil : hold
    suspension.rollback = EmergencySummary(revision: hold.revision, keys: changes.map(\.name))
    suspension.needsForce = undoesTakeover ? true : nil
    let name: String =
      ReservedKeys.corrections(of: status.name)
      + "\(time)-\(max(hold.headRevision, status.suspensionRevision))-emergency"
    let suspensionKey = Array(ReservedKeys.suspension(of: status.name).utf8)
    var transaction = StoreTransaction(
      fences: [
        .init(ReservedKeys.head(of: status.name), at: hold.headRevision),
        .init(key: suspensionKey, modRevision: status.suspensionRevision),
      ],
      puts: [
        (Array(name.utf8), try ReservedKeys.encode(record)),
        (suspensionKey, try ReservedKeys.encode(suspension)),
      ], deletes: [])
    for change in changes + marks {
      if case .encrypted(let secret)? = change.new?.secrecy {
        transaction.secrets.append((change.key, secret))
      } else if let item: StoredItem = change.new {
        transaction.puts.append((change.key, item.value))
      } else {
        transaction.deletes.append(change.key)
      }
    }
    return transaction
  }
}
