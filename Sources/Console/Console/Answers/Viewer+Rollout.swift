import RecordModel
import Records
import StoreModel

extension Viewer {
  /// A source's rollout in a list.
  struct RolloutRow: Encodable {
    var phase: RolloutRecord.Phase
    var headline: String
    /// The commit that failed or needs approval, or else the first of the batch.
    var commit: RolloutRecord.Commit?
    /// The cause of a stall or a failure; nil if the user may not read the whole source.
    var reason: String?
  }

  struct CanaryRow: Encodable {
    /// The states, in the order of the list.
    enum State: String, CaseIterable, Encodable { case rejected, lost, silent, pending, accepted }

    var instance: String
    var prefix: String
    var state: State
    var reason: String?
  }

  struct RolloutPage: Encodable {
    var summary: RolloutRow?
    /// The record without the parts that the user may not read; nil if the source has no rollout.
    var rollout: RolloutRecord?
    /// The first canaries. For a failed rollout, they are those of the moment before the failure.
    var canaries: [CanaryRow] = []
    var canaryCount: Int = 0
    /// True if prefixes, checks or commits are left out, for lack of permission or of room.
    var isPartial: Bool = false
    /// The commits that wait for an approval of the current step.
    var unapproved: [CommitID] = []
    /// The gaps in the evidence so far, for the folders that the user may read.
    var untested: [String] = []
    /// The time after which a stalled rollout fails; nil in other phases, and without a reconciler.
    var secondsUntilTimeout: Int?
    /// The live commit.
    var head: CommitRow?
    /// After a failure: the revision that records it in this source.
    var refusal: Int64?
  }

  private static let corruptRollout: ConsoleError = ConsoleError(
    .impossible, "The rollout record can't be decoded. Use the same version as the reconciler.")

  /// Answers `rollout?source`.
  func rollout(_ query: Query) async throws -> RolloutPage {
    let source: Ledger.Source = try source(named: query.required("source"))
    var page: RolloutPage = RolloutPage(head: source.head.map(CommitRow.init))
    guard !source.status.isRolloutUnreadable else { throw Viewer.corruptRollout }
    guard let status = source.status.rollout else { return page }
    let record: RolloutRecord = status.record
    let shown: RolloutRecord = try readablePart(of: status)
    page.rollout = shown
    page.summary = row(of: status)
    if let failed: CommitID = record.failure?.commit {
      page.refusal = try await records.latestRevision(ofCommit: failed.text, in: [source.name])
    }
    page.unapproved = status.unapproved.prefix(ConsoleLimits.folders).map(\.commit)
    if record.phase != .failed {
      page.untested = try UntestedParts(of: record) {
        readsFolder($0) && readsFolder(ReservedKeys.consumers(of: $0))
      }.linesSoFar.map { oneLine($0) }.fitting()
    }
    if record.phase == .stalled, !source.status.hasLostReconciler {
      page.secondsUntilTimeout = max(0, record.settings.timeoutSeconds - record.stalledSeconds)
    }
    page.isPartial =
      shown.prefixes.count < record.prefixes.count || shown.checks.count < record.checks.count
      || shown.commits.count < record.commits.count
    let canaries: [CanaryRow]? = try await unlessCompacted {
      guard let staged = try await stagedRollout(record, of: source.name) else { return [] }
      return try await self.canaries(of: staged)
    }
    page.canaryCount = canaries?.count ?? 0
    page.canaries = try (canaries ?? []).prefix(ConsoleLimits.folders).fitting()
    return page
  }

  func row(of status: RolloutStatus) -> RolloutRow {
    let record: RolloutRecord = status.record
    let commit: RolloutRecord.Commit? =
      record.commits.first { $0.commit == record.failure?.commit } ?? status.unapproved.first
      ?? record.commits.first
    var shown: RolloutRecord.Commit? = commit.map(Viewer.brief)
    shown?.folders = Array(
      (commit?.folders ?? []).filter(readsFolder).prefix(ConsoleLimits.listedValues + 1))
    return RolloutRow(
      phase: status.phase, headline: Viewer.headline(of: status), commit: shown,
      reason: readsAll(of: status.source) ? status.reason.map { oneLine($0) } : nil)
  }

