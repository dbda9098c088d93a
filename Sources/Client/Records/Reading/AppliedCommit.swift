package import ConfigModel

/// A commit that was applied, as recorded in the store.
package struct AppliedCommit: Sendable {
  package var source: String
  /// Revision of the last application.
  package var revision: Int64
  package var record: CommitRecord
  /// Facts of refused commits whose changes were applied with this one, by changed key.
  private let credits: [String: CommitFacts]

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
    let credits = (record.credits ?? []).flatMap { credit in credit.keys.map { ($0, credit.facts) }
    }
    self.credits = Dictionary(credits) { first, _ in first }
  }

  /// Returns this commit with the facts of the commit that changed `key`. They differ if a refused
  /// commit changed the key and this commit brought the change into the store.
  package func credited(for key: [UInt8]) -> AppliedCommit {
    guard !credits.isEmpty, let facts = credits[String(decoding: key, as: UTF8.self)] else {
      return self
    }
    var credited = self
    credited.record.facts = facts
    return credited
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
