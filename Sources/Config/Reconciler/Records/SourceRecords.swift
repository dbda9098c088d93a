public import ConfigModel

/// The records that reconcilers and operators have written about all sources, as they were at one
/// revision of the store.
public struct SourceRecords: Sendable {
  /// A record whose value is not decoded yet.
  struct Entry: Sendable {
    var key: RecordKey
    var item: StoredItem
  }

  let entries: [Entry]
  private let reportDamage: @Sendable (_ key: String) -> Void

  /// Reads the records.
  ///
  /// - Parameter reportDamage: gets the key of each record that can't be decoded. Such a record does
  ///   not hide the others.
  public init(
    from target: some ConfigTarget, reportDamage: @escaping @Sendable (_ key: String) -> Void
  ) async throws {
    self.init(
      try await target.items(under: Array(ReservedKeys.sources.utf8)), reportDamage: reportDamage)
  }

  public init(
    _ items: [StoredItem], reportDamage: @escaping @Sendable (_ key: String) -> Void = { _ in }
  ) {
    entries = items.compactMap { item in RecordKey(item.key).map { Entry(key: $0, item: item) } }
    self.reportDamage = reportDamage
  }

  /// The names of all sources that have a record, sorted.
  public var sources: [String] { Set(entries.map(\.key.source)).sorted() }

  /// All applied commits, newest first.
  public var commits: [AppliedCommit] {
    decoded(.commits) { entry in
      AppliedCommit(
        source: entry.key.source, revision: entry.item.modRevision,
        firstRevision: entry.item.createRevision,
        record: try ReservedKeys.decode(from: entry.item.value))
    }.sorted { $0.revision > $1.revision }
  }

  /// The commit that is responsible for each revision: the commit that was applied at the revision,
  /// or the commit whose values were restored at it after a change by another client.
  public var commitsByRevision: [Int64: AppliedCommit] {
    let commits = commits
    var found = Dictionary(commits.map { ($0.revision, $0) }) { first, _ in first }
    for commit in commits {
      for revision in [commit.firstRevision] + (commit.record.earlier ?? [])
      where found[revision] == nil { found[revision] = commit }
    }
    let corrections = decoded(.corrections) { entry in
      (
        entry.key.source, entry.item.modRevision,
        try ReservedKeys.decode(CorrectionRecord.self, from: entry.item.value)
      )
    }
    for (source, revision, record) in corrections where found[revision] == nil {
      found[revision] = commits.first {
        $0.source == source && $0.record.facts.commit == record.commit
      }
      // The restored values became live at the correction, not when the commit was applied.
      found[revision]?.record.appliedAt = record.time
    }
    return found
  }

  /// All refused commits, newest first.
  public var refusals: [RefusedCommit] {
    decoded(.refused) { entry in
      RefusedCommit(
        source: entry.key.source, revision: entry.item.modRevision,
        record: try ReservedKeys.decode(from: entry.item.value))
    }.sorted { $0.revision > $1.revision }
  }

  /// The commits that operators have rejected, by source.
  public var rejections: [String: Set<CommitID>] {
    Dictionary(grouping: entries.filter { $0.key.kind == .rejected }, by: \.key.source)
      .mapValues { Set($0.compactMap { CommitID($0.key.item) }) }
  }

  /// The last applied commit of each source, by source, and the revision at which it was applied.
  public var heads: [String: (commit: CommitID, revision: Int64)] {
    let heads = entries.filter { $0.key.kind == .head }.compactMap { entry in
      CommitID(String(decoding: entry.item.value, as: UTF8.self)).map { commit in
        (entry.key.source, (commit: commit, revision: entry.item.modRevision))
      }
    }
    return Dictionary(heads) { first, _ in first }
  }

  /// The state of each source that is not running, by source.
  public var states: [String: StateRecord] {
    var states: [String: StateRecord] = [:]
    for (source, record) in decoded(
      .state, { ($0.key.source, try ReservedKeys.decode(StateRecord.self, from: $0.item.value)) })
    where record.kind != .running {
      states[source] = record
    }
    let suspensions = decoded(.suspension) { entry in
      (
        entry.key.source, try ReservedKeys.decode(SuspensionRecord.self, from: entry.item.value)
      )
    }
    // A suspension holds at once, while the state changes only when a reconciler runs.
    for (source, record) in suspensions {
      if record.isSuspended {
        states[source] = StateRecord(
          .suspended, "by \(record.by): \(record.reason)", since: record.time)
      } else if states[source]?.kind == .suspended {
        states[source] = nil
      }
    }
    return states
  }

  /// The reconciler that has the lease of each source, by source.
  public var leaseHolders: [String: String] {
    let holders = entries.filter { $0.key.kind == .lease }
      .map { ($0.key.source, String(decoding: $0.item.value, as: UTF8.self)) }
    return Dictionary(holders) { first, _ in first }
  }

  /// Returns the record that the program wrote at a revision; nil if there is none.
  public func event(at revision: Int64) -> RecordedEvent? {
    entries.lazy.filter { $0.item.modRevision == revision }.compactMap { event(of: $0) }.first
  }

  /// Returns the changes of what users may do that the program made at a revision: the first
  /// `AccessDifference.recorded`.
  public func accessChanges(at revision: Int64) -> [AccessDifference] {
    for entry in entries where entry.item.modRevision == revision {
      let bytes = entry.item.value
      let changes: [AccessDifference]? =
        switch entry.key.kind {
        case .commits: (try? ReservedKeys.decode(CommitRecord.self, from: bytes))?.access
        case .corrections: (try? ReservedKeys.decode(CorrectionRecord.self, from: bytes))?.access
        default: nil
        }
      if let changes { return changes }
    }
    return []
  }

  /// Returns the newest events of all sources, newest first. A record that was written several
  /// times gives one event, for its last write.
  public func events(atMost limit: Int) -> [RecordedEvent] {
    // Most records are commits. Decode only as many as are needed.
    var events: [RecordedEvent] = []
    for entry in entries.sorted(by: { $0.item.modRevision > $1.item.modRevision })
    where events.count < limit {
      if let event = event(of: entry) { events.append(event) }
    }
    return events
  }

  private func event(of entry: Entry) -> RecordedEvent? {
    do {
      return try RecordedEvent(entry)
    } catch {
      reportDamage(String(decoding: entry.item.key, as: UTF8.self))
      return nil
    }
  }

  private func decoded<Value>(
    _ kind: RecordKey.Kind, _ decode: (Entry) throws -> Value
  ) -> [Value] {
    entries.filter { $0.key.kind == kind }.compactMap { entry in
      do {
        return try decode(entry)
      } catch {
        reportDamage(String(decoding: entry.item.key, as: UTF8.self))
        return nil
      }
    }
  }
}
