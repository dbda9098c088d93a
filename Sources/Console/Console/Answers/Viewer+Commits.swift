import Daemon
import RecordModel
import Records
import StoreModel

extension Viewer {
  struct CommitPage: Encodable {
    var commit: CommitRow
    var older: CommitRow?
    var newer: CommitRow?
  }

  /// The size of the findings of a commit in a list.
  private static let listedFindingBytes = 2_000

  /// Returns a cursor over the entries that the user may see.
  ///
  /// - Parameter source: nil for all sources.
  func cursor(
    _ direction: AuditCursor.Direction, than revision: Int64, of source: String? = nil,
    pageSize: Int
  ) -> AuditCursor {
    let names: [String] = sources.map(\.name).filter { $0 == source ?? $0 }
    let isAll: Bool = source == nil && readable.covers(Ledger.span)
    return records.entries(direction, than: revision, of: isAll ? nil : names, pageSize: pageSize)
  }

  /// Returns the nearest entries before or after a revision that the user may see.
  func entries(
    _ direction: AuditCursor.Direction, than revision: Int64, count: Int
  ) async throws -> [AuditEntry] {
    var cursor: AuditCursor = cursor(direction, than: revision, pageSize: count)
    return try await cursor.take(count).filter { $0.revision <= now }
  }

  /// Returns the entry of a revision, whether or not the user may see it; nil if it has none.
  func entry(at revision: Int64) async throws -> AuditEntry? {
    let current: [AuditEntry] = ledger.sources.flatMap { [$0.head, $0.refused].compactMap(\.self) }
    if let entry = current.first(where: { $0.revision == revision }) { return entry }
    return try await records.entries(at: [revision])[revision]
  }

  /// The commits that reconcilers have seen, and have neither applied nor refused; latest first within each source.
  var waitingCommits: [CommitRow] {
    sources.flatMap { source in
      source.status.waitingCommits.reversed().map { CommitRow(waiting: $0.facts, in: source.name) }
    }
  }

  /// Returns the row of a revision with its counts and findings; nil if the user sees nothing of it.
  func row(at revision: Int64) async throws -> CommitRow? {
    try await row(at: revision, entry: entry(at: revision))
  }

  /// Returns the row of a revision whose entry is already known.
  func row(
    at revision: Int64, entry: AuditEntry?, findingBytes: Int = listedFindingBytes
  ) async throws -> CommitRow? {
    guard let entry, knows(entry.source) else {
      guard let changes = try await changes(at: revision), let first = changes.first else {
        return nil
      }
      var row = try await cause(of: first.key, at: revision, entry: entry)
      row.count(changes)
      return row
    }
    var row = CommitRow(entry)
    row.link(to: repositories[entry.source]?.pages)
    if var refusal = entry.refusal {
      guard readsAll(of: entry.source) else { return row }
      // Until its first commit, only the reconciler's settings say that a source has a filter.
      if let repository = repositories[entry.source], repository.source.scope.only.isAll,
        filter(of: entry.source).isAll
      {
        refusal = await repository.quote(refusal)
      }
      refusal =
        ledger.source(named: entry.source)?.status.redacting(refusal, at: revision) ?? refusal
      (row.findings, row.findingCount) = (
        try refusal.shown(bytes: findingBytes), refusal.findingCount
      )
    } else if let record = entry.applied, !entry.isReapplied, let changes = record.changes,
      readable.covers(KeySpan(prefix: changes.folder.utf8))
    {
      row.counts = ChangeCounts(
        added: changes.added, changed: record.counts.puts - changes.added,
        removed: record.counts.deletes)
      row.folder = changes.folder
    } else if case (let changes, true) = try await knownChanges(at: revision, entry: entry) {
      row.count(changes)
    }
    return row
  }

  /// Returns the commit or the user behind each version of a readable key.
  func causes(of versions: [KeyVersion], among entries: [Int64: AuditEntry]) async throws
    -> [CommitRow]
  {
    let origins: [ChangeOrigin] = try await records.origins(
      of: versions, among: entries.filter { knows($0.value.source) },
      scanLimit: ConsoleLimits.scannedEntries)
    var rows: [CommitRow] = []
    for (version, origin) in zip(versions, origins) {
      var row: CommitRow = try await cause(
        of: version.key, at: version.revision, entry: entries[version.revision])
      if origin.entry != nil { row.narrow(to: origin) }
      rows.append(row)
    }
    return rows
  }

  private func cause(of key: KeyBytes, at revision: Int64, entry: AuditEntry?) async throws
    -> CommitRow
  {
    guard let entry else {
      let source = ledger.source(of: key).flatMap { knows($0.name) ? $0.name : nil }
      var row = CommitRow(
        result: .hand, subject: "Manual change at revision \(revision)", revision: revision,
        source: source,
        author: try await reader.author(of: key, at: revision))
      if let source { row.note = try await records.times(around: revision, of: [source]).text }
      return row
    }
    guard knows(entry.source) else {
      return CommitRow(result: .unknown, subject: "Revision \(revision)", revision: revision)
    }
    return CommitRow(entry)
  }

  /// Answers `commits/ID`. A number is a revision if there is one; else an id has seven digits or more.
  func commit(_ id: String) async throws -> CommitPage {
    var named: Int64? = try? revision(id)
    if named == nil { named = try await revision(ofCommit: id) }
    if let named, let page = try await page(at: named) { return page }
    if id.count >= 7,
      var row = waitingCommits.first(where: { $0.commit?.text.hasPrefix(id.lowercased()) == true })
    {
      row.link(to: row.source.flatMap { repositories[$0]?.pages })
      return CommitPage(commit: row)
    }
    throw ConsoleError(
      .missing,
      "Commit \(oneLine(id, bytes: 50)) was not found, or you don't have permission to view it.")
  }

  /// Returns the revision at which a commit was last applied or refused; nil if the user sees none.
  func revision(ofCommit id: String) async throws -> Int64? {
    guard id.count >= 7, id.allSatisfy(\.isHexDigit) else { return nil }
    var found = try await records.latestRevision(ofCommit: id.lowercased(), in: sources.map(\.name))
    if let latest = found, let entry = try await entry(at: latest), entry.files?.isAhead == true {
      found = try await HistoryResolver(records: records, source: entry.source, meaning: .state)
        .ownRevision(ofCommit: id.lowercased())
    }
    return found.flatMap { $0 <= now ? $0 : nil }
  }

  private func page(at revision: Int64) async throws -> CommitPage? {
    let entry: AuditEntry? = try await entry(at: revision)
    guard var row = try await row(at: revision, entry: entry, findingBytes: ConsoleLimits.pageBytes)
    else { return nil }
    let later: [AuditEntry] = try await entries(
      .newer, than: revision, count: ConsoleLimits.nearbyEntries)
    if let entry, knows(entry.source) {
      try row.addDetails(of: entry)
      row.decisions = try await records.rolloutEvents(of: entry).map { event in
        var event: RolloutEvent = event
        // A canary's reason may quote keys.
        if event.kind == .failed, !readsAll(of: entry.source) { event.reason = nil }
        return event
      }.fitting()
      row.revertedBy = Reversals(later).revert(of: entry)
    }
    return CommitPage(
      commit: row,
      older: try await entries(.older, than: revision, count: 1).first.map(CommitRow.init),
      newer: later.first.map(CommitRow.init))
  }
}
