import ConfigModel
import Records

/// A reader of the records and keys that the store holds of one source.
struct StateReader {
  let target: any ConfigTarget
  let source: String

  var records: RecordReader { RecordReader(TargetRecords(target: target)) }

  /// Reads the state of the source. If the head has not moved since an earlier run, most of that
  /// run's state is used again.
  ///
  /// That includes the keys: changes by other clients are found only when all keys are compared.
  ///
  /// - Complexity: O(1) plus rejections and new corrections if the head has not moved; else as
  ///   `read()`.
  func read(knowing known: ActualState?) async throws -> ActualState {
    guard var actual = known, actual.source == source, actual.head != nil,
      let head = try await head(), head.commit == actual.head,
      head.revision == actual.headRevision
    else { return try await read() }
    (actual.suspension, actual.suspensionRevision) = (nil, 0)
    actual.rejections = [:]
    // Corrections by another reconciler do not move the head.
    try await updateCorrections(in: &actual)
    var items = try await target.items(under: Array(ReservedKeys.rejections(of: source).utf8))
    if let item = try await target.item(Array(ReservedKeys.suspension(of: source).utf8)) {
      items.append(item)
    }
    for item in items { try StateReader.take(StoredRecord(item), &actual) }
    return actual
  }

  /// Reads the source's records at one revision, without its keys.
  func read() async throws -> ActualState {
    var actual = ActualState(source: source)
    for record in try await target.items(under: Array(ReservedKeys.source(source).utf8)) {
      try StateReader.take(StoredRecord(record), &actual)
    }
    return actual
  }

  /// Adds the corrections that were made since the last known one.
  private func updateCorrections(in actual: inout ActualState) async throws {
    var query: RecordQuery = RecordQuery(prefix: ReservedKeys.corrections(of: source))
    let last: Int64? = actual.corrected.max()
    query.minModRevision = last
    let page: RecordPage = try await target.records(matching: query)
    var added: [StoredRecord] = page.records.filter { $0.modRevision != last }
    let isLastIntact: Bool = page.records.contains { record in
      guard record.modRevision == last, case .correction(let found)? = try? record.decoded().content
      else { return false }
      return actual.corrections.contains(found)
    }
    if last != nil, !isLastIntact || page.count != actual.corrected.count + added.count {
      // A correction was missed, or the cluster was restored from a backup: the known revisions may now
      // be the work of other clients.
      for revision in actual.corrected { actual.revisions[revision] = nil }
      actual.corrected = []
      actual.corrections = []
      query.minModRevision = nil
      added = try await target.records(matching: query).records
    }
    for record in added { try StateReader.take(record, &actual) }
  }

  /// Reads and decodes one record; nil if it does not exist.
  ///
  /// - Throws: `ReconcileError.record` if it is corrupt.
  func content(at key: String) async throws -> SourceRecord.Content? {
    try await target.item(Array(key.utf8)).map { try StateReader.content(of: StoredRecord($0)) }
  }

  private static func content(of record: StoredRecord) throws -> SourceRecord.Content {
    do {
      return try record.decoded().content
    } catch {
      throw ReconcileError.record(key: error.key)
    }
  }

  /// Adds the keys under `prefix`, and under the prefix of the commit that the store holds.
  func readItems(_ prefix: ConfigPath, into actual: inout ActualState) async throws {
    var prefixes: Set<ConfigPath> = [prefix]
    if let head = actual.head, let former = try await self.prefix(of: source, at: head) {
      prefixes.insert(former)
    }
    for prefix in prefixes where !actual.prefixes.contains(prefix) {
      try await readItems(under: prefix, into: &actual)
    }
  }

