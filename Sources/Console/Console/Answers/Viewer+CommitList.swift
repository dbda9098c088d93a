import BinaryCoding
import RecordModel
import Records
import StoreModel

extension Viewer {
  struct CommitList: Encodable {
    var commits: [CommitRow] = []
    /// The value of `after` for the next page; nil on the last one.
    var next: Int64?
    /// The number of commits by result. With a filter by author, it is only known for a short history.
    var totals: [String: Int]
    var sources: [String]
    /// The authors of the latest commits.
    var authors: [String]
    /// True if a source has a filter, and so records commits that don't concern it; otherwise nil.
    var hasUnrelated: Bool?
    /// A warning that the filter may have missed commits; nil if it has not.
    var note: String?
  }

  /// The conditions of a list of commits, and the page that is being filled.
  private struct CommitSearch {
    let query: Query
    let limit: Int
    var path: WordSearch
    /// The oldest revision to list.
    let first: Int64
    /// The ends of the period in seconds since 1970; nil if there is none.
    let since: Int64?
    let until: Int64?
    var rows: [CommitRow] = []
    var next: Int64?
    /// The number of revisions whose keys were read from the store's history.
    var lookups: Int = 0
    /// The number of commits whose keys are not all known, and whose known keys don't match.
    var undecided: Int = 0

    var isFull: Bool { rows.count >= limit || lookups >= ConsoleLimits.scannedRevisions }

    /// Also checks the time, and accepts the mergers and further authors of a revision.
    func wants(_ row: CommitRow, of entry: AuditEntry?) -> Bool {
      if let seconds: Int64 = entry?.seconds, seconds < since ?? .min || seconds > until ?? .max {
        return false
      }
      if entry?.isUnrelated == true, query["unrelated"] == "hidden" { return false }
      var row: CommitRow = row
      if let author = query["author"], entry?.involves(author) == true { row.author = author }
      return wants(row)
    }

    func wants(_ row: CommitRow) -> Bool {
      [("source", row.source), ("author", row.author), ("result", row.result.rawValue)]
        .allSatisfy { query[$0] == nil || query[$0] == $1 }
    }
  }

  /// Answers `commits?source&author&path&result&since&until&after&limit&values&unrelated`.
  func commits(_ query: Query) async throws -> CommitList {
    let since: Int64? = try query.time("since")?.lowerBound
    let until: Int64? = try query.time("until")?.upperBound
    var first: Int64 = 2
    var end: Int64 = try query.number("after").map { min(Int64($0), now + 1) } ?? now + 1
    let names: [String] = sources.map(\.name)
    if let since, let last = try await records.moment(at: since - 1, of: names).last {
      first = last + 1
    }
    if let until, let next = try await records.moment(at: until, of: names).next {
      end = min(end, next)
    }
    var search: CommitSearch = CommitSearch(
      query: query,
      limit: min(max(1, try query.number("limit") ?? ConsoleLimits.commits), ConsoleLimits.rows),
      path: WordSearch(query["path"] ?? ""), first: first, since: since, until: until)
    if query["result"] == "hand" || ledger.sources.isEmpty && query["result"] == nil {
      try await scanRevisions(before: end, &search)
    } else if query["result"] != "waiting" {
      try await scanEntries(before: end, &search)
    }
    let waiting: [CommitRow] = waitingCommits.filter(search.wants)
    let latest: [CommitRow] = try await entries(
      .older, than: now + 1, count: ConsoleLimits.nearbyEntries
    ).map(CommitRow.init)
    var list: CommitList = CommitList(
      totals: try await totals(of: search, waiting: waiting, latest: latest),
      sources: try sources.map(\.name).fitting(10_000),
      authors: try Set(
        (latest.flatMap { [$0.author, $0.mergedBy] } + [query["author"]]).compactMap(\.self)
      ).sorted()
        .fitting(10_000))
    list.hasUnrelated = sources.contains { !$0.status.scope.only.isAll } ? true : nil
    if query["values"] != nil { try await addValues(to: &search) }
    let fitting: [CommitRow] = try search.rows.fitting()
    list.next = fitting.count < search.rows.count ? fitting.last?.revision : search.next
    list.commits = try (end > now && search.path.isEmpty ? waiting.fitting(10_000) : []) + fitting
    if search.undecided > 0 {
      list.note =
        "More commits may match: \(search.undecided) were compacted, and not all of their keys were recorded."
    }
    return list
  }

  /// Adds the values of the first keys that match the path, unless the store has compacted them.
  private func addValues(to search: inout CommitSearch) async throws {
    let entries: [Int64: AuditEntry] = try await records.entries(
      at: Set(search.rows.compactMap(\.revision)))
    for index in search.rows.indices where search.rows[index].result != .refused {
      guard let revision: Int64 = search.rows[index].revision else { continue }
      let entry: AuditEntry? = entries[revision].flatMap { knows($0.source) ? $0 : nil }
      // The record of a large commit lists its first keys, so the store needn't be searched for all.
      let listed: [KeyChange] = (entry?.changedKeys.listed ?? []).filter {
        visible.contains($0.key) && search.path.matches($0.key)
      }.map { KeyChange($0.key, existed: $0.kind != .added, exists: $0.kind != .removed) }
      let stored: [KeyChange]? = entry == nil ? try await self.changes(at: revision) : nil
      let changes: [KeyChange] = stored?.filter { search.path.matches($0.key) } ?? listed
      let first: [KeyChange] = Array(changes.prefix(ConsoleLimits.listedValues))
      let difference = Difference(
        changes: first, from: revision - 1, to: .revision(revision), entry: entry)
      search.rows[index].values = try await unlessCompacted {
        try await rows(first, of: difference, .brief)
      }
      guard entry?.changedKeys.isComplete != false else { continue }
      search.rows[index].moreKeys = changes.count - (search.rows[index].values?.count ?? 0)
    }
  }

