import RecordModel
import StoreModel

extension RecordReader {
  /// Returns the status of every source that has one, sorted by name.
  package func statuses() async throws -> [SourceStatus] {
    try await collectFromSources { source in try await status(of: source).map { [$0] } ?? [] }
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
    var records: [SourceRecord] = decode(stored)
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
        }
      }
    }
    let refused: [SourceRecord] = decode(try await all(matching: refusals))
    if !refused.isEmpty {
      let rejections: RecordQuery = RecordQuery(prefix: ReservedKeys.rejections(of: source))
      records += refused + decode(try await all(matching: rejections))
    }
    var status: SourceStatus? = SourceStatus(name: source, records: records, amendment: amendment)

    if let live: CommitID = status?.liveCommit, live != status?.head?.commit {
      status?.live = try await commits(startingWith: live.text, of: source).first
    }
    // The reconciler replaces a corrupt record.
    status?.markDenial = stored.first {
      $0.key.elementsEqual(MarkDenialRecord.key(of: source).utf8)
    }
    .flatMap { try? ReservedKeys.decode(from: $0.value) }
    status?.add(
      SourceRollouts(of: source, from: stored), refusals: refused.compactMap(RefusedCommit.init))
    return status
  }

  /// Returns the latest events of all sources, latest first. A record that was written several times
  /// yields one event, for its last write.
  package func events(atMost limit: Int) async throws -> [RecordedEvent] {
    guard limit > 0 else { return [] }
    // Heads and leases are among the latest records, but are not events.
    return try await latest(limit, under: ReservedKeys.sources, pageSize: limit + 4) { record in
      record.name?.kind == .access ? nil : decode(record).flatMap(RecordedEvent.init)
    }.values
  }
}
