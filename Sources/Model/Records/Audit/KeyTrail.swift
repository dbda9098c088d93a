package import RecordModel
import StoreModel

/// The changes of one key that the records prove, for revisions whose history the store has compacted.
///
/// A manual write leaves no record. It appears only if a reconciler reverted it.
package struct KeyTrail: Sendable {
  package struct Version: Sendable {
    package let revision: Int64
    package let isDeletion: Bool
    /// The commit whose value was written; nil for a manual write.
    package let commit: CommitID?
    package var files: LiveFiles?
    /// The source that published the key.
    package let source: String
  }

  /// Latest first.
  package fileprivate(set) var versions: [Version] = []
  /// Entries with an incomplete list of keys that may have changed this one, latest first.
  package fileprivate(set) var undecided: [Int64] = []
  /// The revision before which a limit kept records from being read; nil if all were read.
  package fileprivate(set) var end: Int64?
}

extension RecordReader {
  /// Returns the recorded changes of a key before a revision.
  ///
  /// - Parameters:
  ///   - limit: the number of versions after which the search ends.
  ///   - scanLimit: the number of entries after which the search ends.
  package func trail(
    of key: [UInt8], before revision: Int64, in sources: [String], limit: Int,
    scanLimit: Int = .max
  ) async throws -> KeyTrail {
    var trail: KeyTrail = KeyTrail()
    var cursor: AuditCursor = entries(.older, than: revision, of: sources, pageSize: limit)
    var scanned: Int = 0
    while let entry = try await cursor.next() {
      // A manual write that was just found may be older than the entries that follow its correction.
      let isSettled: Bool = trail.versions.last.map { $0.revision > entry.revision } ?? true
      if isSettled, trail.versions.count >= limit || scanned >= scanLimit {
        trail.end = entry.revision + 1
        break
      }
      scanned += 1
      trail.add(entry, of: key)
    }
    return trail
  }
}

extension KeyTrail {
  fileprivate mutating func add(_ entry: AuditEntry, of key: [UInt8]) {
    let changes: ChangedKeys = entry.changedKeys
    guard let kind = changes.kind(of: key) else {
      if changes.match(KeySpan(key: key)) == .unknown { undecided.append(entry.revision) }
      return
    }
    versions.append(
      Version(
        revision: entry.revision, isDeletion: kind == .removed, commit: entry.writtenCommit,
        files: entry.files,
        source: entry.source))
    guard let correction = entry.correction, correction.isRefresh != true,
      let manual = correction.keys.first(where: { $0.key.utf8.elementsEqual(key) })?.revision
    else { return }
    versions.append(Version(revision: manual, isDeletion: false, commit: nil, source: entry.source))
  }
}
