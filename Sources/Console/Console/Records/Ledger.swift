import Checkout
import Reconciler
import RecordModel
import Records
import StoreModel

/// The current state of all sources. All users share it, and `Viewer` decides which part each of them sees.
///
/// It holds no history: a request reads the older records that it needs.
struct Ledger: Sendable {
  static let span = KeySpan(prefix: ReservedKeys.sources.utf8)

  struct Source: Sendable {
    let status: SourceStatus
    let head: AuditEntry?
    /// See `SourceStatus.breakingRefusal`.
    let refused: AuditEntry?

    var name: String { status.name }
    var state: StateRecord? { status.state }
    var daemon: String? { status.reconciler }

    /// The folder of its keys; all keys before its first commit.
    let prefix: String

    init(_ status: SourceStatus) {
      self.status = status
      prefix = status.live?.record.withScope(of: status.headRecord).path.inside ?? ""
      head = status.live.map {
        AuditEntry(source: status.name, revision: $0.revision, event: .applied($0.record))
      }
      refused = status.breakingRefusal.map {
        AuditEntry(source: status.name, revision: $0.revision, event: .refused($0.record))
      }
    }
  }

  private(set) var revision: Int64 = 0
  /// The revision at which the last change of a record was seen.
  private(set) var changedAt: Int64 = 0
  /// Sorted by name.
  private(set) var sources: [Source] = []
  /// The lineages of all sources that were ever seen.
  private var lineage: SourceLineage = SourceLineage()
  /// The latest write among the records and their number, as of the last update; nil before the first.
  private(set) var origin = StoreOrigin()
  private var seen: (revision: Int64, count: Int)?

  /// Reads the sources whose records have changed.
  mutating func update(by reader: any StoreReader) async throws {
    guard reader.revision != revision else { return }
    // The store was restored from a backup, or another member has responded.
    if reader.revision < revision { (seen, sources) = (nil, []) }
    revision = reader.revision
    let records: RecordReader = RecordReader(reader)
    let changed: Set<String>? = try await changedSources(by: reader)
    if changed?.isEmpty == true { return await checkUnrecordedState(by: reader) }
    var names: [String]? = changed?.sorted()
    if names == nil { names = try await records.reportedSources() }
    var updated: [Source] = sources.filter { changed?.contains($0.name) == false }
    origin = try await reader.origin()
    for name in names ?? [] {
      guard var status = try await records.status(of: name) else { continue }
      status.pendingScope = try await records.pendingScope(of: status)
      try await addSecrets(of: status, from: records)
      updated.append(Source(status.afterRestore(in: origin, now: ReconcilerClock.system.now())))
    }
    sources = updated.sorted { $0.name < $1.name }
    changedAt = revision
    await checkUnrecordedState(by: reader)
  }

  private mutating func checkUnrecordedState(by reader: any StoreReader) async {
    await markAbandonedRollouts(by: reader)
    for (index, source) in sources.enumerated()
    where source.status.headRecord?.delegated.stored != nil
      || source.status.headRecord?.released.isEmpty == false
    {
      var status: SourceStatus = source.status
      status.unclaimed = await RecordReader(reader).unclaimedKeys(
        of: status, among: sources.map(\.status))
      guard status.unclaimed != source.status.unclaimed else { continue }
      sources[index] = Source(status)
      changedAt = revision
    }
  }

  /// Checks the leases of rollouts. An expiry deletes the selections, but changes no record.
  private mutating func markAbandonedRollouts(by reader: any StoreReader) async {
    for (index, source) in sources.enumerated() {
      // Only the leader knows, and its absence is a problem of its own.
      let status: SourceStatus? = try? await source.status.ifRolloutIsAbandoned {
        try await reader.secondsSinceRenewal(ofLease: $0)
      }
      guard let status else { continue }
      sources[index] = Source(status)
      changedAt = revision
    }
  }

  func hasSecret(at key: KeyBytes) -> Bool { lineage.hasSecret(at: key) }

  func source(named name: String) -> Source? { sources.first { $0.name == name } }

  func source(of key: KeyBytes) -> Source? {
    sources.filter { $0.head != nil && key.starts(with: $0.prefix.utf8) }.max {
      $0.prefix.utf8.count < $1.prefix.utf8.count
    }
  }

  /// Returns the sources with a record that was written since the last update; nil if any may have changed.
  private mutating func changedSources(by reader: any StoreReader) async throws -> Set<String>? {
    let before: (revision: Int64, count: Int)? = seen
    var query: RecordQuery = RecordQuery(prefix: ReservedKeys.sources)
    query.content = .keys
    query.order = .newestFirst
    query.limit = before == nil ? 1 : ConsoleLimits.changedRecords
    query.minModRevision = before.map { $0.revision + 1 }
    let page: RecordPage = try await reader.records(matching: query)
    seen = (page.records.first?.modRevision ?? before?.revision ?? 0, page.count)
    guard let before, page.records.count < ConsoleLimits.changedRecords else { return nil }
    // Only the count shows that a record was deleted, such as that of a reconciler whose lease has expired.
    let created: Int = page.records.count { $0.createRevision > before.revision }
    guard page.count == before.count + created else { return nil }
    // The key of a rollout is no `RecordKey`, but it is part of its source's status.
    return Set(
      page.records.map { $0.key.dropFirst(Ledger.span.start.count) }.map { rest in
        String(decoding: rest.prefix { $0 != UInt8(ascii: "/") }, as: UTF8.self)
      })
  }

  private mutating func addSecrets(of status: SourceStatus, from records: RecordReader) async throws
  {
    let known: Int64 = source(named: status.name)?.status.head?.revision ?? 0
    guard let head = status.head, head.revision != known else { return }
    lineage.merge(
      try await records.lineage(
        of: status.name, head: status.headRecord, since: known < head.revision ? known : 0))
  }
}
