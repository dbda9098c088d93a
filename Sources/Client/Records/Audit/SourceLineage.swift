package import ConfigModel
package import StoreModel

/// The prefixes and unencrypted secrets that a source has had in any of its commits.
package struct SourceLineage: Sendable {
  private var prefixes: Set<ExactText> = []
  private var secrets: Set<ExactText> = []

  package init() {}

  /// The keys that have had a secret which the store may hold unencrypted. An entry that is empty or ends
  /// with a slash stands for all keys under it.
  package var clearSecrets: [String] { SourceLineage.sorted(secrets) }

  /// Adds a commit, and the earlier ones that its record summarizes.
  package mutating func add(_ record: CommitRecord) {
    prefixes.formUnion(([record.prefix] + (record.lineage?.prefixes ?? [])).map { ExactText($0) })
    let named: [String] =
      (record.changes?.clearSecrets ?? []) + (record.lineage?.clearSecrets ?? [])
    secrets.formUnion(named.map { ExactText($0) })
    // A record without `changes` does not name its secrets, so any key of the source may be one.
    if record.secrets != nil, record.changes == nil {
      secrets.insert(ExactText(record.path.inside))
    }
  }

  /// Returns the summary for the record of the next commit, without what that record says itself.
  ///
  /// - Parameter revision: see `LineageRecord.after`.
  package func summary(for next: CommitRecord, after revision: Int64) -> LineageRecord {
    var summary: LineageRecord = LineageRecord(after: revision)
    let others: [String] = SourceLineage.sorted(prefixes.subtracting([ExactText(next.prefix)]))
    summary.prefixes = others.isEmpty ? nil : others
    let current: [ExactText] = (next.changes?.clearSecrets ?? []).map { ExactText($0) }
    let former: [String] = SourceLineage.sorted(secrets.subtracting(current))
    guard let first = former.first, let last = former.last else { return summary }
    let fits: Bool = former.reduce(0) { $0 + $1.utf8.count } <= ChangesRecord.namedBytes
    summary.clearSecrets =
      fits ? former : [String(decoding: commonFolder(first.utf8, last.utf8), as: UTF8.self)]
    return summary
  }

  private static func sorted(_ texts: Set<ExactText>) -> [String] {
    texts.sorted().map(\.description)
  }
}

extension RecordReader {
  /// Returns the lineage of a source.
  ///
  /// - Parameters:
  ///   - head: the record of the source's head; nil if it has none or if it is corrupt.
  ///   - known: the revision up to which the caller knows the lineage. Those commits may be left out.
  /// - Complexity: no request if the head has a summary. Otherwise records are read back to the latest one
  ///   that has.
  package func lineage(
    of source: String, head: CommitRecord?, since known: Int64 = 0
  ) async throws -> SourceLineage {
    var lineage: SourceLineage = SourceLineage()
    if let head, head.lineage != nil {
      lineage.add(head)
      return lineage
    }
    var cursor: AuditCursor = commits(.older, than: .max, of: source, pageSize: 2)
    while let entry = try await cursor.next(), entry.revision > known, let record = entry.applied {
      lineage.add(record)
      if record.lineage != nil { break }
    }
    return lineage
  }

  /// Returns the sources that may ever have published a key of the span, sorted.
  package func sources(publishing span: KeySpan) async throws -> [String] {
    try await collectFromSources { source -> [String] in
      guard let head = try await head(of: source) else { return [] }
      let record: CommitRecord? = try await commit(head.commit, of: source)?.record
      return record?.mayHavePublished(span) ?? true ? [source] : []
    }
  }
}

extension CommitRecord {
  /// Returns false if neither this commit nor an earlier one of its source published a key of the span.
  package func mayHavePublished(_ span: KeySpan) -> Bool {
    guard let lineage else { return true }
    return ([prefix] + (lineage.prefixes ?? [])).contains {
      KeySpan(prefix: $0.utf8).within(span) != nil
    }
  }
}
