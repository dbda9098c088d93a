import ConfigModel

/// An event of a source, read from the records in the store.
public struct RecordedEvent: Encodable, Sendable {
  public var revision: Int64
  public var source: String
  /// `applied`, `refused`, `rejected`, `corrected`, `suspended`, `resumed`, or the new state of the
  /// source.
  public var event: String
  public var commit: String?
  public var by: String?
  /// Time of the event (RFC 3339). For a commit in a record without it, the committer's time.
  public var time: String
  /// Text for people, on one line.
  public var message: String
}

extension RecordedEvent {
  /// Decodes the event from a record.
  ///
  /// - Returns: nil for a record that is not an event.
  init?(_ entry: SourceRecords.Entry) throws {
    func decode<Record: Decodable>(_ type: Record.Type) throws -> Record {
      try ReservedKeys.decode(from: entry.item.value)
    }
    self.init(
      revision: entry.item.modRevision, source: entry.key.source, event: "", time: "", message: "")
    switch entry.key.kind {
    case .commits:
      let record = try decode(CommitRecord.self)
      let facts = record.facts
      set("applied", facts.commit, facts.author.name, record.appliedAt ?? facts.committer.time)
      message = oneLine(facts.subject)
    case .refused:
      let record = try decode(RefusalRecord.self)
      let facts = record.facts
      set("refused", facts.commit, facts.author.name, record.refusedAt ?? facts.committer.time)
      message = record.findings.first.map { oneLine("\($0.file):\($0.line): \($0.message)") } ?? ""
    case .rejected:
      let record = try decode(RejectionRecord.self)
      set("rejected", CommitID(entry.key.item), record.by, record.time)
      message = oneLine(record.reason)
    case .corrections:
      let record = try decode(CorrectionRecord.self)
      set(record.isRefresh == true ? "refreshed" : "corrected", record.commit, nil, record.time)
      let more = record.keys.count > 1 ? " and \(record.keys.count - 1) more" : ""
      message = oneLine((record.keys.first?.key ?? "") + more)
    case .suspension:
      let record = try decode(SuspensionRecord.self)
      set(record.isSuspended ? "suspended" : "resumed", nil, record.by, record.time)
      message = oneLine(record.reason)
    case .state:
      let record = try decode(StateRecord.self)
      // A suspension has its own record, which also names the operator.
      if record.kind == .suspended { return nil }
      set(record.kind.rawValue, nil, nil, record.since)
      message = oneLine(record.message)
    case .access, .head, .lease, .ring: return nil
    }
  }

  private mutating func set(_ event: String, _ commit: CommitID?, _ by: String?, _ time: String) {
    self.event = event
    self.commit = commit?.text
    self.by = by.map { oneLine($0) }
    self.time = time
  }
}
