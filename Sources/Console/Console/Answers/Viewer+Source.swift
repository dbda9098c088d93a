import Foundation
import RecordModel
import Records
import StoreModel

extension Viewer {
  /// The latest request to sync a source.
  struct SyncRow: Encodable {
    var requestedAt: String
    var by: String?
    /// The remaining fields are nil while the request is pending.
    var finishedAt: String?
    var outcome: SyncRecord.Result.Outcome?
    var summary: String?
    var commit: CommitID?
  }

  struct SourcePage: Encodable {
    var source: SourceRow
    var sync: SyncRow?
  }

  /// Answers `source?name`.
  func source(_ query: Query, _ health: HealthTable) async throws -> SourcePage {
    let source: Ledger.Source = try source(named: query.required("name"))
    return try await SourcePage(
      source: row(of: source, in: report(health)), sync: latestSync(of: source.name))
  }

  /// Answers `POST sync {source}`. The request is written as the user, so the store decides who may ask.
  func requestSync(_ query: Query) async throws -> SyncRow {
    let name: String = try source(named: query.required("source")).name
    let request: SyncRecord = SyncRecord(requestedAt: Date().formatted(.iso8601), by: reader.user)
    guard
      try await reader.write(
        ReservedKeys.encode(request), at: ReservedKeys.ring(of: name), over: nil) != nil
    else {
      let user: String = reader.user.map { " for user '\($0)'" } ?? ""
      throw ConsoleError(
        .forbidden, "Permission denied\(user): \(SyncRecord.permissionHint(for: name)).")
    }
    return SyncRow(requestedAt: request.requestedAt, by: request.by)
  }

  func source(named name: String) throws -> Ledger.Source {
    guard let source = sources.first(where: { $0.name == name }) else {
      throw ConsoleError(
        .missing,
        "Source \(oneLine(name, bytes: 100)) was not found, or you don't have permission "
          + "to view it.")
    }
    return source
  }

  private func latestSync(of source: String) async throws -> SyncRow? {
    let key: KeySpan = KeySpan(key: Array(ReservedKeys.ring(of: source).utf8))
    guard let item = try await reader.items(in: key, at: now, limit: 1).first else { return nil }
    var record: SyncRecord = SyncRecord(stored: item.content.bytes)
    // An error may name keys.
    if !readsAll(of: source) { record.result?.reason = nil }
    return SyncRow(
      requestedAt: record.requestedAt, by: record.by.map { oneLine($0) },
      finishedAt: record.result?.finishedAt, outcome: record.result?.outcome,
      summary: record.result?.summary, commit: record.result?.commit)
  }
}
