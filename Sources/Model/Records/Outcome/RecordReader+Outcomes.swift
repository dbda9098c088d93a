import RecordModel

extension RecordReader {
  /// The revisions in which to search for a commit that a later one has carried.
  package enum CarrierSearch: Sendable {
    /// Enough for a commit that has just been pushed.
    case recent
    /// Up to `RecordLimits.page` revisions after this one.
    case after(Int64)
  }

  private static let recentEntries: Int = 12

  /// Returns the outcome of the commit whose ID begins with `prefix`.
  package func outcome(
    of prefix: String, in source: String, searching search: CarrierSearch = .recent
  )
    async throws -> SourceOutcome
  {
    let records = try await snapshot(of: source)
    guard let status = try await records.status(of: source) else { return .unseen }
    return SourceOutcome(try await records.evidence(of: prefix, in: status, searching: search))
  }

  /// Returns the latest refusal of a commit, unless a source has staged or applied it.
  ///
  /// - Parameter source: nil for all sources.
  package func standingRefusal(of prefix: String, in source: String?) async throws -> RefusedCommit?
  {
    let records = try await snapshot(of: source)
    guard let refusal = try await records.refusals(startingWith: prefix, of: source).first else {
      return nil
    }
    let names = if let source { [source] } else { try await records.sources() }
    for name in names {
      switch try await records.outcome(of: prefix, in: name) {
      case .unseen, .waiting, .refused, .rolloutFailed: continue
      case .queued, .staged, .live, .skipped, .rolledBack, .removed, .stopped, .unknown: return nil
      }
    }
    return refusal
  }

  /// Reads a source's records about the commit whose ID begins with `prefix`.
  ///
  /// - Parameter status: must come from the same snapshot.
  /// - Complexity: a few requests, and two more for each later rollback or force push.
  package func evidence(of prefix: String, in status: SourceStatus, searching search: CarrierSearch)
    async throws -> CommitEvidence
  {
    var evidence = CommitEvidence(commit: prefix.lowercased(), status: status)
    let source: String = status.name
    let own: [AppliedCommit] = try await commits(startingWith: evidence.commit, of: source)
    if let latest: AppliedCommit = own.first(where: { $0.record.changesScope != true }) ?? own.first
    {
      evidence.entry = AuditEntry(
        source: source, revision: latest.revision, event: .applied(latest.record))
      evidence.rescopedAt = own[0].revision
    } else {
      evidence.refusal = try await refusals(startingWith: evidence.commit, of: source).first
      let rejection: StoredRecord? = try await keys(
        startingWith: ReservedKeys.rejections(of: source) + evidence.commit
      ).first
      evidence.isRejected = rejection != nil
      // A commit can be carried only after its refusal, however long ago that was.
      switch (evidence.refusal?.revision ?? rejection?.createRevision).map(CarrierSearch.after)
        ?? search
      {
      case .recent:
        evidence.entry = try await entry(
          carrying: evidence.commit, of: source, limit: Self.recentEntries)
      case .after(let revision):
        evidence.entry = try await entry(carrying: evidence.commit, of: source, after: revision)
      }
    }
    if let revision: Int64 = evidence.entry?.revision {
      evidence.reversals = try await reversals(after: revision, in: status)
    }
    return evidence
  }

  /// Returns the keys of the records that begin with `prefix`.
  func keys(startingWith prefix: String) async throws -> [StoredRecord] {
    var query = RecordQuery(prefix: prefix)
    query.content = .keys
    return try await all(matching: query).filter { $0.name != nil }
  }

  private func reversals(after revision: Int64, in status: SourceStatus) async throws -> Reversals {
    var corrections = RecordQuery(prefix: ReservedKeys.corrections(of: status.name))
    corrections.minModRevision = revision + 1
    var found = Reversals(decode(try await all(matching: corrections)).flatMap(\.entries))
    guard let head: Int64 = status.head?.revision, head > revision else { return found }
    var cursor: AuditCursor = commits(.older, than: head + 1, of: status.name, pageSize: 1)
    while let entry: AuditEntry = try await cursor.next(), entry.revision > revision {
      found.add(entry)
      guard !entry.isReapplied, let previous: Int64 = entry.applied?.previousReversal,
        previous < entry.revision
      else { continue }
      guard previous > revision else { break }
      cursor = commits(.older, than: previous + 1, of: status.name, pageSize: 1)
    }
    return found
  }
}
