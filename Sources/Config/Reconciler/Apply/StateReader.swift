import ConfigModel

/// A reader of the records and keys that the store holds of one source.
struct StateReader {
  let target: any ConfigTarget
  let source: String

  /// Reads the state of the source. If the head has not moved since an earlier run, most of that
  /// run's state is used again.
  ///
  /// That includes the keys: changes by other clients are found only when all keys are compared.
  ///
  /// - Complexity: O(1) plus rejections and corrections if the head has not moved; else as
  ///   `read()`.
  func read(knowing known: ActualState?) async throws -> ActualState {
    guard var actual = known, actual.source == source, actual.head != nil,
      let head = try await head(), head.commit == actual.head,
      head.revision == actual.headRevision
    else { return try await read() }
    (actual.suspension, actual.suspensionRevision) = (nil, 0)
    actual.rejections = [:]
    actual.corrections = []
    // Corrections are read again: in a cluster restored from a backup, these revisions may be the
    // work of other clients.
    for revision in actual.corrected { actual.revisions[revision] = nil }
    actual.corrected = []
    var items = try await target.items(under: Array(ReservedKeys.rejections(of: source).utf8))
    // Corrections by another reconciler do not move the head.
    items += try await target.items(under: Array(ReservedKeys.corrections(of: source).utf8))
    if let item = try await target.item(Array(ReservedKeys.suspension(of: source).utf8)) {
      items.append(item)
    }
    for item in items { try StateReader.take(item, &actual) }
    return actual
  }

  /// Reads the source's records at one revision, without its keys.
  func read() async throws -> ActualState {
    var actual = ActualState(source: source)
    for record in try await target.items(under: Array(ReservedKeys.source(source).utf8)) {
      try StateReader.take(record, &actual)
    }
    return actual
  }

  static func decode<Record: Decodable>(_ item: StoredItem) throws -> Record {
    do {
      return try ReservedKeys.decode(from: item.value)
    } catch {
      throw ReconcileError.record(key: String(decoding: item.key, as: UTF8.self))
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
  private static func take(_ item: StoredItem, _ actual: inout ActualState) throws {
    guard let key = RecordKey(item.key) else { return }
    switch key.kind {
    case .head:
      actual.head = CommitID(String(decoding: item.value, as: UTF8.self))
      if actual.head != nil { actual.headRevision = item.modRevision }
    case .suspension:
      actual.suspension = try decode(item)
      actual.suspensionRevision = item.modRevision
    case .state:
      // The record only informs people. A damaged one is ignored, and replaced later.
      actual.state = try? decode(item)
      actual.stateRevision = item.modRevision
    case .commits:
      // A commit that was applied again has one record, which lists its earlier revisions: their
      // keys still belong to the source. Other records need no decoding.
      var revisions = [item.modRevision, item.createRevision]
      if item.modRevision != item.createRevision {
        // If the record is damaged, its two revisions must do. An error would block all later
        // commits.
        let record: CommitRecord? = try? decode(item)
        revisions += record?.earlier ?? []
      }
      for revision in revisions { actual.revisions[revision] = CommitID(key.item) }
    case .refused:
      if let commit = CommitID(key.item) { actual.refusals[commit] = item.modRevision }
    case .rejected:
      if let commit = CommitID(key.item) {
        actual.rejections[commit] = try decode(item)
      }
    case .corrections:
      let record: CorrectionRecord = try decode(item)
      actual.revisions[item.modRevision] = record.commit
      actual.corrected.insert(item.modRevision)
      actual.corrections.append(record)
    case .access: actual.access = try decode(item)
    case .lease, .ring: break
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
    guard let item = try await target.item(Array(ReservedKeys.head(of: source).utf8)),
      let commit = CommitID(String(decoding: item.value, as: UTF8.self))
    else { return nil }
    return (commit, item.modRevision)
  }

  /// Returns the record of a commit of this source; nil if it was not applied.
  func record(of commit: CommitID) async throws -> CommitRecord? {
    try await record(of: commit, in: source)
  }

  private func record(of commit: CommitID, in source: String) async throws -> CommitRecord? {
    let key = Array((ReservedKeys.commits(of: source) + commit.text).utf8)
    return try await target.item(key).map(StateReader.decode)
  }

  /// Returns the prefix under which an applied commit published its keys.
  func prefix(of source: String, at commit: CommitID) async throws -> ConfigPath? {
    try await record(of: commit, in: source)?.path
  }

  private func readItems(under prefix: ConfigPath, into actual: inout ActualState) async throws {
    actual.prefixes.insert(prefix)
    // The keys read here may differ from the published ones.
    actual.published = nil
    let reserved = Array(ReservedKeys.prefix.utf8)
    for item in try await target.items(under: Array(prefix.inside.utf8))
    where !item.key.starts(with: reserved) {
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
  /// - Complexity: O(*n*) in all sources' records.
  func heads() async throws -> [String: CommitID] {
    var heads: [String: CommitID] = [:]
    for item in try await target.items(under: Array(ReservedKeys.sources.utf8)) {
      guard let key = RecordKey(item.key), key.kind == .head else { continue }
      heads[key.source] = CommitID(String(decoding: item.value, as: UTF8.self))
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
