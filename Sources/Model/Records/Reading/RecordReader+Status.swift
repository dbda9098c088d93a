import RecordModel
import StoreModel

extension RecordReader {
  /// Returns the status of every source that has one, sorted by name.
  package func statuses() async throws -> [SourceStatus] {
    var all: [SourceStatus] = try await collect(from: reportedSources()) { source in
      try await status(of: source).map { [$0] } ?? []
    }
    for index in all.indices {
      all[index].unclaimed = await unclaimedKeys(of: all[index], among: all)
      all[index].pendingScope = try await pendingScope(of: all[index])
    }
    return all
  }

  /// Returns the status of every source, without the unclaimed keys and pending scopes that `statuses` adds.
  package func plainStatuses() async throws -> [SourceStatus] {
    try await collectFromSources { try await status(of: $0).map { [$0] } ?? [] }
  }

  /// Returns the first keys that a source has written and then delegated or released, and that no other source covers.
  package func unclaimedKeys(of source: SourceStatus, among all: [SourceStatus]) async -> [String] {
    // A monitoring user may read the records, but not the keys. The members' metrics still have the problem.
    (try? await readUnclaimedKeys(of: source, among: all)) ?? []
  }

  private func readUnclaimedKeys(of source: SourceStatus, among all: [SourceStatus]) async throws
    -> [String]
  {
    let prefixes: [ConfigPath] = all.compactMap(\.headRecord?.path)
    guard let record: CommitRecord = source.headRecord else { return [] }
    let spans: [KeySpan] = record.delegated.all.flatMap { delegated in
      let taken: [KeySpan] = prefixes.map(\.inside).filter { $0.utf8.starts(with: delegated.utf8) }
        .map { KeySpan(prefix: $0.utf8) }
      return KeySpan(prefix: delegated.utf8).gaps(between: taken)
    }
    return try await keys(
      leftBy: source.name, in: spans + record.released.map { KeySpan(prefix: $0.utf8) },
      upTo: source.head?.revision
    ).filter { !record.publishes(ConfigPath(key: $0)) }
  }

  /// Returns the status of a source; nil if it has no applied commit, refusal, state or reconciler.
  package func status(of source: String) async throws -> SourceStatus? {
    // In key order, the head and the records of reconcilers precede the refusals; `rollout`,
    // `state` and `suspension` come last.
    var front: RecordQuery = RecordQuery(prefix: ReservedKeys.head(of: source))
    front.span = KeySpan(from: front.span.start, to: Array(ReservedKeys.refusals(of: source).utf8))
    var back: RecordQuery = RecordQuery(prefix: ReservedKeys.source(source))
    back.advance(to: Array(ReservedKeys.rollout(of: source).utf8))
    let stored: [StoredRecord] = try await all(matching: front) + all(matching: back)
    var records: [SourceRecord] = try await decodeSigned(stored)
    var refusals: RecordQuery = RecordQuery(prefix: ReservedKeys.refusals(of: source))
    var amendment: CommitRecord?
    if let head = SourceStatus(name: source, records: records)?.head {
      refusals.minModRevision = head.revision + 1
      let key: String = ReservedKeys.commits(of: source) + head.commit.text
      if let commit = try await record(at: key) {
        records.append(commit)
        refusals.minModRevision = commit.revision + 1
        if commit.revision < head.revision {
          amendment = try await self.amendment(at: head.revision, of: source)
        } else if case .commit(let record) = commit.content, record.files != nil {
          amendment = record
        }
      }
    }
    let refused: [SourceRecord] = decode(try await all(matching: refusals))
    if !refused.isEmpty {
      let rejections = RecordQuery(rejectionsOf: source)
      records += refused + decode(try await all(matching: rejections))
    }
    var status: SourceStatus? = SourceStatus(name: source, records: records, amendment: amendment)

    if let live: CommitID = status?.liveCommit, live != status?.head?.commit {
      status?.live = try await commits(startingWith: live.text, of: source).first
    }
    // The reconciler replaces a corrupt record.
    func decoded<Value: Decodable>(_ key: String) -> Value? {
      stored.first { $0.key.elementsEqual(key.utf8) }
        .flatMap { try? ReservedKeys.decode(from: $0.value) }
    }
    status?.markDenial = decoded(MarkDenialRecord.key(of: source))
    status?.add(decoded(SourceProgress.key(of: source)) ?? SourceProgress())
    status?.add(
      SourceRollouts(of: source, from: stored), refusals: refused.compactMap(RefusedCommit.init))
    return status
  }

  /// Returns the latest events of all sources, latest first. A record that was written several times
  /// yields one event, for its last write.
  package func events(atMost limit: Int) async throws -> [RecordedEvent] {
    try await eventRecords(atMost: limit).compactMap(RecordedEvent.init)
  }

  /// Does the same without the commits that don't concern their source. It returns fewer events rather than read
  /// past more than `skippedEvents` of those, since a quiet source may have any number.
  package func relatedEvents(atMost limit: Int) async throws -> [RecordedEvent] {
    guard limit > 0 else { return [] }
    var records: [SourceRecord] = try await eventRecords(atMost: limit)
    if records.contains(where: \.isUnrelated) {
      records = try await eventRecords(atMost: limit + Self.skippedEvents)
    }
    return records.filter { !$0.isUnrelated }.prefix(limit).compactMap(RecordedEvent.init)
  }

  private static let skippedEvents: Int = 100

  private func eventRecords(atMost limit: Int) async throws -> [SourceRecord] {
    guard limit > 0 else { return [] }
    // Heads and leases are among the latest records, but are not events.
    let found: [StoredRecord] = try await latest(
      limit, under: ReservedKeys.sources, pageSize: limit + 4
    ) { record in
      record.name?.kind == .access
        ? nil : decode(record).flatMap(RecordedEvent.init).map { _ in record }
    }.values
    return try await decodeSigned(found)
  }
}

extension SourceRecord {
  fileprivate var isUnrelated: Bool {
    switch content {
    case .commit(let record): record.isUnrelated
    case .refusal(let record): record.isUnrelated == true
    default: false
    }
  }
}

extension KeySpan {
  /// Returns the parts of the range that none of some ranges inside it cover.
  fileprivate func gaps(between inner: [KeySpan]) -> [KeySpan] {
    var gaps: [KeySpan] = []
    var next: [UInt8] = start
    for span in inner.sorted() {
      if next.lexicographicallyPrecedes(span.start) {
        gaps.append(KeySpan(from: next, to: span.start))
      }
      if let end: [UInt8] = span.end, next.lexicographicallyPrecedes(end) { next = end }
    }
    return next == end ? gaps : gaps + [KeySpan(from: next, to: end)]
  }
}
