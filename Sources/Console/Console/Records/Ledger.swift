import ConfigModel
import Records
import StoreModel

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
    var status: SourceStatus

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
  private var decoded: [KeyBytes: SourceRecord] = [:]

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
    if changes == nil { decoded = [:] }
    for change in changes ?? [] { decoded[change.key] = nil }
    for span in changes?.map({ KeySpan(key: $0.key) }) ?? [Ledger.span] {
      try await read(span, by: reader)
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

  private mutating func read(_ span: KeySpan, by reader: any StoreReader) async throws {
    var rest: KeySpan = span
    while true {
      let page: [StoredItem] = try await reader.items(
        in: rest, at: revision, limit: ConsoleLimits.recordPage)
      for item in page { take(item, from: reader) }
      guard page.count == ConsoleLimits.recordPage, let last = page.last else { return }
      rest = KeySpan(from: last.key + [0], to: span.end)
    }
  }

  /// A damaged record is left out, as `configsync log` does.
  private mutating func take(_ item: StoredItem, from reader: any StoreReader) {
    let stored: StoredRecord = StoredRecord(
      key: item.key, value: item.content.bytes, createRevision: item.createRevision,
      modRevision: item.modRevision)
    guard stored.name?.kind != .access, var found = try? stored.decoded() else { return }
    if case .commit(var record) = found.content {
      clearSecrets.formUnion((record.changes?.clearSecrets ?? []).map { Array($0.utf8) })
      // An older record does not name its secrets, so any key of the source may be one.
      if record.secrets != nil, record.changes == nil, !reader.hasKeyring {
        clearSecrets.insert(Array(record.path.inside.utf8))
      }
      record.changes = record.changes.map { ChangesRecord(added: $0.added, folder: $0.folder) }
      found.content = .commit(record)
    }
    decoded[item.key] = found
  }

  private mutating func index() {
    (byRevision, revertedBy) = ([:], [:])
    for record in decoded.values {
      guard let event = Entry.Event(record.content) else { continue }
      for revision in record.revisions {
        byRevision[revision] = Entry(source: record.source, revision: revision, event: event)
      }
    }
    entries = byRevision.values.sorted { $0.revision > $1.revision }
    let revert = /This reverts commit ([0-9a-f]{40})/
    for facts in entries.compactMap(\.applied?.facts) where facts.subject.hasPrefix("Revert") {
      if let undone = facts.body?.firstMatch(of: revert).flatMap({ CommitID($0.1) }) {
        revertedBy[undone] = facts.commit
      }
    }
    let bySource: [String: [SourceRecord]] = Dictionary(grouping: decoded.values, by: \.source)
    sources = bySource.compactMap { SourceStatus(name: $0.key, records: $0.value) }
      .sorted { $0.name < $1.name }
      .map { status in
        Source(
          name: status.name, head: status.head.flatMap { byRevision[$0.revision] },
          refused: status.openRefusals.first.flatMap { byRevision[$0.revision] },
          state: status.state, daemon: status.reconciler, status: status)
      }
  }
}

extension Ledger.Entry.Event {
  fileprivate init?(_ content: SourceRecord.Content) {
    switch content {
    case .commit(let record): self = .applied(record)
    case .refusal(let record): self = .refused(record)
    case .correction(let record): self = .restored(record)
    default: return nil
    }
  }
}
