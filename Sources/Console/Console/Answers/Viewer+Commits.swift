import BinaryCoding
import ConfigModel
import StoreModel

extension Viewer {
  struct CommitList: Encodable {
    var commits: [CommitRow] = []
    /// The value of `after` for the next page; nil on the last one.
    var next: Int64?
    var totals: [String: Int]
    var sources: [String]
    var authors: [String]
  }

  struct CommitPage: Encodable {
    var commit: CommitRow
    var older: CommitRow?
    var newer: CommitRow?
  }

  /// The size of the findings of a commit in a list.
  private static let listedFindingBytes = 2_000

  /// The entries that the user may see, newest first.
  var entries: [Ledger.Entry] {
    let names = Set(sources.map(\.name))
    return ledger.entries.filter { $0.revision <= now && names.contains($0.source) }
  }

  /// Answers `commits?source&author&path&result&after&limit`.
  func commits(_ query: Query) async throws -> CommitList {
    func isWanted(_ row: CommitRow) -> Bool {
      [("source", row.source), ("author", row.author), ("result", row.result.rawValue)]
        .allSatisfy { query[$0] == nil || query[$0] == $1 }
    }
    let (entries, waiting) = (entries, sources.flatMap(waitingRows))
    let known = entries.map(CommitRow.init)
    var list = CommitList(
      totals: Dictionary(
        (waiting + known).filter(isWanted).map { ($0.result.rawValue, 1) }, uniquingKeysWith: +),
      sources: try sources.map(\.name).fitting(10_000),
      authors: try Set(known.compactMap(\.author)).sorted().fitting(10_000))
    let end = try query.number("after").map { min(Int64($0), now + 1) } ?? now + 1
    let limit = min(max(1, try query.number("limit") ?? ConsoleLimits.commits), ConsoleLimits.rows)
    let isByHand = query["result"] == "hand" || ledger.sources.isEmpty && query["result"] == nil
    let revisions =
      isByHand
      ? Array(stride(from: end - 1, to: 1, by: -1).prefix(ConsoleLimits.scannedRevisions + 1))
      : Set(
        known.filter(isWanted).compactMap(\.revision)
          + (query["result"] == nil ? driftRevisions : [])
      )
      .filter { $0 < end }.sorted(by: >)
    var (path, rows) = (WordSearch(query["path"] ?? ""), [CommitRow]())
    for (index, revision) in revisions.enumerated() {
      guard rows.count < limit, index < ConsoleLimits.scannedRevisions else {
        list.next = revision + 1
        break
      }
      guard let row = try await row(at: revision), isWanted(row) else { continue }
      if try await touches(&path, row) { rows.append(row) }
    }
    let fitting = try rows.fitting()
    if fitting.count < rows.count { list.next = fitting.last?.revision }
    list.commits =
      try (end > now && path.isEmpty ? waiting.filter(isWanted).fitting(10_000) : []) + fitting
    return list
  }

  private func touches(_ path: inout WordSearch, _ row: CommitRow) async throws -> Bool {
    if path.isEmpty { return true }
    let names = (row.findings ?? []).map(\.file) + [row.folder ?? ""]
    if names.contains(where: { path.matches(Array($0.utf8)) }) { return true }
    return try await changes(at: row.revision ?? 0)?.contains { path.matches($0.key) } == true
  }

  /// The revisions of changes by hand that a reconciler has noticed.
  private var driftRevisions: [Int64] {
    let restored = entries.flatMap { entry -> [CorrectionRecord.Key] in
      if case .restored(let record) = entry.event { record.keys } else { [] }
    }
    return (restored + sources.flatMap { $0.state?.keys ?? [] }).compactMap(\.revision)
  }

  /// Returns the commits of the followed branch that the store has neither applied nor refused.
  func waitingRows(of source: Ledger.Source) -> [CommitRow] {
    guard let recent = repositories[source.name]?.known.recent, !recent.isEmpty else { return [] }
    let judged = Set(
      ledger.entries.lazy.filter { $0.source == source.name }.compactMap(\.facts?.commit))
    return recent.prefix { !judged.contains($0.commit) }.map {
      CommitRow(waiting: $0, in: source.name)
    }
  }

  /// Returns the row of a revision with its counts and findings; nil if the user sees nothing of it.
  func row(at revision: Int64, findingBytes: Int = listedFindingBytes) async throws -> CommitRow? {
    guard let entry = ledger.byRevision[revision], knows(entry.source) else {
      guard let changes = try await changes(at: revision), let first = changes.first else {
        return nil
      }
      var row = try await cause(of: first.key, at: revision)
      row.count(changes)
      return row
    }
    var row = CommitRow(entry)
    row.link(to: repositories[entry.source]?.pages)
    row.revertedBy = entry.applied.flatMap { ledger.revertedBy[$0.facts.commit] }
    if let refusal = entry.refusal {
      guard readsAll(of: entry.source) else { return row }
      (row.findings, row.findingCount) = (
        try refusal.shown(bytes: findingBytes), refusal.findingCount
      )
    } else if let record = entry.applied, record.earlier == nil, let changes = record.changes,
      readable.covers(KeySpan(prefix: changes.folder.utf8))
    {
      row.counts = ChangeCounts(
        added: changes.added, changed: record.counts.puts - changes.added,
        removed: record.counts.deletes)
      row.folder = changes.folder
    } else if let changes = try await changes(at: revision) {
      row.count(changes)
    }
    return row
  }

  /// Returns the commit or the user behind a change of a readable key.
  func cause(of key: KeyBytes, at revision: Int64) async throws -> CommitRow {
    guard let entry = ledger.byRevision[revision] else {
      let source = ledger.source(of: key).flatMap { knows($0.name) ? $0.name : nil }
      return CommitRow(
        result: .hand, subject: "Changed by hand at revision \(revision)", revision: revision,
        source: source,
        author: try await reader.author(of: key, at: revision))
    }
    guard knows(entry.source) else {
      return CommitRow(result: .unknown, subject: "Revision \(revision)", revision: revision)
    }
    var row = CommitRow(entry)
    if let credit = entry.applied?.credits?.first(where: { $0.keys.contains(key.text) }) {
      row.name(by: credit.facts)
    }
    return row
  }

  /// Answers `commits/ID`. A number is a revision if there is one; else an id has seven digits or more.
  func commit(_ id: String) async throws -> CommitPage {
    func isNamed(_ commit: CommitID?) -> Bool {
      id.count >= 7 && commit?.text.hasPrefix(id.lowercased()) == true
    }
    let entries = entries
    if let revision = (try? revision(id))
      ?? entries.first(where: { isNamed($0.facts?.commit) })?.revision,
      var row = try await row(at: revision, findingBytes: ConsoleLimits.pageBytes)
    {
      row.body = entries.first { $0.revision == revision }?.facts?.body
      return CommitPage(
        commit: row, older: entries.first { $0.revision < revision }.map(CommitRow.init),
        newer: entries.last { $0.revision > revision }.map(CommitRow.init))
    }
    guard var row = sources.flatMap(waitingRows).first(where: { isNamed($0.commit) }) else {
      throw ConsoleError(
        .missing, "The store knows no commit \(oneLine(id, bytes: 50)) that you may see.")
    }
    row.link(to: row.source.flatMap { repositories[$0]?.pages })
    return CommitPage(commit: row)
  }
}
