import RecordModel
import Records
import StoreModel

extension Viewer {
  /// Answers `consumers?offset`: a page of all consumers, compared with the live keys.
  func allConsumers(from offset: Int, overlapping span: KeySpan = .all) async throws -> ConsumerList
  {
    let records: [ConsumerRecord] = try await addingCommits(
      to: consumerRecords().filter {
        $0.follows(key: span.start) || span.contains(Array($0.prefix.utf8)) || span == .all
      })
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
    let page: [ConsumerRow] = try rows.fitting()
    return ConsumerList(
      totals: ["all": ConsumerRecord.countInstances(of: records)], consumers: page,
      next: start + page.count < ordered.count ? start + page.count : nil)
  }

  func addingCommits(to consumers: [ConsumerRecord]) async throws -> [ConsumerRecord] {
    try await records.addingCommits(to: consumers, of: sources.map(\.name))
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
