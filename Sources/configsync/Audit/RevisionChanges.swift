import Administration
import Compiler
import ConfigSyncClient
import RecordModel
import Records
import StoreModel

/// The keys that one revision changed: from the store's history, or from its record if that was compacted.
struct RevisionChanges: Sendable {
  @dynamicMemberLookup
  struct Change: Sendable {
    fileprivate let past: PastChange
    var types: TypeChange?
    /// The values for output, which `redact` sets.
    fileprivate(set) var shownOld = PrintedPastValue(.absent, shownAs: nil)
    fileprivate(set) var shownNew = PrintedPastValue(.absent, shownAs: nil)

    subscript<Value>(dynamicMember member: KeyPath<PastChange, Value>) -> Value {
      past[keyPath: member]
    }
  }

  /// Ascending by key if the revision was compacted.
  private(set) var changes: [Change] = []
  let isCompacted: Bool
  /// False if the revision may have changed further keys.
  private(set) var isComplete: Bool = true
  private var store: ReadableStore

  /// True if only the ranges that the user may read were examined.
  var isRestricted: Bool { store.ranges != nil }

  /// - Parameters:
  ///   - entry: the revision's entry in the audit trail; nil if it has none.
  ///   - hasRecord: true if the revision wrote any record.
  ///   - isWanted: selects the keys.
  init(
    at revision: Int64, now: Int64, entry: AuditEntry?, hasRecord: Bool, user: String,
    in client: ConfigClient, compiling compile: @escaping HistoryReader.Compile,
    where isWanted: ([UInt8]) -> Bool = { _ in true }
  ) async throws {
    store = ReadableStore(
      client: client,
      compacted: try await client.compactedRevision(
        probing: Array(ReservedKeys.sources.utf8), upTo: now))
    // The changes of the compacted revision itself have lost their previous values, too.
    isCompacted = revision <= store.compacted
    do {
      try await read(revision, entry, hasRecord: hasRecord, compile, where: isWanted)
    } catch let error as ClientError where error.cause == .permissionDenied {
      store.ranges = try await client.readableRanges(user: user).filter {
        !ReservedKeys.contains($0.start)
      }
      try await read(revision, entry, hasRecord: hasRecord, compile, where: isWanted)
      // Of a manual write that the user may not see, there is nothing to show.
      if changes.isEmpty, !hasRecord { throw error }
    }
  }

  private mutating func read(
    _ revision: Int64, _ entry: AuditEntry?, hasRecord: Bool,
    _ compile: @escaping HistoryReader.Compile, where isWanted: ([UInt8]) -> Bool
  ) async throws {
    var found: [PastChange] = []
    if !isCompacted {
      found = try await store.changes(at: revision, hasRecord: hasRecord).filter {
        isWanted($0.key)
      }
    } else if entry != nil || !hasRecord {
      let history = HistoryReader(of: store.client.records(), through: store, compiling: compile)
      (found, isComplete) = try await history.changes(at: revision, entry: entry)
      // This read also checks that the user may read the recorded keys.
      found = try await history.addingValues(to: found.filter { isWanted($0.key) }, at: revision) {
        guard let entry else { return HistoryReader.CommitKeys() }
        return try await history.keys(around: entry)
      }
    }
    changes = found.map { Change(past: $0, types: entry?.typeChange(of: $0.key)) }
  }

  /// Hides secrets.
  ///
  /// - Returns: the origin of each change.
  mutating func prepareOutput(at revision: Int64, entry: AuditEntry?) async throws
    -> [PrintedCommit]
  {
    let records: RecordReader = store.client.records()
    // A manual write may have replaced a secret of any source.
    let sources: [String] =
      if let entry { [entry.source] } else { try await records.sources() }
    try await redact(
      given: records.lineage(of: records.commits(at: [revision]).values, andHeadsOf: sources))
    return try await store.client.changes(
      behind: changes.map { KeyVersion(key: $0.key, revision: revision) },
      among: entry.map { [revision: $0] } ?? [:])
  }

  /// Sets the values for output. A key that the store encrypts now may still have the same value.
  private mutating func redact(given lineage: SourceLineage) async throws {
    let keys: [[UInt8]] = changes.map(\.key).sorted { $0.lexicographicallyPrecedes($1) }
    guard let first = keys.first, let last = keys.last else { return }
    let encrypted = Set(
      try await store.items(in: KeySpan(from: first, to: last + [0]), at: 0)
        .filter { $0.value == PastValue.redacted }.map(\.key))
    let shown: [[VisibleValue?]] = Redactor { encrypted.contains($0) || lineage.hasSecret(at: $0) }
      .redact(changes.map { ($0.key, [$0.old.redactable, $0.new.redactable]) })
    for (index, change) in changes.enumerated() {
      changes[index].shownOld = PrintedPastValue(change.old, shownAs: shown[index][0])
      changes[index].shownNew = PrintedPastValue(change.new, shownAs: shown[index][1])
    }
  }
}

extension RevisionChanges.Change {
  /// The lines that `show` prints.
  var lines: [String] {
    let (old, new) = (past.old, past.new)
    let name: String = printableLine(past.key)
    guard old == .compacted || new == .compacted else {
      return ValueChange(old: shownOld.value, new: shownNew.value, types: types).lines(
        key: name, .plain)
    }
    if old == .absent { return ["+ \(name) = \(shownNew.excerpt)"] }
    if new == .absent { return ["- \(name) = \(shownOld.excerpt)"] }
    if past.mayBeNew, old == .compacted {
      return ["~ \(name) = \(shownNew.excerpt) (added or changed)"]
    }
    return ["~ \(name): \(shownOld.excerpt) → \(shownNew.excerpt)"]
  }
}
