import ConfigSyncClient
import Daemon
import RecordModel
import Records

extension ConfigClient {
  /// Returns a reader of the records of all sources. Corrupt records are reported and skipped.
  func records(_ consistency: ClientConsistency = .linearizable) -> RecordReader {
    RecordReader(EtcdRecordStore(self, reading: consistency)) { key in
      printError("configsync: the record '\(printableLine(key))' can't be read")
    }
  }

  /// The number of manual writes, latest first, for which the neighboring records are read.
  private static let datedWrites: Int = 200

  /// Returns the commit, process or user behind each version.
  func changes(behind versions: [KeyVersion], among entries: [Int64: AuditEntry]) async throws
    -> [PrintedCommit]
  {
    let origins: [ChangeOrigin] = try await records().origins(of: versions, among: entries)
    var changes: [PrintedCommit] = zip(versions, origins).map {
      PrintedCommit(revision: $0.revision, origin: $1)
    }
    let manual: [Int] = origins.indices.filter { origins[$0].kind == .manual }
    let users: [String?] = try await authors(
      of: manual.map { (versions[$0].key, versions[$0].revision) })
    var bounds: [Int64: TimeBounds] = [:]
    for revision in Set(manual.map { versions[$0].revision }).sorted().suffix(Self.datedWrites) {
      bounds[revision] = try await records().times(around: revision)
    }
    for (index, user) in zip(manual, users) {
      changes[index].user = user
      changes[index].written = bounds[versions[index].revision].flatMap {
        $0.text == nil ? nil : $0
      }
    }
    return changes
  }

  /// Returns what the program's records say of a revision; nil if a client has made it by hand, or if
  /// the records can't be read.
  func event(at revision: Int64) async -> RecordedEvent? {
    let sources = ClientRange.prefix(Array(ReservedKeys.sources.utf8))
    guard let records = try? await range(sources, changedAt: revision).items else { return nil }
    return records.compactMap { try? StoredRecord($0).decoded() }.compactMap(RecordedEvent.init)
      .first
  }
}
