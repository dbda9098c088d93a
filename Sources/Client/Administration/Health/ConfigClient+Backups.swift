package import ConfigSyncClient
import RecordModel
package import Records
import StoreModel

extension ConfigClient {
  /// Returns the record of the scheduled backups; nil if they aren't monitored.
  package func backupRecord(_ consistency: ClientConsistency = .linearizable) async throws
    -> BackupRecord?
  {
    try await range(.key(Array(BackupRecord.key.utf8)), consistency).items.first.map {
      BackupRecord(stored: $0.value)
    }
  }

  /// Adds an attempt to the record, which other hosts may be writing, too.
  package func record(
    _ attempt: BackupRecord.Attempt, hasFailed: Bool, expectedWithin maxAge: Duration, now: Int64,
    attempts: Int = 5
  ) async throws {
    let key = Array(BackupRecord.key.utf8)
    for _ in 0..<attempts {
      let stored: ClientItem? = try await range(.key(key)).items.first
      var record: BackupRecord =
        stored.map { BackupRecord(stored: $0.value) }
        ?? BackupRecord(expectedWithin: maxAge, now: now)
      record.add(attempt, hasFailed: hasFailed, expectedWithin: maxAge, now: now)
      let transaction = ClientTransaction(
        fences: [(key, stored?.modRevision ?? 0)], puts: [(key, try ReservedKeys.encode(record))],
        deletes: [])
      if try await commit(transaction) != nil { return }
    }
    throw StoreFailure.unavailable("other hosts keep changing the record")
  }

  package func save(_ record: BackupRecord) async throws {
    _ = try await put(Array(BackupRecord.key.utf8), ReservedKeys.encode(record))
  }
}
