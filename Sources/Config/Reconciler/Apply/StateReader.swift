import RecordModel
import Records

/// A reader of the records and keys that the store holds of one source.
struct StateReader {
  let target: any ConfigTarget
  let source: String
  /// Returns the keys of an applied commit; nil if they are unavailable. They only save lookups.
  var keySpace: @Sendable (CommitID) async -> KeySpace? = { _ in nil }

  var records: RecordReader { RecordReader(target) }

  /// Reads the state of the source. If the head has not moved since an earlier run, most of that
  /// run's state is used again.
  ///
  /// That includes the keys: changes by other clients are found only when all keys are compared.
  ///
  /// - Complexity: O(*n*) in rejections, regardless of the number of commits.
  func read(knowing known: ActualState?) async throws -> ActualState {
    guard var actual = known, actual.source == source, actual.head != nil,
      let head = try await head(), head.commit == actual.head,
      head.revision == actual.headRevision
    else { return try await read() }
    try await readDecisions(into: &actual)
    return actual
  }

  /// Reads the state of the source, without its keys.
  ///
  /// The head is read first. If it moves meanwhile, its fence stops every transaction that is based on this
  /// state.
  func read() async throws -> ActualState {
    var actual = ActualState(source: source)
    // A corrupt head is tolerated, since an error would block all later commits.
    if let item = try await target.item(ReservedKeys.head(of: source)),
      case .head(let commit)? = try? StoredRecord(item).decoded().content
    {
      actual.head = commit
      actual.headRevision = item.modRevision
    }
    actual.appliedAccess = try await appliedAccess(of: source)
    actual.appliedRevision = actual.headRevision
    if let head = actual.head, let stored: StoredRecord = try await applications(of: head) {
      actual.headRecord = try stored.decodedValue() as CommitRecord
      actual.appliedRevision = min(stored.modRevision, actual.headRevision)
    }
    if actual.appliedRevision < actual.headRevision {
      actual.amendment = try await records.amendment(at: actual.headRevision, of: source)
    } else if actual.headRecord?.files != nil {
      actual.amendment = actual.headRecord
    }
    actual.headRecord = actual.headRecord?.withScope(of: actual.amendment)
    actual.ownership.baseline = actual.headRevision
    try await readDecisions(into: &actual)
    return actual
  }

  /// Reads the records that change while the head stays: those of operators, and the latest correction.
  private func readDecisions(into actual: inout ActualState) async throws {
    (actual.suspension, actual.suspensionRevision) = (nil, 0)
    actual.rejections = [:]
    actual.rejectionRevisions = [:]
    actual.scopeChange = nil
    actual.scopeChangeRevision = 0
    actual.correctionRevision = try await latestCorrection()
    for stored in try await records.all(matching: RecordQuery(rejectionsOf: source)) {
      if stored.key.elementsEqual(ScopeChangeRecord.key(of: source).utf8) {
        actual.scopeChange = try stored.decodedValue() as ScopeChangeRecord
        actual.scopeChangeRevision = stored.modRevision
      }
      guard let commit = stored.name.flatMap({ CommitID($0.item) }) else { continue }
      actual.rejections[commit] = try stored.decodedValue() as RejectionRecord
      actual.rejectionRevisions[commit] = stored.modRevision
    }
    guard let item = try await target.item(ReservedKeys.suspension(of: source)) else { return }
    let stored = StoredRecord(item)
    var suspension: SuspensionRecord = try stored.decodedValue()
    if suspension.isSuspended {
      suspension.by = try await records.signer(of: stored, claiming: suspension.by).name
    }
    if let claimed = suspension.withoutReview?.override.by {
      suspension.withoutReview?.override.by = try await records.signer(
        of: stored, claiming: claimed
      ).name
    }
    actual.suspension = suspension
    actual.suspensionRevision = stored.modRevision
  }

  /// Adds the keys under `prefix`, and under the prefix of the commit that the store holds.
  func readItems(_ prefix: ConfigPath, into actual: inout ActualState) async throws {
    var prefixes: Set<ConfigPath> = [prefix]
    if let former = actual.headRecord?.path { prefixes.insert(former) }
    for prefix in prefixes where !actual.prefixes.contains(prefix) {
      try await readItems(under: prefix, into: &actual)
    }
  }

  /// Adds the keys under the prefix of a commit that is about to be applied.
  ///
  /// - Throws: `ReconcileError.overlaps` if another source publishes there.
  func include(
    _ prefix: ConfigPath, except delegated: DelegatedPrefixes, in actual: inout ActualState
  ) async throws {
    guard !actual.prefixes.contains(prefix) || delegated != actual.delegated else { return }
    try await checkOverlap(prefix, except: delegated)
    // Another source may have changed the keys of a prefix that is taken back.
    if delegated != actual.delegated, actual.head != nil {
      actual.forgetItems()
      return try await readItems(prefix, into: &actual)
    }
    try await readItems(under: prefix, into: &actual)
  }

  func head() async throws -> (commit: CommitID, revision: Int64)? {
    try await records.head(of: source).map { ($0.commit, $0.revision) }
  }

  /// Returns the record of a commit of this source or another; nil if it was not applied.
  func record(of commit: CommitID, in other: String? = nil) async throws -> CommitRecord? {
    try await applications(of: commit, in: other)?.decodedValue()
  }

  private func readItems(under prefix: ConfigPath, into actual: inout ActualState) async throws {
    actual.prefixes.insert(prefix)
    // The keys read here may differ from the published ones.
    actual.published = nil
    var found: [StoredItem] = []
    for item in try await target.unreservedItems(under: Array(prefix.inside.utf8)) {
      // A key that is not UTF-8 can't belong to a source.
      guard let text = String(validating: item.key, as: UTF8.self) else { continue }
      let path = ConfigPath(key: text)
      guard path.isInside(prefix) else { continue }
      actual.items[path] = item
      found.append(item)
      if item.secrecy == .locked { actual.locked.insert(path) }
    }
    if !prefix.text.isEmpty, let item = try await target.item(prefix.text) {
      actual.items[prefix] = item
      found.append(item)
    }
    try await classify(found, in: &actual)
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

  /// Returns the records of the other sources' heads, with their current scopes, sorted by name.
  func otherHeads() async throws -> [(name: String, record: CommitRecord)] {
    var found: [(name: String, record: CommitRecord)] = []
    for name in try await records.sources().sorted() where name != source {
      guard let head: SourceStatus.Head = try await records.head(of: name),
        let stored: StoredRecord = try await applications(of: head.commit, in: name)
      else { continue }
      let amendment: CommitRecord? =
        stored.modRevision < head.revision
        ? try await records.amendment(at: head.revision, of: name) : nil
      found.append((name, try (stored.decodedValue() as CommitRecord).withScope(of: amendment)))
    }
    return found
  }

  /// Checks that no other source publishes under the prefix.
  ///
  /// - Throws: `ReconcileError.overlaps` if another source does.
  func checkOverlap(_ prefix: ConfigPath, except delegated: DelegatedPrefixes) async throws {
    for (name, other) in try await otherHeads() {
      guard prefix.overlaps(other.path),
        !delegated.covers(other.path), !other.delegated.covers(prefix)
      else { continue }
      throw ReconcileError.overlaps(
        prefix: prefix.inside, other: name, otherPrefix: other.path.inside)
    }
  }
}
