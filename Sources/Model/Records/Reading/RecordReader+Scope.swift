package import RecordModel
package import StoreModel

extension RecordReader {
  /// Returns the record of a source's head, with the scope that it has now; nil before its first commit.
  package func headRecord(of source: String) async throws -> CommitRecord? {
    guard let head: SourceStatus.Head = try await head(of: source),
      let applied: AppliedCommit = try await commit(head.commit, of: source)
    else { return nil }
    guard applied.revision < head.revision else { return applied.record }
    return applied.record.withScope(of: try await amendment(at: head.revision, of: source))
  }

  /// Returns the scope of each source that is not whole, by name.
  package func scopes() async throws -> [String: SourceScope] {
    let all: [(String, SourceScope)] = try await collectFromSources { source in
      try await headRecord(of: source).map { [(source, $0.scope)] } ?? []
    }
    return Dictionary(uniqueKeysWithValues: all.filter { $0.1 != .whole })
  }

  /// Returns the filter of each source that has one, by name.
  package func filters() async throws -> [String: KeyFilter] {
    try await scopes().mapValues(\.only).filter { !$0.value.isAll }
  }

  /// Returns the source with a filter that publishes all keys of a span that any source publishes; nil if there is none.
  package func filteredSource(publishing span: KeySpan) async throws -> String? {
    let found: [(name: String, isFiltered: Bool)] = try await collectFromSources { source in
      guard let head: CommitRecord = try await headRecord(of: source),
        KeySpan(prefix: head.path.inside.utf8).within(span) != nil
      else { return [] }
      return [(source, !head.scope.only.isAll)]
    }
    return found.count == 1 && found[0].isFiltered ? found[0].name : nil
  }

  /// Returns the sources with a filter that have refused a commit, or in which it changed keys.
  ///
  /// - Parameter commit: the start of the commit's ID.
  /// - Returns: the entry of each, sorted by source.
  package func filteredEntries(affectedBy commit: String) async throws -> [AuditEntry] {
    try await collect(from: filters().keys.sorted()) { source in
      let resolver = HistoryResolver(records: self, source: source, meaning: .change)
      let refusal: RefusedCommit? = try await refusals(startingWith: commit, of: source).first
      guard
        let revision: Int64 = try await resolver.revision(ofCommit: commit) ?? refusal?.revision,
        let entry: AuditEntry = try await entries(at: [revision])[revision]
      else { return [] }
      return entry.applied.map { $0.counts.puts + $0.counts.deletes } == 0 ? [] : [entry]
    }
  }

  /// Returns the change of scope that a source has yet to apply; nil if there is none.
  package func pendingScope(of source: SourceStatus) async throws -> ScopeChangeRecord? {
    let query = RecordQuery(key: ScopeChangeRecord.key(of: source.name))
    guard let stored: StoredRecord = try await store.records(matching: query).records.first else {
      return nil
    }
    // The reconciler stops at a corrupt record, and its state then says so.
    let change: ScopeChangeRecord? = try? ReservedKeys.decode(from: stored.value)
    return change?.scope == source.headRecord?.scope ? nil : change
  }

  /// Returns the first keys of each range that a source wrote last.
  ///
  /// - Parameter revision: the revision of the source's head.
  package func keys(leftBy source: String, in spans: [KeySpan], upTo revision: Int64?) async throws
    -> [String]
  {
    var keys: [StoredRecord] = []
    for span in spans {
      var query = RecordQuery(prefix: "")
      query.span = span
      query.content = .keys
      query.limit = RecordLimits.namePage
      query.maxCreateRevision = revision
      keys += try await store.records(matching: query).records
    }
    guard !keys.isEmpty else { return [] }
    let own: Set<Int64> = try await revisions(of: source, among: Set(keys.map(\.modRevision)))
    return keys.filter { own.contains($0.modRevision) }.map {
      String(decoding: $0.key, as: UTF8.self)
    }
  }
}
