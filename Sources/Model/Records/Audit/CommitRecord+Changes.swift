package import RecordModel

extension CommitRecord {
  /// Lists the changed keys, unless the record already implies them. Most records do, and stay small.
  package mutating func list(_ keys: ChangedKeys) {
    if ChangedKeys(self) != keys { changes?.keys = keys.encoded }
  }

  /// Keeps the revisions and keys of the commit's earlier applications, whose record this one replaces.
  package mutating func add(applications previous: StoredRecord) {
    earlier = Array(previous.appliedRevisions.suffix(CommitRecord.earlierLimit))
    // The keys of a corrupt record are lost.
    let entries: [AuditEntry] = (try? previous.decoded())?.entries ?? []
    // The same files bring the same values back.
    cancels = entries.last?.applied?.cancels
    var kept: [ChangesRecord.Application] = []
    var bytes: Int = 0
    for entry in entries.suffix(CommitRecord.earlierLimit).reversed() {
      let keys: ChangedKeys = entry.changedKeys
      guard keys.isComplete else { continue }
      let list: [String] = keys.encoded
      bytes += list.reduce(0) { $0 + $1.utf8.count }
      guard bytes <= ChangesRecord.namedBytes else { break }
      kept.append(ChangesRecord.Application(revision: entry.revision, keys: list))
      kept[kept.count - 1].appliedAt = entry.time
    }
    changes?.earlier = kept.isEmpty ? nil : kept.reversed()
  }
}
