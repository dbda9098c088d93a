package import RecordModel
import Records

extension ConfigClient {
  /// Returns the commit that gave a prefix the keys that it had at a revision; nil if none did, as after a manual write.
  ///
  /// - Throws: `ClientError`, also if the user may not read the records of sources.
  package func commit(ofKeysUnder prefix: String, key: String? = nil, at revision: Int64)
    async throws -> CommitID?
  {
    var record = ConsumerRecord(instance: "", prefix: prefix)
    record.key = key
    record.accepted = ConsumerRecord.Position(revision: revision, keys: 0, since: "")
    return try await RecordReader(EtcdRecordStore(self, reading: .linearizable))
      .addingCommits(to: [record])[0].commits?.running?.commit
  }
}
