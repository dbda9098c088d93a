import Compiler
import RecordModel
import Records

/// Records a source's scope with each revision, and the keys that a change of it has left behind.
struct ScopeRecorder {
  /// The most prefixes in `CommitRecord.released`. Keys under further ones stay too, but `status` doesn't report them.
  static let releasedLimit: Int = 1_000

  let inputs: RunInputs
  let store: SourceStore

  /// Adds the scope to the record of the next revision.
  ///
  /// - Returns: the edits that share its transaction.
  func add(to record: inout CommitRecord, publishing keys: KeySpace) async -> StoreTransaction {
    let actual: ActualState = store.actual
    let scope: SourceScope = inputs.scope
    record.scope = scope
    record.unmatched = scope.only.unmatchedEntries(in: keys)
    record.released = await stillReleased() + newlyReleased()
    record.released = Array(Set(record.released).sorted().prefix(Self.releasedLimit))
    var edits = StoreTransaction()
    // The roles stay, and another source may take them over.
    if scope.ignoresAccess, actual.access != nil {
      let records: (whole: [UInt8], changes: [UInt8]) = AppliedAccess.keys(of: actual.source)
      edits.deletes = [records.whole, records.changes]
    }
    guard actual.scopeChange != nil else { return edits }
    edits.fences = [actual.scopeFence]
    if !actual.keepsHead(at: record.files) { edits.deletes.append(actual.scopeFence.key) }
    return edits
  }

  /// Returns the prefixes of the live keys that the new scope lacks.
  private func newlyReleased() async -> [String] {
    guard store.actual.isScopePending, let old: KeyFilter = store.actual.headRecord?.scope.only,
      let files: LiveFiles = store.actual.liveFiles,
      // Without the live files, the keys still stay. They are only not reported.
      let keys: KeySpace = try? await FileHistory(
        of: inputs.source, cache: inputs.cache.publishing(only: old)
      ).keys(of: files)
    else { return [] }
    let only: KeyFilter = inputs.scope.only
    return keys.items.map(\.key).filter { !only.contains($0) }.map(only.excludedPrefix)
  }

  /// Returns the prefixes that were released earlier, and still have keys that this source wrote last.
  private func stillReleased() async -> [String] {
    var remaining: [String] = []
    for prefix in store.actual.headRecord?.released ?? [] {
      // If the keys can't be read, they may still be there.
      let keys: [String]? = try? await store.reader.records.keys(
        leftBy: store.actual.source, in: [KeySpan(prefix: prefix.utf8)],
        upTo: store.actual.headRevision)
      if keys?.allSatisfy({ inputs.scope.only.contains(key: $0.utf8) }) != true {
        remaining.append(prefix)
      }
    }
    return remaining
  }
}