  /// Returns a source's record as of a revision; nil if it has none.
  ///
  /// - Precondition: the user may read the source's records.
  func rolloutRecord(of source: String, at revision: Int64) async throws -> RolloutRecord? {
    guard let item = try await storedItem(ReservedKeys.rollout(of: source), at: revision) else {
      return nil
    }
    do { return try ReservedKeys.decode(from: item.content.bytes) } catch {
      throw Viewer.corruptRollout
    }
  }

  /// Returns a key that is not configuration; nil if it is missing or the user may not read it.
  func storedItem(_ key: String, at revision: Int64) async throws -> StoredItem? {
    guard readable.contains(Array(key.utf8)) else { return nil }
    return try await reader.items(in: KeySpan(key: Array(key.utf8)), at: revision, limit: 1).first
  }

  /// Returns the instances that run a candidate with a change to a key; nil if there is no such change.
  func canaries(changing key: KeyBytes) async throws -> [String]? {
    guard let source: Ledger.Source = ledger.source(of: key), knows(source.name),
      let rollout = source.status.rollout,
      try await storedItem(CandidateKeys.change(ofKey: key).text, at: now) != nil
    else { return nil }
    return try consumerRecords(in: await consumerItems(at: now)).filter {
      $0.follows(key: key) && $0.candidate?.attempt == rollout.record.attempt
        && $0.candidate?.verdict == .accepted
    }.map { oneLine($0.instance, bytes: 200) }.fitting()
  }

  private static func headline(of status: RolloutStatus) -> String {
    let record: RolloutRecord = status.record
    let step: String = "\(record.step) of \(record.settings.steps.count)"
    switch status.phase {
    case .baking: return "Step \(step) is baking"
    case .stalled: return "Step \(step) is stalled"
    case .approval: return "Step \(step) needs approval"
    case .passed: return record.skip == nil ? "The rollout passed" : "The rollout was skipped"
    case .failed:
      return "Rollout failed at step \(step)" + (record.failure.map { ": \($0.label)" } ?? "")
    }
  }

  private func readsFolder(_ folder: String) -> Bool {
    readable.covers(KeySpan(prefix: folder.utf8))
  }

  static func brief(_ commit: RolloutRecord.Commit) -> RolloutRecord.Commit {
    RolloutRecord.Commit(
      commit: commit.commit, subject: oneLine(commit.subject, bytes: CommitRow.subjectBytes),
      author: oneLine(commit.author, bytes: CommitRow.subjectBytes), folders: [])
  }

  private func readablePart(of status: RolloutStatus) throws -> RolloutRecord {
    let record: RolloutRecord = status.record
    // Only the fields that the page needs are copied, since others name keys or quote values.
    var shown: RolloutRecord = RolloutRecord(
      attempt: record.attempt, base: record.base, prefix: record.prefix,
      commits: try record.commits.map(Viewer.brief).fitting(),
      settings: RolloutSettings(folders: [], steps: record.settings.steps),
      startedAt: record.startedAt)
    shown.phase = status.phase
    shown.step = record.step
    shown.healthySeconds = record.healthySeconds
    shown.bakeSeconds = record.bakeSeconds
    shown.skip = record.skip
    shown.queueLength = record.queueLength
    shown.queue = try record.queue.map(Viewer.brief).fitting()
    shown.elapsedSeconds = record.elapsedSeconds
    shown.prefixes = try record.prefixes.filter { readsFolder($0.prefix) }.map { counts in
      var counts: RolloutRecord.Prefix = counts
      var faults = FaultRecord()
      faults.setbacks = counts.faults?.setbacks ?? 0
      counts.faults = faults
      if !readsFolder(ReservedKeys.consumers(of: counts.prefix)) {
        counts.canaries = nil
        counts.provenBy = nil
      }
      return counts
    }.fitting()
    // Failing checks come first, so that a full page never leaves them out.
    let order: [CheckReading.Result] = [.exceeded, .unknown, .waiting, .ok, .skipped]
    let checks: [CheckReading] = order.flatMap { result in
      record.checks.filter { $0.result == result && readsFolder($0.folder) }
    }
    shown.checks = try checks.map { check in
      var check: CheckReading = check
      // A query names instances, and an error may quote the query.
      if !readsFolder(ReservedKeys.consumers(of: check.folder)) {
        check.query = nil
        check.reason = nil
      }
      return check
    }.fitting()
    return shown
  }

