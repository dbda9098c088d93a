import ConfigModel
import Reconciler

/// The decoded records of all sources at one revision. All users share it, and `Viewer` decides which part
/// each of them sees.
struct Ledger: Sendable {
  static let span = KeySpan(prefix: ReservedKeys.sources.utf8)
  /// The number of revisions past which reading all records costs less than finding the changed ones.
  private static let catchUp: Int64 = 10_000

  struct Entry: Sendable {
    enum Event: Sendable {
      case applied(CommitRecord)
      case refused(RefusalRecord)
      case restored(CorrectionRecord)
    }

    var source: String
    var revision: Int64
    var event: Event

    var applied: CommitRecord? { if case .applied(let record) = event { record } else { nil } }
    var refusal: RefusalRecord? { if case .refused(let record) = event { record } else { nil } }
    var facts: CommitFacts? { applied?.facts ?? refusal?.facts }
  }

  struct Source: Sendable {
    var name: String
    var head: Entry?
    /// The newest refusal after the head that no operator has settled.
    var refused: Entry?
    var state: StateRecord?
    var daemon: String?

    /// The folder of its keys; all keys before its first commit.
    var prefix: String { head?.applied?.path.inside ?? "" }
  }

  private(set) var revision: Int64 = 0
  /// The revision at which the last change of a record was seen.
  private(set) var changedAt: Int64 = 0
  /// All entries, newest first.
  private(set) var entries: [Entry] = []
  private(set) var byRevision: [Int64: Entry] = [:]
  private(set) var sources: [Source] = []
  private(set) var revertedBy: [CommitID: CommitID] = [:]
  /// The keys and folders that have ever had a secret in clear text.
  private var clearSecrets: Set<KeyBytes> = []
  private var decoded: [KeyBytes: Entry] = [:]
  private var others: [KeyBytes: StoredItem] = [:]

  /// Reads the records that have changed.
  mutating func update(by reader: any StoreReader) async throws {
    guard reader.revision != revision else { return }
    let isNear = revision > 0 && (1...Ledger.catchUp).contains(reader.revision - revision)
    // After a compaction the changes are unknown, and all records are read.
    let changes =
      isNear
      ? try? await reader.changes(in: Ledger.span, after: revision, through: reader.revision) : nil
    revision = reader.revision
    if changes?.isEmpty == true { return }
    if changes == nil { (decoded, others) = ([:], [:]) }
    for change in changes ?? [] { (decoded[change.key], others[change.key]) = (nil, nil) }
    for span in changes?.map({ KeySpan(key: $0.key) }) ?? [Ledger.span] {
      for item in try await reader.items(in: span, at: revision, limit: ConsoleLimits.records + 1) {
        take(item, from: reader)
      }
    }
    guard decoded.count + others.count <= ConsoleLimits.records else {
      throw ConsoleError(
        .unavailable, "The store has more than \(ConsoleLimits.records) records of commits.")
    }
    changedAt = revision
    index()
  }

  func hasSecret(at key: KeyBytes) -> Bool {
    guard !clearSecrets.isEmpty else { return false }
    return clearSecrets.contains(key) || clearSecrets.contains([])
      || key.indices.contains {
        key[$0] == UInt8(ascii: "/") && clearSecrets.contains(Array(key[...$0]))
      }
  }

  func source(named name: String) -> Source? { sources.first { $0.name == name } }

  func source(of key: KeyBytes) -> Source? {
    sources.first { $0.head != nil && key.starts(with: $0.prefix.utf8) }
  }

  /// A damaged record is left out, as `configsync log` does.
  private mutating func take(_ item: StoredKey, from reader: any StoreReader) {
    guard let key = RecordKey(item.key) else { return }
    let bytes = item.content.bytes
    var event: Entry.Event?
    switch key.kind {
    case .commits:
      guard var record: CommitRecord = try? ReservedKeys.decode(from: bytes) else { return }
      clearSecrets.formUnion((record.changes?.clearSecrets ?? []).map { Array($0.utf8) })
      // An older record does not name its secrets, so any key of the source may be one.
      if record.secrets != nil, record.changes == nil, !reader.hasKeyring {
        clearSecrets.insert(Array(record.path.inside.utf8))
      }
      record.changes = record.changes.map { ChangesRecord(added: $0.added, folder: $0.folder) }
      event = .applied(record)
    case .refused: event = try? .refused(ReservedKeys.decode(from: bytes))
    case .corrections: event = try? .restored(ReservedKeys.decode(from: bytes))
    default:
      others[item.key] = StoredItem(
        key: item.key, value: bytes, createRevision: item.created, modRevision: item.revision)
    }
    decoded[item.key] = event.map { Entry(source: key.source, revision: item.revision, event: $0) }
  }

  private mutating func index() {
    (byRevision, revertedBy) = ([:], [:])
    for var entry in decoded.values {
      for revision in [entry.revision] + (entry.applied?.earlier ?? []) {
        entry.revision = revision
        byRevision[revision] = entry
      }
    }
    entries = byRevision.values.sorted { $0.revision > $1.revision }
    let revert = /This reverts commit ([0-9a-f]{40})/
    for facts in entries.compactMap(\.applied?.facts) where facts.subject.hasPrefix("Revert") {
      if let undone = facts.body?.firstMatch(of: revert).flatMap({ CommitID($0.1) }) {
        revertedBy[undone] = facts.commit
      }
    }
    let records = SourceRecords(Array(others.values))
    let (heads, states, holders, rejections) = (
      records.heads, records.states, records.leaseHolders, records.rejections
    )
    let refusals = Dictionary(grouping: entries.filter { $0.refusal != nil }, by: \.source)
    sources = Set(heads.keys).union(states.keys).union(refusals.keys).sorted().map { name in
      let open = refusals[name]?.first { entry in
        entry.revision > heads[name]?.revision ?? 0
          && entry.facts.flatMap { rejections[name]?.contains($0.commit) } != true
      }
      return Source(
        name: name, head: heads[name].flatMap { byRevision[$0.revision] }, refused: open,
        state: states[name],
        daemon: holders[name])
    }
  }
}
