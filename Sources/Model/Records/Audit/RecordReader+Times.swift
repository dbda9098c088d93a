import RecordModel
import StoreModel

/// Revisions have no time, but records do. Within a source, they are taken to be in order of time.
extension RecordReader {
  /// The entries on both sides of a time. Manual writes between them can't be placed.
  package struct Moment: Sendable {
    /// The last revision that a source wrote at or before the time; nil if there is none.
    package let last: Int64?
    /// The first revision that a source wrote after the time; nil if there is none.
    package let next: Int64?
  }

  /// - Complexity: a binary search, which reads O(log *n*) records per source.
  package func moment(at seconds: Int64, of sources: [String]) async throws -> Moment {
    let all: [Moment] = try await collect(from: sources) { [try await moment(at: seconds, of: $0)] }
    return Moment(last: all.compactMap(\.last).max(), next: all.compactMap(\.next).min())
  }

  /// Returns true if a restore may have lost the records between a revision and a later time.
  func hasGap(after revision: Int64, at seconds: Int64, of sources: [String]) async throws -> Bool {
    let time: String = timestamp(secondsSince1970: seconds)
    var cursor: AuditCursor = entries(.newer, than: revision, of: sources, pageSize: 1)
    for _ in 0..<RecordLimits.page {
      guard let entry: AuditEntry = try await cursor.next() else { break }
      if let record: CommitRecord = entry.applied {
        return record.gapEnd.map { time < $0 } ?? false
      }
    }
    // Until the next commit, only the suspension shows the restore.
    for source in sources {
      for stored in try await store.records(
        matching: RecordQuery(key: ReservedKeys.suspension(of: source))
      ).records {
        if let decision = decode(stored, as: SuspensionRecord.self),
          decision.isAfterRestore == true, time < decision.time
        {
          return true
        }
      }
    }
    return false
  }

  /// Returns the times of the entries before and after a revision, which bound a manual write.
  ///
  /// - Parameter sources: nil for all sources.
  package func times(around revision: Int64, of sources: [String]? = nil) async throws -> TimeBounds
  {
    var older: AuditCursor = entries(.older, than: revision, of: sources, pageSize: 1)
    var newer: AuditCursor = entries(.newer, than: revision, of: sources, pageSize: 1)
    return try await TimeBounds(notBefore: older.next()?.time, notAfter: newer.next()?.time)
  }

  private func moment(at seconds: Int64, of source: String) async throws -> Moment {
    // Corrections directly follow commits in the order of keys.
    var query = RecordQuery(prefix: ReservedKeys.corrections(of: source))
    query.advance(to: Array(ReservedKeys.commits(of: source).utf8))
    query.order = .newestFirst
    query.limit = 1
    var last: Int64?
    var low: Int64 = 1
    var high: Int64?
    while low < high ?? .max {
      query.maxModRevision = high.map { (low + $0 + 1) / 2 }
      let record: StoredRecord? = try await store.records(matching: query).records.first
      if let record, decode(record)?.entries.last?.seconds ?? .max > seconds {
        high = record.modRevision - 1
      } else {
        last = record?.modRevision
        low = query.maxModRevision ?? .max
      }
    }
    // The search sees only the last application of a commit that was applied several times.
    var cursor: AuditCursor = writes(.newer, than: last ?? 1, of: source)
    while let entry: AuditEntry = try await cursor.next() {
      guard entry.seconds ?? .min <= seconds else {
        return Moment(last: last, next: entry.revision)
      }
      last = entry.revision
    }
    return Moment(last: last, next: nil)
  }
}

/// The interval in which a manual write happened, in the format of RFC 3339.
package struct TimeBounds: Hashable, Sendable, Encodable {
  package let notBefore: String?
  package let notAfter: String?

  /// The interval for people; nil if neither end is known.
  package var text: String? {
    guard let notBefore else { return notAfter.map { "before \($0)" } }
    guard let notAfter else { return "after \(notBefore)" }
    return notBefore == notAfter ? "at \(notAfter)" : "between \(notBefore) and \(notAfter)"
  }
}