  /// Searches the audit trail, and the manual changes that a reconciler has noticed.
  private func scanEntries(before end: Int64, _ search: inout CommitSearch) async throws {
    let later: [AuditEntry] =
      end > now ? [] : try await entries(.newer, than: end - 1, count: ConsoleLimits.nearbyEntries)
    var reversals = Reversals(later)
    let drifted: [CorrectionRecord.Key] =
      later.flatMap { $0.correction?.keys ?? [] } + sources.flatMap { $0.state?.keys ?? [] }
    var manual: Set<Int64> = Set(drifted.compactMap(\.revision).filter { $0 < end })
    var cursor: AuditCursor = cursor(
      .older, than: end, of: search.query["source"], pageSize: search.limit + 1)
    var upcoming: AuditEntry? = try await cursor.next()
    var scanned: Int = 0
    while let revision = [upcoming?.revision, manual.max()].compactMap(\.self).max(),
      revision >= search.first
    {
      guard !search.isFull, scanned < ConsoleLimits.scannedEntries else {
        search.next = revision + 1
        return
      }
      scanned += 1
      manual.remove(revision)
      guard let entry = upcoming, entry.revision == revision else {
        if search.query["result"] == nil { try await consider(revision, entry: nil, &search) }
        continue
      }
      upcoming = try await cursor.next()
      reversals.add(entry)
      manual.formUnion(
        (entry.correction?.keys ?? []).compactMap(\.revision).filter { $0 < revision })
      guard search.wants(CommitRow(entry), of: entry) else { continue }
      try await consider(revision, entry: entry, revertedBy: reversals.revert(of: entry), &search)
    }
  }

  /// Searches all revisions, also those without a record.
  private func scanRevisions(before end: Int64, _ search: inout CommitSearch) async throws {
    let revisions: [Int64] = Array(
      stride(from: end - 1, through: search.first, by: -1).prefix(
        ConsoleLimits.scannedRevisions + 1))
    let recorded: [Int64: AuditEntry] = try await records.entries(at: Set(revisions))
    for (index, revision) in revisions.enumerated() {
      guard search.rows.count < search.limit, index < ConsoleLimits.scannedRevisions else {
        search.next = revision + 1
        return
      }
      if recorded[revision] == nil { try await consider(revision, entry: nil, &search) }
    }
  }

  /// Adds the row of a revision if it meets the conditions.
  private func consider(
    _ revision: Int64, entry: AuditEntry?, revertedBy: CommitID? = nil, _ search: inout CommitSearch
  ) async throws {
    let needsKeys: Bool = entry == nil || !search.path.isEmpty
    if needsKeys, entry?.changedKeys.isComplete != true { search.lookups += 1 }
    guard var row = try await row(at: revision, entry: entry), search.wants(row, of: entry) else {
      return
    }
    row.revertedBy = revertedBy
    let names: [String] = (row.findings ?? []).map(\.file) + [row.folder ?? ""]
    if search.path.isEmpty || names.contains(where: { search.path.matches(Array($0.utf8)) }) {
      return search.rows.append(row)
    }
    let (changes, isComplete) = try await knownChanges(at: revision, entry: entry)
    if changes.contains(where: { search.path.matches($0.key) }) {
      search.rows.append(row)
    } else if !isComplete {
      search.undecided += 1
    }
  }

  private func totals(
    of search: CommitSearch, waiting: [CommitRow], latest: [CommitRow]
  ) async throws -> [String: Int] {
    // The records are counted without being read, so their number includes unrelated commits.
    let hidesAny: Bool =
      search.query["unrelated"] == "hidden" && sources.contains { !$0.status.scope.only.isAll }
    guard search.since == nil, search.until == nil, !hidesAny else { return [:] }
    let isWhole: Bool = latest.count < ConsoleLimits.nearbyEntries
    var totals: [String: Int] = [:]
    // Sources of one repository record the same commits.
    let isShared: Bool = search.query["source"] == nil && sources.count > 1
    var seen: Set<[String]> = []
    for row in waiting + (isWhole ? latest.filter(search.wants) : [])
    where row.commit.map({ seen.insert([$0.text, row.result.rawValue]).inserted }) ?? true {
      totals[row.result.rawValue, default: 0] += 1
    }
    guard !isWhole, !isShared, search.query["author"] == nil else { return totals }
    let directories: [(CommitRow.Result, (String) -> String)] = [
      (.applied, ReservedKeys.commits), (.refused, ReservedKeys.refusals),
      (.restored, ReservedKeys.corrections),
    ]
    for source in sources {
      for (result, directory) in directories
      where search.wants(CommitRow(result: result, subject: "", source: source.name)) {
        let count: Int = try await reader.count(
          in: KeySpan(prefix: directory(source.name).utf8), at: now)
        if count > 0 { totals[result.rawValue, default: 0] += count }
      }
    }
    return totals
  }
}