  /// Adds one record to the state; ignores records of other kinds.
  private static func take(_ record: StoredRecord, _ actual: inout ActualState) throws {
    guard let key = record.name else { return }
    // Corrupt records of these kinds are tolerated, since an error would block all later commits.
    switch key.kind {
    case .head:
      guard case .head(let commit)? = try? content(of: record) else { return }
      actual.head = commit
      actual.headRevision = record.modRevision
    case .state:
      if case .state(let state)? = try? content(of: record) { actual.state = state }
      actual.stateRevision = record.modRevision
    case .commits:
      // The keys of a commit's earlier applications still belong to the source.
      for revision in record.appliedRevisions { actual.revisions[revision] = CommitID(key.item) }
    case .refused:
      if let commit = CommitID(key.item) { actual.refusals[commit] = record.modRevision }
    case .lease, .ring: break
    case .rejected where CommitID(key.item) == nil: break
    case .access, .corrections, .rejected, .suspension:
      take(try content(of: record), at: record.modRevision, into: &actual)
    }
  }

  private static func take(
    _ content: SourceRecord.Content, at revision: Int64, into actual: inout ActualState
  ) {
    switch content {
    case .suspension(let suspension):
      actual.suspension = suspension
      actual.suspensionRevision = revision
    case .rejection(let commit, let rejection): actual.rejections[commit] = rejection
    case .correction(let correction):
      actual.revisions[revision] = correction.commit
      actual.corrected.insert(revision)
      actual.corrections.append(correction)
    case .access(let policy): actual.access = policy
    case .commit, .head, .lease, .refusal, .ring, .state: break
    }
  }

  /// Adds the keys under the prefix of a commit that is about to be applied.
  ///
  /// - Throws: `ReconcileError.overlaps` if another source publishes there.
  func include(_ prefix: ConfigPath, in actual: inout ActualState) async throws {
    guard !actual.prefixes.contains(prefix) else { return }
    try await checkOverlap(prefix)
    try await readItems(under: prefix, into: &actual)
  }

  func head() async throws -> (commit: CommitID, revision: Int64)? {
    try await records.head(of: source).map { ($0.commit, $0.revision) }
  }

  /// Returns the record of a commit of this source; nil if it was not applied.
  func record(of commit: CommitID) async throws -> CommitRecord? {
    try await record(of: commit, in: source)
  }

  private func record(of commit: CommitID, in source: String) async throws -> CommitRecord? {
    let key: String = ReservedKeys.commits(of: source) + commit.text
    guard case .commit(let record)? = try await content(at: key) else { return nil }
    return record
  }

  /// Returns the prefix under which an applied commit published its keys.
  func prefix(of source: String, at commit: CommitID) async throws -> ConfigPath? {
    try await record(of: commit, in: source)?.path
  }

  private func readItems(under prefix: ConfigPath, into actual: inout ActualState) async throws {
    actual.prefixes.insert(prefix)
    // The keys read here may differ from the published ones.
    actual.published = nil
    for item in try await target.unreservedItems(under: Array(prefix.inside.utf8)) {
      // A key that is not UTF-8 can't belong to a source.
      guard let text = String(validating: item.key, as: UTF8.self) else { continue }
      let path = ConfigPath(key: text)
      guard path.isInside(prefix) else { continue }
      actual.items[path] = item
      if item.secrecy == .locked { actual.locked.insert(path) }
    }
    if !prefix.text.isEmpty, let item = try await target.item(Array(prefix.text.utf8)) {
      actual.items[prefix] = item
    }
  }

  /// Returns the commit that the store holds of each source, by the source's name.
  ///
  /// - Complexity: O(*n*) in sources.
  func heads() async throws -> [String: CommitID] {
    var heads: [String: CommitID] = [:]
    for name in try await records.sources() {
      heads[name] = try await records.head(of: name)?.commit
    }
    return heads
  }

  /// Checks that no other source publishes under the prefix.
  ///
  /// - Throws: `ReconcileError.overlaps` if another source does.
  func checkOverlap(_ prefix: ConfigPath) async throws {
    for (name, commit) in try await heads() where name != source {
      guard let other = try await self.prefix(of: name, at: commit) else { continue }
      if prefix.overlaps(other) {
        throw ReconcileError.overlaps(
          prefix: prefix.inside, other: name, otherPrefix: other.inside)
      }
    }
  }
}
