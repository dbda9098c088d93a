import Administration
import Compiler
import ConfigSyncClient
import Daemon
import RecordModel
import Records
import StoreModel

/// The keys that one revision changed: from the store's history, or from its record if that was compacted.
struct RevisionChanges: Sendable {
  struct Change: Sendable {
    let key: [UInt8]
    var old: PastValue
    var new: PastValue
    /// True if it is unknown whether the key existed before.
    var mayBeNew: Bool = false
    var types: TypeChange?
    /// The values for output, which `redact` sets.
    fileprivate(set) var shownOld = PrintedPastValue(.absent, shownAs: nil)
    fileprivate(set) var shownNew = PrintedPastValue(.absent, shownAs: nil)
  }

  /// Ascending by key if the revision was compacted.
  private(set) var changes: [Change] = []
  private(set) var isCompacted: Bool = false
  /// False if the revision may have changed further keys.
  private(set) var isComplete: Bool = true
  /// True if only the ranges that the user may read were examined.
  private(set) var isRestricted: Bool = false
  /// Ranges that hold all changed keys that the user may read.
  private var ranges: [KeySpan] = []

  /// - Parameters:
  ///   - entry: the revision's entry in the audit trail; nil if it has none.
  ///   - hasRecord: true if the revision wrote any record.
  init(
    at revision: Int64, now: Int64, entry: AuditEntry?, hasRecord: Bool, user: String,
    in client: ConfigClient
  ) async throws {
    let compacted: Int64 = try await client.compactedRevision(
      probing: Array(ReservedKeys.sources.utf8), upTo: now)
    do {
      try await readAll(
        at: revision, compacted: compacted, entry: entry, hasRecord: hasRecord, in: client)
    } catch let error as ClientError where error.cause == .permissionDenied {
      ranges = try await client.readableRanges(user: user).filter {
        !ReservedKeys.contains($0.start)
      }
      guard !ranges.isEmpty else { throw error }
      try await readRanges(
        at: revision, compacted: compacted, recorded: entry?.changedKeys, in: client)
      // An empty list would suggest that the revision changed nothing.
      let changedAnyKey: Bool = entry.map { $0.changedKeys != ChangedKeys([]) } ?? !hasRecord
      if changes.isEmpty, changedAnyKey { throw error }
    }
  }

  /// Compares each range before and after the revision. A watch would not end in a range without a change.
  private mutating func readRanges(
    at revision: Int64, compacted: Int64, recorded: ChangedKeys?, in client: ConfigClient
  ) async throws {
    isRestricted = true
    isCompacted = revision <= compacted
    var byKey: [[UInt8]: Change] = [:]
    for span in ranges {
      let after: [ClientItem] = try await Self.items(
        in: span, at: max(revision, compacted), of: client)
      if isCompacted {
        for change in recorded?.listed ?? [] where span.contains(change.key) {
          byKey[change.key] = Change(change)
        }
      } else {
        let unchanged = Set(after.filter { $0.modRevision < revision }.map(\.key))
        for item in try await Self.items(in: span, at: revision - 1, of: client)
        where !unchanged.contains(item.key) {
          byKey[item.key] = Change(key: item.key, old: .stored(item.value), new: .absent)
        }
      }
      for item in after where item.modRevision == revision {
        let old: PastValue =
          item.createRevision == revision ? .absent : byKey[item.key]?.old ?? .compacted
        byKey[item.key] = Change(key: item.key, old: old, new: .stored(item.value))
      }
    }
    changes = byKey.values.filter { !ReservedKeys.contains($0.key) }.sorted {
      $0.key.lexicographicallyPrecedes($1.key)
    }
    isComplete = !isCompacted || recorded?.isComplete == true
  }

  private mutating func readAll(
    at revision: Int64, compacted: Int64, entry: AuditEntry?, hasRecord: Bool,
    in client: ConfigClient
  ) async throws {
    // The changes of the compacted revision itself have lost their previous values, too.
    guard revision <= compacted else {
      changes = try await client.changes(at: revision, hasRecord: hasRecord).map { event in
        Change(
          key: event.key, old: event.previous.map(PastValue.stored) ?? .absent,
          new: event.kind == .put ? .stored(event.value) : .absent)
      }
      return
    }
    isCompacted = true
    let recorded: ChangedKeys? = entry?.changedKeys ?? (hasRecord ? ChangedKeys([]) : nil)
    if recorded == ChangedKeys([]) { return }
    var byKey: [[UInt8]: Change] = [:]
    for change in recorded?.listed ?? [] { byKey[change.key] = Change(change) }
    var prefix: [UInt8] = []
    // This read also checks that the user may read the recorded keys.
    let survivors: [ClientItem] = try await client.readingAllKeys { all in
      prefix = recorded.flatMap { $0.prefix.isEmpty ? nil : $0.prefix } ?? all
      return try await Self.items(
        in: KeySpan(prefix: prefix), writtenAt: revision, at: compacted, of: client)
    }
    ranges = [KeySpan(prefix: prefix)]
    for item in survivors where !ReservedKeys.contains(item.key) {
      let old: PastValue = item.createRevision == revision ? .absent : .compacted
      byKey[item.key] = Change(key: item.key, old: old, new: .stored(item.value))
    }
    changes = byKey.values.filter { $0.key.starts(with: prefix) }
      .sorted { $0.key.lexicographicallyPrecedes($1.key) }
    let counts: CommitRecord.Counts? = entry?.isReapplied == false ? entry?.applied?.counts : nil
    isComplete =
      recorded?.isComplete == true || counts.map { $0.puts + $0.deletes } == changes.count
  }

