import RecordModel
package import StoreModel

/// A store from which records are read.
public protocol RecordStore: Sendable {
  func records(matching query: RecordQuery) async throws -> RecordPage
  /// Returns the authenticated user who wrote a key at a revision; nil if the store doesn't know.
  func author(of key: [UInt8], at revision: Int64) async throws -> String?
}

/// A read of one key or of a page of a range. It maps to one range request of the etcd API.
public struct RecordQuery: Hashable, Sendable {
  package enum Order: Hashable, Sendable { case byKey, newestFirst, oldestFirst }
  package enum Content: Hashable, Sendable { case values, keys }

  package var span: KeySpan
  package var content: Content = .values
  package var order: Order = .byKey
  /// The maximum number of records, after filtering and sorting; nil for all.
  package var limit: Int?
  /// Inclusive bounds of the returned records' revisions; nil for no bound.
  package var minModRevision: Int64?
  package var maxModRevision: Int64?
  package var maxCreateRevision: Int64?
  /// The revision as of which to read; nil for the latest.
  package var revision: Int64?

  package init(key: String) { span = KeySpan(key: Array(key.utf8)) }

  package init(prefix: String) { span = KeySpan(prefix: prefix.utf8) }

  /// Creates a query for a source's rejections, without the trail that follows them.
  package init(rejectionsOf source: String) {
    span = KeySpan(
      from: Array(ReservedKeys.rejections(of: source).utf8),
      to: Array(ReservedKeys.trail(of: source).utf8))
  }

  /// Moves the start of the range, and keeps its end.
  package mutating func advance(to start: [UInt8]) { span = KeySpan(from: start, to: span.end) }

  /// Evaluates the query in memory.
  ///
  /// - Parameter records: at least all records of the range, in any order.
  package func page(of records: [StoredRecord]) -> RecordPage {
    let inRange: [StoredRecord] = records.filter { span.contains($0.key) }
    var found: [StoredRecord] = inRange.filter { record in
      record.modRevision >= minModRevision ?? .min && record.modRevision <= maxModRevision ?? .max
        && record.createRevision <= maxCreateRevision ?? .max
    }
    found.sort { $0.key.lexicographicallyPrecedes($1.key) }
    if order == .newestFirst { found.sort { $0.modRevision > $1.modRevision } }
    if order == .oldestFirst { found.sort { $0.modRevision < $1.modRevision } }
    found = Array(found.prefix(limit ?? .max))
    if content == .keys { for index in found.indices { found[index].value = [] } }
    return RecordPage(records: found, count: inRange.count)
  }

  /// A prefix of all keys in the range.
  package var commonPrefix: [UInt8] {
    zip(span.start, span.end ?? []).prefix { $0.0 == $0.1 }.map(\.0)
  }
}

/// The response to a `RecordQuery`.
public struct RecordPage: Sendable {
  package var records: [StoredRecord]
  /// The number of keys in the range, regardless of the query's limit and bounds.
  package var count: Int
  /// The store's latest revision; nil if it can't be read as of an earlier one.
  package let revision: Int64?

  package init(records: [StoredRecord], count: Int, revision: Int64? = nil) {
    self.records = records
    self.count = count
    self.revision = revision
  }
}

/// Sizes of the requests that read records.
enum RecordLimits {
  /// The number of records in a page. Larger results take several requests.
  static let page: Int = 5_000
  /// The maximum number of records in a page of the audit trail.
  static let auditPage: Int = 2_000
  /// The room in the first page of the audit trail for records without an entry, such as heads and leases.
  static let auditSlack: Int = 8
  /// The number of keys that one request for the names of sources reads.
  static let namePage: Int = 16
  /// The number of revision ranges in one lookup. Beyond it, the closest ranges are merged.
  static let revisionRanges: Int = 16
  /// The number of sources or records that are read concurrently.
  static let concurrentReads: Int = 16
}
