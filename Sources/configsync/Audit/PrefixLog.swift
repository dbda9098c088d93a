import ConfigSyncClient
import Records
import StoreModel

/// The latest commits that changed a key under a prefix.
struct PrefixLog: Sendable {
  /// Latest first.
  private(set) var commits: [AppliedCommit] = []
  /// True if an older commit changed such a key, too.
  private(set) var hasMore: Bool = false
  /// Revisions of commits whose history was compacted, and whose records list only some of their keys.
  private(set) var undecided: [Int64] = []

  /// Reads the records backward until `limit` commits are found.
  ///
  /// - Parameter source: nil for all sources.
  init(prefix: [UInt8], source: String?, limit: Int, from client: ConfigClient) async throws {
    // Records name keys, so the user must be allowed to read those keys, too.
    _ = try await client.range(.prefix(prefix), limit: 1, secrets: .hidden)
    let span: KeySpan = KeySpan(prefix: prefix)
    let records: RecordReader = client.records()
    var sources: [String]? = source.map { [$0] }
    if sources == nil { sources = try await records.sources(publishing: span) }
    var cursor: AuditCursor = records.entries(
      .older, than: .max, of: sources, pageSize: min(limit, .max - 1) + 1)
    var isRetained: Bool = true
    while let entry = try await cursor.next() {
      guard !entry.isReapplied, let commit = AppliedCommit(entry) else { continue }
      var match: ChangedKeys.Match = entry.changedKeys.match(span)
      if match == .unknown, isRetained {
        let didChange: Bool? = try await client.didChange(prefix, at: entry.revision)
        match = didChange.map { $0 ? .yes : .no } ?? .unknown
        isRetained = didChange != nil
      }
      switch match {
      case .no: break
      case .unknown: undecided.append(entry.revision)
      case .yes where commits.count < limit: commits.append(commit)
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
