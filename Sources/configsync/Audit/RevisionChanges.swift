import Compiler
import ConfigModel
import ConfigSyncClient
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
  }

  /// Ascending by key if the revision was compacted.
  private(set) var changes: [Change] = []
  private(set) var isCompacted: Bool = false
  /// False if the revision may have changed further keys.
  private(set) var isComplete: Bool = true
  /// A prefix of all changed keys that the user may read.
  private var prefix: [UInt8] = []

  /// - Parameters:
  ///   - entry: the revision's entry in the audit trail; nil if it has none.
  ///   - hasRecord: true if the revision wrote any record.
  init(
    at revision: Int64, now: Int64, entry: AuditEntry?, hasRecord: Bool, in client: ConfigClient
  ) async throws {
    let compacted: Int64 = try await client.compactedRevision(
      probing: Array(ReservedKeys.sources.utf8), upTo: now)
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
    // This read also checks that the user may read the recorded keys.
    let survivors: [ClientItem] = try await client.readingAllKeys { all in
      prefix = recorded.flatMap { $0.prefix.isEmpty ? nil : $0.prefix } ?? all
      return try await RevisionChanges.items(
        under: prefix, writtenAt: revision, at: compacted, in: client)
    }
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

  /// Replaces compacted values with those in Git.
  mutating func recover(
    _ entry: AuditEntry, from git: CommitValues, in client: ConfigClient
  ) async throws {
    guard changes.contains(where: { $0.old == .compacted || $0.new == .compacted }),
      let commit = entry.writtenCommit, let after = await git.keys(of: commit)
    else { return }
    // A correction replaced the values of another client, which Git does not have.
    var before: KeySpace?
    if entry.applied != nil,
      let previous = try await client.records().commit(before: entry.revision, of: entry.source)
    {
      before = await git.keys(of: previous)
    }
    // A store may encrypt a key that Git has in plaintext.
    let live: [ClientItem] = try await client.range(.prefix(prefix), secrets: .hidden).items
    let secrets: Set<[UInt8]> = Set(live.filter { $0.value == PastValue.redacted }.map(\.key))
    for (index, change) in changes.enumerated() {
      let isSecret: Bool = secrets.contains(change.key) || change.new.bytes == PastValue.redacted
      if change.new == .compacted {
        changes[index].new = PastValue(of: change.key, in: after, isSecret: isSecret)
      }
      if change.old == .compacted, let before {
        changes[index].old = PastValue(of: change.key, in: before, isSecret: isSecret)
      }
    }
  }

  /// Adds the changes of type that the revision's record lists.
  mutating func addTypes(from entry: AuditEntry?) {
    for (index, change) in changes.enumerated() {
      changes[index].types = entry?.typeChange(of: change.key)
    }
  }

  /// Redacts the values of keys whose secrets the store holds unencrypted.
  mutating func seal(by lineage: SourceLineage) {
    for (index, change) in changes.enumerated() where lineage.hasSecret(at: change.key) {
      changes[index].old = change.old.sealed
      changes[index].new = change.new.sealed
    }
  }

  private static func items(
    under prefix: [UInt8], writtenAt revision: Int64, at compacted: Int64, in client: ConfigClient
  ) async throws -> [ClientItem] {
    var range: ClientFilteredRange = ClientFilteredRange(KeySpan(prefix: prefix))
    range.revision = compacted
    range.minModRevision = revision
    range.maxModRevision = revision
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
      return ValueChange(old: old.bytes, new: new.bytes, types: types).lines(key: name, .plain)
    }
    if old == .absent { return ["+ \(name) = \(new.excerpt)"] }
    if new == .absent { return ["- \(name) = \(old.excerpt)"] }
    if mayBeNew, old == .compacted { return ["~ \(name) = \(new.excerpt) (added or changed)"] }
    return ["~ \(name): \(old.excerpt) → \(new.excerpt)"]
  }
}