  /// Drops the changes of other keys.
  mutating func keep(where isWanted: ([UInt8]) -> Bool) { changes.removeAll { !isWanted($0.key) } }

  /// Recovers compacted values, and hides secrets.
  ///
  /// - Returns: the origin of each change.
  mutating func prepareOutput(
    at revision: Int64, entry: AuditEntry?, history: HistoryReader, in client: ConfigClient
  ) async throws -> [PrintedCommit] {
    let records: RecordReader = client.records()
    if isCompacted, let entry { try await recover(entry, by: history) }
    // A manual write may have replaced a secret of any source.
    let sources: [String] =
      if let entry { [entry.source] } else { try await records.sources() }
    try await redact(
      given: records.lineage(of: records.commits(at: [revision]).values, andHeadsOf: sources),
      in: client)
    addTypes(from: entry)
    return try await client.changes(
      behind: changes.map { KeyVersion(key: $0.key, revision: revision) },
      among: entry.map { [revision: $0] } ?? [:])
  }

  /// Replaces compacted values with those in Git.
  private mutating func recover(_ entry: AuditEntry, by reader: HistoryReader) async throws {
    guard changes.contains(where: { $0.old == .compacted || $0.new == .compacted }) else { return }
    let keys: HistoryReader.CommitKeys = try await reader.keys(around: entry)
    for (index, change) in changes.enumerated() {
      changes[index].old = change.old.recovering(change.key, from: keys.before)
      changes[index].new = change.new.recovering(change.key, from: keys.after)
    }
  }

  /// Adds the changes of type that the revision's record lists.
  private mutating func addTypes(from entry: AuditEntry?) {
    for (index, change) in changes.enumerated() {
      changes[index].types = entry?.typeChange(of: change.key)
    }
  }

  /// Sets the values for output. A key that the store encrypts now may still have the same value.
  private mutating func redact(given lineage: SourceLineage, in client: ConfigClient) async throws {
    let keys: [[UInt8]] = changes.map(\.key).sorted { $0.lexicographicallyPrecedes($1) }
    guard let first = keys.first, let last = keys.last else { return }
    let span = KeySpan(from: first, to: last + [0])
    var encrypted: Set<[UInt8]> = []
    for part in isRestricted ? ranges.compactMap(span.within) : [span] {
      encrypted.formUnion(
        try await Self.items(in: part, at: 0, of: client).filter { $0.value == PastValue.redacted }
          .map(\.key))
    }
    let shown: [[VisibleValue?]] = Redactor { encrypted.contains($0) || lineage.hasSecret(at: $0) }
      .redact(changes.map { ($0.key, [$0.old.redactable, $0.new.redactable]) })
    for (index, change) in changes.enumerated() {
      changes[index].shownOld = PrintedPastValue(change.old, shownAs: shown[index][0])
      changes[index].shownNew = PrintedPastValue(change.new, shownAs: shown[index][1])
    }
  }

  private static func items(
    in span: KeySpan, writtenAt written: Int64 = 0, at revision: Int64, of client: ConfigClient
  ) async throws -> [ClientItem] {
    var range = ClientFilteredRange(span)
    range.revision = revision
    range.minModRevision = written
    range.maxModRevision = written
    range.secrets = .hidden
    return try await range.read(by: client, consistency: .linearizable).items
  }
}

extension RevisionChanges.Change {
  fileprivate init(_ recorded: ChangedKeys.Change) {
    self.init(
      key: recorded.key, old: recorded.kind == .added ? .absent : .compacted,
      new: recorded.kind == .removed ? .absent : .compacted, mayBeNew: recorded.kind == .written)
  }

  /// The lines that `show` prints.
  var lines: [String] {
    let name: String = printableLine(key)
    guard old == .compacted || new == .compacted else {
      return ValueChange(old: shownOld.value, new: shownNew.value, types: types).lines(
        key: name, .plain)
    }
    if old == .absent { return ["+ \(name) = \(shownNew.excerpt)"] }
    if new == .absent { return ["- \(name) = \(shownOld.excerpt)"] }
    if mayBeNew, old == .compacted { return ["~ \(name) = \(shownNew.excerpt) (added or changed)"] }
    return ["~ \(name): \(shownOld.excerpt) → \(shownNew.excerpt)"]
  }
}
