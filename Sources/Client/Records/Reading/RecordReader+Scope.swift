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
