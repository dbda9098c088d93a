package import RecordModel
package import StoreModel

/// The prefixes and unencrypted secrets that a source has had in any of its commits.
package struct SourceLineage: Sendable {
  private var prefixes: Set<ExactText> = []
  /// Keys, and prefixes that are empty or end with a slash.
  private var secrets: Set<[UInt8]> = []

  package init() {}

  /// Returns true if a key has had a secret that the store may hold unencrypted.
  package func hasSecret(at key: [UInt8]) -> Bool {
    guard !secrets.isEmpty else { return false }
    return secrets.contains(key) || secrets.contains([])
      || key.indices.contains {
        key[$0] == UInt8(ascii: "/") && secrets.contains(Array(key[...$0]))
      }
  }

  package mutating func merge(_ other: SourceLineage) {
    prefixes.formUnion(other.prefixes)
    secrets.formUnion(other.secrets)
  }

  /// Adds a commit, and the earlier ones that its record summarizes.
  package mutating func add(_ record: CommitRecord) {
    prefixes.formUnion(([record.prefix] + (record.lineage?.prefixes ?? [])).map { ExactText($0) })
    let named: [String] =
      (record.changes?.clearSecrets ?? []) + (record.lineage?.clearSecrets ?? [])
    secrets.formUnion(named.map { Array($0.utf8) })
    // A record without `changes` does not name its secrets, so any key of the source may be one.
    if record.secrets != nil, record.changes == nil {
      secrets.insert(Array(record.path.inside.utf8))
    }
  }

  /// Adds the secrets of a rollout's candidate. If the record does not name them, any key may be one.
  package mutating func add(_ rollout: RolloutRecord) {
    let named: [String] = rollout.clearSecrets ?? [ConfigPath(key: rollout.prefix).folder.inside]
    secrets.formUnion(named.map { Array($0.utf8) })
  }

  /// Returns the summary for the record of the next commit, without what that record says itself.
  ///
  /// - Parameter revision: see `LineageRecord.after`.
  package func summary(for next: CommitRecord, after revision: Int64) -> LineageRecord {
    var summary: LineageRecord = LineageRecord(after: revision)
    let others: [ExactText] = prefixes.subtracting([ExactText(next.prefix)]).sorted()
    summary.prefixes = others.isEmpty ? nil : others.map(\.description)
    let current: [[UInt8]] = (next.changes?.clearSecrets ?? []).map { Array($0.utf8) }
    let earlier: [[UInt8]] = secrets.subtracting(current).sorted {
      $0.lexicographicallyPrecedes($1)
    }
    guard let first = earlier.first, let last = earlier.last else { return summary }
    let fits: Bool = earlier.reduce(0) { $0 + $1.count } <= ChangesRecord.namedBytes
    summary.clearSecrets = (fits ? earlier : [commonFolder(first, last)]).map {
      String(decoding: $0, as: UTF8.self)
    }
    return summary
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

  /// Returns the lineage of some commits and of the heads of their sources, without reading other records.
  package func lineage(of commits: some Collection<AppliedCommit>, andHeadsOf others: [String] = [])
    async throws -> SourceLineage
  {
    var lineage: SourceLineage = SourceLineage()
    for commit in commits { lineage.add(commit.record) }
    for source in Set(commits.map(\.source) + others) {
      guard let head: CommitRecord = try await headRecord(of: source) else { continue }
      lineage.add(head)
    }
    return lineage
  }

  /// Returns the sources that may ever have published a key of the span, sorted.
  package func sources(publishing span: KeySpan) async throws -> [String] {
    try await collectFromSources { source -> [String] in
      guard let record: CommitRecord = try await headRecord(of: source) else {
        return try await head(of: source) == nil ? [] : [source]
      }
      return record.mayHavePublished(span) ? [source] : []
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
