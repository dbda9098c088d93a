package import RecordModel

/// A revision that a reconciler made, with the record that explains it.
package struct AuditEntry: Sendable {
  package enum Event: Sendable {
    case applied(CommitRecord)
    case refused(RefusalRecord)
    case restored(CorrectionRecord)
  }

  package let source: String
  package let revision: Int64
  package let event: Event
  /// True if the commit was applied again later. The record's counts and time are those of that application.
  package let isReapplied: Bool

  package var applied: CommitRecord? {
    if case .applied(let record) = event { record } else { nil }
  }
  package var refusal: RefusalRecord? {
    if case .refused(let record) = event { record } else { nil }
  }
  package var correction: CorrectionRecord? {
    if case .restored(let record) = event { record } else { nil }
  }
  /// True if the commit doesn't concern the source. Lists for people leave it out by default.
  package var isUnrelated: Bool { applied?.isUnrelated == true || refusal?.isUnrelated == true }
  package var facts: CommitFacts? { applied?.facts ?? refusal?.facts }

  package init(source: String, revision: Int64, event: Event, isReapplied: Bool = false) {
    self.source = source
    self.revision = revision
    self.event = event
    self.isReapplied = isReapplied
  }

  /// The time of the revision in the format of RFC 3339; nil if the record lacks it.
  package var time: String? {
    guard isReapplied else { return applied?.appliedAt ?? refusal?.refusedAt ?? correction?.time }
    return applied?.changes?.earlier?.first { $0.revision == revision }?.appliedAt
  }

  /// The time of the revision, or else of its commit, in seconds since 1970.
  package var seconds: Int64? { (time ?? facts?.committer.time).flatMap(secondsSince1970) }

  /// The commit whose values the revision wrote; nil for a refusal.
  package var writtenCommit: CommitID? { applied?.facts.commit ?? correction?.commit }

  /// The files that the revision's values come from; nil for a refusal.
  package var files: LiveFiles? {
    applied?.files ?? correction?.files ?? writtenCommit.map { LiveFiles($0) }
  }

  /// The keys that the revision changed.
  ///
  /// - Complexity: O(*n* log *n*) in these keys.
  package var changedKeys: ChangedKeys {
    switch event {
    case .refused: return ChangedKeys([])
    case .restored(let record): return ChangedKeys(record)
    case .applied(let record):
      guard isReapplied else { return ChangedKeys(record) }
      let list: [String]? = record.changes?.earlier?.first { $0.revision == revision }?.keys
      return list.flatMap(ChangedKeys.init(decoding:))
        ?? ChangedKeys(unknownUnder: Array(record.path.inside.utf8))
    }
  }
}

extension SourceRecord {
  /// The entries of the record, oldest first. Only commits, refusals and corrections have any.
  package var entries: [AuditEntry] {
    let event: AuditEntry.Event
    switch content {
    case .commit(let record): event = .applied(record)
    case .refusal(let record): event = .refused(record)
    case .correction(let record): event = .restored(record)
    default: return []
    }
    return revisions.map {
      AuditEntry(source: source, revision: $0, event: event, isReapplied: $0 != revision)
    }
  }
}