  /// Returns the canaries that the user may see, in the order of their states.
  private func canaries(of staged: StagedRollout) async throws -> [CanaryRow] {
    let items: [StoredItem] = try await consumerItems(at: staged.revision)
    var selections: [String: Selection] = [:]
    for prefix in staged.record.prefixes.prefix(ConsoleLimits.rows).map(\.prefix) {
      let item: StoredItem? = try await storedItem(
        CandidateKeys.selection(for: prefix).text, at: staged.revision)
      // Without a selection, only the instances that have reported are listed.
      selections[prefix] = item.flatMap { try? ReservedKeys.decode(from: $0.content.bytes) }
    }
    let running: [CanaryRow] = consumerRecords(in: items).compactMap { record in
      CanaryRow(record, in: staged, selection: selections[record.prefix])
    }
    let rows: [CanaryRow] = running + lostCanaries(of: staged, in: items)
    return CanaryRow.State.allCases.flatMap { state in rows.filter { $0.state == state } }
  }

  /// Returns the instances whose trial marker has outlived their record.
  private func lostCanaries(of staged: StagedRollout, in items: [StoredItem]) -> [CanaryRow] {
    let keys: Set<KeyBytes> = Set(items.map(\.key))
    let suffix: KeyBytes = Array(TrialMarker.suffix.utf8)
    let running: [String: [(id: Int64, record: ConsumerRecord)]] = Dictionary(
      grouping: items.flatMap {
        ConsumerRecord.identified(key: $0.key, value: $0.content.bytes, lease: $0.lease)
      },
      by: \.record.prefix)
    return items.flatMap { item -> [CanaryRow] in
      // A service may write anything into its own folder, so other values are skipped.
      guard item.key.suffix(suffix.count).elementsEqual(suffix),
        let marker: TrialMarker = try? ReservedKeys.decode(from: item.content.bytes),
        marker.source == staged.source, marker.attempt == staged.record.attempt,
        item.key.starts(with: (ReservedKeys.consumers(of: marker.prefix) + "@").utf8),
        readsFolder(marker.prefix)
      else { return [] }
      return marker.lostCanaries(
        hasRecord: keys.contains(item.key.dropLast(suffix.count)),
        running: running[marker.prefix, default: []].ids
      ).map { CanaryRow(instance: oneLine($0, bytes: 200), prefix: marker.prefix, state: .lost) }
    }
  }
}

extension Viewer.CanaryRow {
  /// Creates the row of a consumer; nil if it is not a canary of this rollout.
  fileprivate init?(
    _ record: ConsumerRecord, in staged: Viewer.StagedRollout, selection: Selection?
  ) {
    self.init(
      instance: oneLine(record.instance, bytes: 200), prefix: record.prefix, state: .silent)
    guard let report = record.candidate, report.source == staged.source,
      report.attempt == staged.record.attempt
    else {
      // The unnamed rest of a relay's group has no draw of its own.
      guard record.instances == nil, let profile = record.canary,
        selection?.selects(profile) == true
      else { return nil }
      return
    }
    reason = report.reason.map { oneLine($0) }
    state =
      switch report.verdict {
      case .pending: .pending
      case .accepted: .accepted
      case .rejected: .rejected
      }
  }
}
