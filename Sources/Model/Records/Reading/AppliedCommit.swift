package import RecordModel

/// A commit that was applied, as recorded in the store.
package struct AppliedCommit: Sendable {
  package var source: String
  /// Revision of the last application.
  package var revision: Int64
  package var record: CommitRecord

  /// - Returns: nil for another kind of record.
  init?(_ stored: SourceRecord) {
    guard let entry = stored.entries.last else { return nil }
    self.init(entry)
  }

  /// - Returns: nil for another kind of entry.
  package init?(_ entry: AuditEntry) {
    guard let record = entry.applied else { return nil }
    source = entry.source
    revision = entry.revision
    self.record = record
  }
}

/// A commit that the reconciler refused, as recorded in the store.
package struct RefusedCommit: Sendable {
  package var source: String
  package var revision: Int64
  package var record: RefusalRecord

  /// - Returns: nil for another kind of record.
  init?(_ stored: SourceRecord) {
    guard case .refusal(let record) = stored.content else { return nil }
    source = stored.source
    revision = stored.revision
    self.record = record
  }
}
