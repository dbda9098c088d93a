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

  package func save(_ record: BackupRecord) async throws {
    _ = try await put(Array(BackupRecord.key.utf8), ReservedKeys.encode(record))
  }
}
