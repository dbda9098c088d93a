import RecordModel

/// An iterator over the audit trail that starts at a revision and reads page by page.
///
/// Pages double in size, so the bytes read are proportional to the entries that the caller takes.
package struct AuditCursor: Sendable {
  package enum Direction: Sendable { case older, newer }

  /// The entries of one range of record keys.
  private struct Lane: Sendable {
    let prefix: String
    /// The revision up to which entries were read; nil if all were.
    var position: Int64?
    var pageSize: Int
    /// Entries that were read and not yet returned. The next one is last.
    var pending: [AuditEntry] = []
  }

  private let reader: RecordReader
  private let direction: Direction
  private var lanes: [Lane]

  fileprivate init(
    _ reader: RecordReader, prefixes: [String], _ direction: Direction, than revision: Int64,
    pageSize: Int
  ) {
    self.reader = reader
    self.direction = direction
    let size: Int = min(max(1, pageSize), RecordLimits.auditPage)
    lanes = prefixes.map { Lane(prefix: $0, position: revision, pageSize: size) }
  }

  /// Returns the next entry; nil at the end of the trail.
  package mutating func next() async throws -> AuditEntry? {
    var best: (lane: Int, revision: Int64)?
    for index in lanes.indices {
      while lanes[index].pending.isEmpty, let position = lanes[index].position {
        lanes[index] = try await nextPage(of: lanes[index], from: position)
      }
      guard let revision = lanes[index].pending.last?.revision else { continue }
      if best.map({ precedes(revision, $0.revision) }) ?? true { best = (index, revision) }
    }
    return best.map { lanes[$0.lane].pending.removeLast() }
  }

  /// Returns up to `count` further entries.
  package mutating func take(_ count: Int) async throws -> [AuditEntry] {
    var entries: [AuditEntry] = []
    while entries.count < count, let entry = try await next() { entries.append(entry) }
    return entries
  }

  private func precedes(_ left: Int64, _ right: Int64) -> Bool {
    direction == .older ? left > right : left < right
  }

  private func nextPage(of lane: Lane, from position: Int64) async throws -> Lane {
    var lane: Lane = lane
    lane.position = nil
    // The first revision of a store is empty, and a bound of 0 would mean no bound.
    if direction == .older, position <= 2 { return lane }
    var query: RecordQuery = RecordQuery(prefix: lane.prefix)
    query.content = .keys
    query.limit = lane.pageSize
    query.order = direction == .older ? .newestFirst : .oldestFirst
    query.maxModRevision = direction == .older ? position - 1 : nil
    query.minModRevision = direction == .newer ? position + 1 : nil
    let page: [StoredRecord] = try await reader.store.records(matching: query).records
    guard let last = page.last?.modRevision else {
      // A commit that was applied again may have its only record on the other side of the position.
      if direction == .older { lane.pending = try await entries(in: 2...(position - 1), of: lane) }
      return lane
    }
    if page.count == lane.pageSize { lane.position = last }
    let revisions: ClosedRange<Int64> =
      direction == .older ? (lane.position ?? 2)...(position - 1) : (position + 1)...last
    lane.pending = try await entries(in: revisions, of: lane)
    lane.pageSize = min(2 * lane.pageSize, RecordLimits.auditPage)
    return lane
  }

  private func entries(in revisions: ClosedRange<Int64>, of lane: Lane) async throws -> [AuditEntry]
  {
    try await reader.records(in: revisions, under: lane.prefix).flatMap(\.entries)
      .filter { revisions.contains($0.revision) }.sorted { precedes($1.revision, $0.revision) }
  }
}

extension RecordReader {
  /// Returns a cursor over the entries that are older or newer than a revision, nearest first.
  ///
  /// - Parameters:
  ///   - sources: nil for all sources.
  ///   - pageSize: the number of entries that the caller expects to take.
  package func entries(
    _ direction: AuditCursor.Direction, than revision: Int64, of sources: [String]?, pageSize: Int
  ) -> AuditCursor {
    AuditCursor(
      self, prefixes: sources?.map(ReservedKeys.source) ?? [ReservedKeys.sources], direction,
      than: revision, pageSize: min(pageSize, RecordLimits.auditPage) + RecordLimits.auditSlack)
  }

  /// Returns a cursor over the applied commits of one source.
  package func commits(
    _ direction: AuditCursor.Direction, than revision: Int64, of source: String, pageSize: Int
  ) -> AuditCursor {
    AuditCursor(
      self, prefixes: [ReservedKeys.commits(of: source)], direction, than: revision,
      pageSize: pageSize)
  }

  /// Returns the entry of each revision that has one.
  package func entries(at revisions: Set<Int64>) async throws -> [Int64: AuditEntry] {
    var found: [Int64: AuditEntry] = [:]
    for entry in try await records(explaining: revisions).flatMap(\.entries)
    where revisions.contains(entry.revision) {
      found[entry.revision] = entry
    }
    return found
  }

  /// Returns a cursor over the revisions at which one source wrote keys.
  package func writes(_ direction: AuditCursor.Direction, than revision: Int64, of source: String)
    -> AuditCursor
  {
    AuditCursor(
      self, prefixes: [ReservedKeys.commits(of: source), ReservedKeys.corrections(of: source)],
      direction, than: revision, pageSize: 1)
  }

}
