import RecordModel

/// Lookups by revision. Records are keyed by commit, so the store filters them: it visits all record keys of
/// the range, and returns only those that match.
extension RecordReader {
  /// Returns those of `revisions` at which a source applied a commit or restored keys.
  package func revisions(of source: String, among revisions: Set<Int64>) async throws -> Set<Int64>
  {
    let found: [StoredRecord] = try await keys(
      explaining: revisions, under: ReservedKeys.source(source))
    return revisions.intersection(
      found.filter { $0.name?.kind != .refused }.flatMap(\.appliedRevisions))
  }

  /// Returns the records of commits, refusals and corrections that explain one of `revisions`.
  func records(explaining revisions: Set<Int64>) async throws -> [SourceRecord] {
    try await decodeSigned(withValues(keys(explaining: revisions, under: ReservedKeys.sources)))
  }

  /// Returns the records that may explain a revision of the range.
  func records(in range: ClosedRange<Int64>, under prefix: String) async throws -> [SourceRecord] {
    var inside: RecordQuery = RecordQuery(prefix: prefix)
    inside.minModRevision = range.lowerBound
    inside.maxModRevision = range.upperBound
    var reapplied: RecordQuery = RecordQuery(prefix: prefix)
    reapplied.content = .keys
    reapplied.minModRevision = range.upperBound + 1
    reapplied.maxCreateRevision = range.upperBound
    let found: [StoredRecord] =
      try await all(matching: inside).filter(\.isAudited)
      + withValues(all(matching: reapplied).filter { $0.name?.kind == .commits })
    return try await decodeSigned(found.uniqued(by: \.key))
  }

  /// Returns the records that explain one of `revisions`. Only those of reapplied commits have a value.
  private func keys(
    explaining revisions: Set<Int64>, under prefix: String
  ) async throws -> [StoredRecord] {
    var found: [StoredRecord] = []
    for range in RecordReader.ranges(covering: revisions) {
      // A commit that was applied again has one record, whose first and last write enclose all its
      // revisions.
      var query: RecordQuery = RecordQuery(prefix: prefix)
      query.content = .keys
      query.minModRevision = range.lowerBound
      query.maxCreateRevision = range.upperBound
      found += try await all(matching: query).filter {
        $0.isReapplied || $0.isAudited && revisions.contains($0.modRevision)
      }
    }
    found = found.uniqued(by: \.key)
    let reapplied: [StoredRecord] = try await withValues(found.filter(\.isReapplied))
    return found.filter { !$0.isReapplied }
      + reapplied.filter { $0.appliedRevisions.contains(where: revisions.contains) }
  }

  /// Reads the values that the records lack. Records that were deleted meanwhile are left out.
  private func withValues(_ records: [StoredRecord]) async throws -> [StoredRecord] {
    try await collect(from: records) { record in
      guard record.value.isEmpty else { return [record] }
      let query: RecordQuery = RecordQuery(key: String(decoding: record.key, as: UTF8.self))
      return try await store.records(matching: query).records
    }
  }

  /// Covers revisions with at most `RecordLimits.revisionRanges` ranges, split at the widest gaps.
  static func ranges(covering revisions: Set<Int64>) -> [ClosedRange<Int64>] {
    let sorted: [Int64] = revisions.sorted()
    guard !sorted.isEmpty else { return [] }
    func gap(before index: Int) -> Int64 { sorted[index] - sorted[index - 1] }
    let splits: [Int] = sorted.indices.dropFirst().filter { gap(before: $0) > 1 }
      .sorted { gap(before: $0) > gap(before: $1) }.prefix(RecordLimits.revisionRanges - 1).sorted()
    return zip([0] + splits, splits + [sorted.count]).map { sorted[$0]...sorted[$1 - 1] }
  }
}

extension StoredRecord {
  /// True for the record of a commit, a refusal or a correction.
  fileprivate var isAudited: Bool { [.commits, .refused, .corrections].contains(name?.kind) }

  fileprivate var isReapplied: Bool { name?.kind == .commits && createRevision != modRevision }
}
