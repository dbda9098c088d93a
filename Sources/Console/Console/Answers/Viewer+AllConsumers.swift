import RecordModel
import Records
import StoreModel

extension Viewer {
  /// Answers `consumers?offset`: a page of all consumers, compared with the live keys.
  func allConsumers(from offset: Int) async throws -> ConsumerList {
    let records: [ConsumerRecord] = try await consumerRecords()
    let ordered: [ConsumerRecord] =
      records.filter { $0.rejected != nil } + records.filter { $0.rejected == nil }
    let start: Int = min(max(0, offset), ordered.count)
    var rows: [ConsumerRow] = []
    var goals: [String: Adoption.Goal] = [:]
    for record in ordered.dropFirst(start).prefix(ConsoleLimits.folders) {
      let scope: String = record.key ?? record.prefix
      if goals[scope] == nil {
        let keys: [StoredItem] = try await items(under: record.prefix, and: record.key, at: now)
        goals[scope] = Adoption.Goal(
          revision: now, lastPut: keys.map(\.modRevision).max() ?? 0, keys: keys.count)
      }
      let isCurrent: Bool = goals[scope]?.standing(of: record) == .ready
      rows.append(
        ConsumerRow(record, record.rejected != nil ? .rejected : isCurrent ? .running : .behind))
    }
    let page: [ConsumerRow] = try await linkingCommits(rows).fitting()
    return ConsumerList(
      totals: ["all": ConsumerRecord.countInstances(of: records)], consumers: page,
      next: start + page.count < ordered.count ? start + page.count : nil)
  }

  /// Adds the commit to each rejection.
  func linkingCommits(_ rows: [ConsumerRow]) async throws -> [ConsumerRow] {
    var rows: [ConsumerRow] = rows
    var found: [String: Int64?] = [:]
    for (index, row) in rows.enumerated() {
      guard let revision: Int64 = row.rejected, (1...now).contains(revision) else { continue }
      let name: String = "\(revision) \(row.prefix)"
      if found[name] == nil {
        found[name] = .some(
          try await unlessCompacted { try await commit(of: row.prefix, at: revision) } ?? nil)
      }
      rows[index].rejectedCommit = found[name] ?? nil
    }
    return rows
  }

  /// Returns the revision of the last change to a prefix, if a commit made it. A consumer reports
  /// the revision at which it read the keys, which may belong to any other write.
  private func commit(of prefix: String, at revision: Int64) async throws -> Int64? {
    let own = String(prefix.dropLast())
    let keys: [StoredItem] = try await items(under: prefix, and: own, at: revision)
    guard var first: Int64 = keys.map(\.modRevision).max() else { return nil }
    // Since the last put, keys were only deleted. The last deletion left the present number.
    var last: Int64 = revision
    let span = KeySpan(prefix: prefix.utf8)
    let present: Int = try await count(in: span, at: revision)
    while first < last {
      let middle: Int64 = (first + last) / 2
      if try await count(in: span, at: middle) == present {
        last = middle
      } else {
        first = middle + 1
      }
    }
    return try await entry(at: first).flatMap { knows($0.source) ? first : nil }
  }

  private func items(under prefix: String, and key: String?, at revision: Int64) async throws
    -> [StoredItem]
  {
    let below: [StoredItem] = try await items(
      in: KeySpan(prefix: prefix.utf8), at: revision, limit: ConsoleLimits.records)
    guard let key, !key.isEmpty else { return below }
    return try await below + items(in: KeySpan(key: Array(key.utf8)), at: revision, limit: 1)
  }
}
