import ConfigSyncClient
import Operations
import RecordModel
import Records
import StoreModel

/// The latest entries of the audit trail that meet some conditions.
struct FilteredLog: Sendable {
  struct Filter: Sendable {
    var keys: KeySelection?
    var source: String?
    var author: String?
    var first: Int64 = 1
    var last: Int64 = .max - 1
    var includesCorrections: Bool
    /// True if a source's records of the commits that don't concern it count too.
    var includesUnrelated: Bool = true

    fileprivate var prefix: [UInt8]? { keys.map { Array($0.prefix.utf8) } }

    fileprivate func admits(_ entry: AuditEntry) -> Bool {
      let isListed: Bool =
        entry.applied != nil
        || entry.correction.map { includesCorrections || $0.emergency != nil } == true
      return isListed && (includesUnrelated || !entry.isUnrelated)
        && author.map(entry.involves) ?? true
    }
  }

  /// The most records in one request.
  private static let pageSize: Int = 1000

  /// Latest first.
  private(set) var entries: [AuditEntry] = []
  private(set) var decisions: [Decision] = []
  /// True if an older entry meets the conditions, too.
  private(set) var hasMore: Bool = false
  /// Revisions of commits whose history was compacted, and whose records list only some of their keys.
  private(set) var undecided: [Int64] = []

  /// True if a source of an entry has a filter, so that the number of its records says nothing about this list.
  private(set) var omitsUnrelated: Bool = false

  /// True if no commit meets the conditions.
  var isEmpty: Bool { entries.isEmpty && undecided.isEmpty && !hasMore }

  init() {}

  /// Reads the records backward until `limit` entries are found.
  init(_ filter: Filter, limit: Int, from client: ConfigClient) async throws {
    let records: RecordReader = client.records()
    var sources: [String]? = filter.source.map { [$0] }
    if let prefix: [UInt8] = filter.prefix {
      // Records name keys, so the user must be allowed to read those keys, too.
      _ = try await client.range(.prefix(prefix), limit: 1, secrets: .hidden)
      if sources == nil { sources = try await records.sources(publishing: KeySpan(prefix: prefix)) }
    }
    try await readEntries(filter, of: sources, limit: limit, from: client)
    guard filter.includesCorrections, filter.first <= filter.last else { return }
    if sources == nil { sources = try await records.sources() }
    decisions = try await records.decisions(
      of: sources ?? [], in: filter.first...filter.last,
      limit: filter.author == nil ? max(0, min(limit, .max - 1)) + 1 : .max
    )
    .filter { decision in
      filter.author.map { decision.record.by.lowercased().contains($0.lowercased()) } ?? true
    }
    while entries.count + decisions.count > max(0, limit) {
      hasMore = true
      if decisions.last?.revision ?? .max <= entries.last?.revision ?? .max {
        decisions.removeLast()
      } else {
        entries.removeLast()
      }
    }
  }

  private mutating func readEntries(
    _ filter: Filter, of sources: [String]?, limit: Int, from client: ConfigClient
  ) async throws {
    var cursor: AuditCursor = client.records().entries(
      .older, than: min(filter.last, .max - 1) + 1, of: sources,
      pageSize: min(limit, Self.pageSize) + 1)
    var isRetained: Bool = true
    let spans: [KeySpan]? = filter.keys?.spans
    while let entry = try await cursor.next(), entry.revision >= filter.first {
      if !filter.includesUnrelated, entry.applied?.scope.only.isAll == false {
        omitsUnrelated = true
      }
      guard filter.admits(entry) else { continue }
      let matches: [ChangedKeys.Match] = spans?.map(entry.changedKeys.match) ?? [.yes]
      var match: ChangedKeys.Match = [.yes, .unknown].first(where: matches.contains) ?? .no
      if match == .unknown, isRetained, let prefix: [UInt8] = filter.prefix {
        let didChange: Bool? = try await client.didChange(prefix, at: entry.revision)
        match = didChange.map { $0 ? .yes : .no } ?? .unknown
        isRetained = didChange != nil
      }
      switch match {
      case .no: break
      case .unknown: undecided.append(entry.revision)
      case .yes where entries.count < limit: entries.append(entry)
      case .yes:
        hasMore = true
        return
      }
    }
  }
}

/// Warns of commits that may have changed `subject`, and whose records don't tell.
func warnOfUndecided(_ revisions: [Int64], changing subject: String) {
  guard !revisions.isEmpty else { return }
  let named: Int = 10
  let list: String = revisions.prefix(named).map(String.init).joined(separator: ", ")
  printError(
    "configsync: \(counted(revisions.count, "more commit")) may have changed \(printableLine(subject)): the history "
      + "was compacted, and not all changed keys were recorded (revision \(list)\(revisions.count > named ? ", …" : ""))"
  )
}
