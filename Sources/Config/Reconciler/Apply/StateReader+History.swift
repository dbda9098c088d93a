import RecordModel
import Records

/// Reads of a source's past. Each reads the few records that it needs, by key or by revision.
extension StateReader {
  /// Finds out which of some newly read items belong to other clients.
  func classify(_ items: [StoredItem], in actual: inout ActualState) async throws {
    var open: [StoredItem] = items.filter { !actual.ownership.proves($0) }
    if actual.ownership.unknownRevisions(of: open).count > Ownership.exactRevisions,
      let head = actual.head, let published = await keySpace(head)
    {
      open.removeAll { item in
        let path: ConfigPath = ConfigPath(key: String(decoding: item.key, as: UTF8.self))
        return actual.ownership.inherits(item, from: published[path])
      }
    }
    let revisions: Set<Int64> = Set(open.flatMap { [$0.createRevision, $0.modRevision] })
    let own: Set<Int64> = try await ownRevisions(among: revisions, in: &actual)
    for item in open where !own.contains(item.createRevision) && !own.contains(item.modRevision) {
      actual.ownership.foreign.insert(item.key)
    }
  }

  /// Returns those of `revisions` at which the source applied a commit or restored keys.
  func ownRevisions(
    among revisions: Set<Int64>, in actual: inout ActualState
  ) async throws -> Set<Int64> {
    // Only a correction can be later than the head, and the latest one is known.
    let latest: Int64 = max(actual.headRevision, actual.correctionRevision)
    let unknown: Set<Int64> = revisions.filter { $0 < latest && actual.ownership.isOwn($0) == nil }
    let found: Set<Int64> = try await records.revisions(of: source, among: unknown)
    actual.ownership.learn(found, among: unknown, head: actual.headRevision)
    return revisions.filter {
      $0 == latest || found.contains($0) || actual.ownership.isOwn($0) == true
    }
  }

  /// Returns the revision of the latest correction; 0 if there was none.
  func latestCorrection() async throws -> Int64 {
    var query: RecordQuery = RecordQuery(prefix: ReservedKeys.corrections(of: source))
    query.content = .keys
    query.order = .newestFirst
    query.limit = 1
    return try await target.records(matching: query).records.first?.modRevision ?? 0
  }

  /// Returns the corrections since a time. Their keys begin with their times.
  ///
  /// - Throws: `ReconcileError.record` if one is corrupt.
  func corrections(since time: String) async throws -> [CorrectionRecord] {
    let prefix: String = ReservedKeys.corrections(of: source)
    var query: RecordQuery = RecordQuery(prefix: prefix)
    query.advance(to: Array((prefix + time).utf8))
    return try await records.all(matching: query).filter { $0.name != nil }
      .map { try $0.decodedValue() }
  }

  /// Returns the record of a commit's earlier applications; nil if it was never applied.
  func applications(of commit: CommitID, in other: String? = nil) async throws -> StoredRecord? {
    try await target.item(ReservedKeys.commits(of: other ?? source) + commit.text)
      .map(StoredRecord.init)
  }
}
