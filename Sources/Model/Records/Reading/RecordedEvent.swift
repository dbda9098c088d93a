import RecordModel

/// An event of a source, read from the records in the store.
package struct RecordedEvent: Encodable, Sendable {
  package var revision: Int64
  package var source: String
  /// `applied`, `refused`, `rejected`, `corrected`, `restored`, `suspended`, `resumed`, `retired`, or the new state
  /// of the source.
  package var event: String
  package var commit: String?
  package var by: String?
  /// Time of the event (RFC 3339). For a commit in a record without it, the committer's time.
  package var time: String
  /// Text for people, on one line.
  package var message: String
}

extension RecordedEvent {
  /// Creates the event of a record.
  ///
  /// - Returns: nil for a record that is not an event.
  package init?(_ stored: SourceRecord) {
    self.init(revision: stored.revision, source: stored.source, event: "", time: "", message: "")
    switch stored.content {
    case .commit(let record):
      let facts = record.facts
      set(
        "applied", facts.commit, record.mainContribution.facts.changeAuthor.name,
        record.appliedAt ?? facts.committer.time)
      message = oneLine(facts.title)
    case .refusal(let record):
      let facts = record.facts
      set(
        "refused", facts.commit, facts.changeAuthor.name, record.refusedAt ?? facts.committer.time)
      message = record.findings.first.map { oneLine("\($0.file):\($0.line): \($0.message)") } ?? ""
    case .rejection(let commit, let record):
      set("rejected", commit, record.by, record.time)
      message = oneLine(record.reason)
    case .correction(let record):
      set(record.isRefresh == true ? "refreshed" : "corrected", record.commit, nil, record.time)
      message = oneLine(shortList(of: record.keys.map(\.key), limit: 1))
      if let emergency: EmergencyRecord = record.emergency {
        set("restored", record.commit, emergency.by, record.time)
        message = oneLine(emergency.reason)
      }
    case .suspension(let record):
      set(record.isSuspended ? "suspended" : "resumed", nil, record.by, record.time)
      message = oneLine(record.reason)
    case .state(let record):
      // A suspension has its own record, which also names the operator.
      if record.kind == .suspended { return nil }
      set(record.kind.rawValue, nil, nil, record.since)
      message = oneLine(record.message)
    case .registration(let record):
      guard let retirement = record.retirement else { return nil }
      set("retired", nil, retirement.by, retirement.time)
      message = oneLine(retirement.reason)
    case .access, .head, .lease, .presence, .ring: return nil
    }
  }

  private mutating func set(_ event: String, _ commit: CommitID?, _ by: String?, _ time: String) {
    self.event = event
    self.commit = commit?.text
    self.by = by.map { oneLine($0) }
    self.time = time
  }
}
