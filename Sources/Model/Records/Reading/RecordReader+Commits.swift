package import RecordModel

extension RecordReader {
  /// Returns an applied commit of a source; nil if it was not applied.
  package func commit(_ id: CommitID, of source: String) async throws -> AppliedCommit? {
    try await record(at: ReservedKeys.commits(of: source) + id.text).flatMap(AppliedCommit.init)
  }

  /// Returns the applied commits whose ids begin with `prefix`, latest first.
  ///
  /// - Parameter source: nil for all sources.
  package func commits(startingWith prefix: String, of source: String? = nil) async throws
    -> [AppliedCommit]
  {
    try await records(startingWith: prefix, of: source, in: ReservedKeys.commits).compactMap(
      AppliedCommit.init)
  }

  /// Returns the refused commits whose ids begin with `prefix`, latest first.
  package func refusals(startingWith prefix: String, of source: String? = nil) async throws
    -> [RefusedCommit]
  {
    try await records(startingWith: prefix, of: source, in: ReservedKeys.refusals)
      .compactMap(RefusedCommit.init)
  }

  /// Returns the latest revision at which one of the sources applied or refused a commit whose id begins with
  /// `prefix`; nil if there is none.
  package func latestRevision(ofCommit prefix: String, in sources: [String]) async throws -> Int64?
  {
    let directories: [String] = sources.flatMap {
      [ReservedKeys.commits(of: $0), ReservedKeys.refusals(of: $0)]
    }
    return try await collect(from: directories) { directory in
      var query: RecordQuery = RecordQuery(prefix: directory + prefix)
      query.content = .keys
      return try await all(matching: query).map(\.modRevision)
    }.max()
  }

  /// Returns the latest applied commits, latest first, and the number of all applied commits.
  ///
  /// - Parameter source: nil for all sources.
  package func latestCommits(_ limit: Int, of source: String?) async throws -> CommitLog {
    if let source {
      let found: (values: [AppliedCommit], count: Int) = try await latest(
        limit, under: ReservedKeys.commits(of: source), pageSize: limit
      ) { decode($0).flatMap(AppliedCommit.init) }
      return CommitLog(found.values, total: found.count, limit: limit)
    }
    let logs: [CommitLog] = try await collectFromSources {
      [try await latestCommits(limit, of: $0)]
    }
    return CommitLog(logs.flatMap(\.commits), total: logs.map(\.total).reduce(0, +), limit: limit)
  }

  /// Returns the commit that is responsible for each revision: the commit that was applied at it, or
  /// whose values were restored at it. Revisions of other writers have no entry.
  package func commits(at revisions: Set<Int64>) async throws -> [Int64: AppliedCommit] {
    var found: [Int64: AppliedCommit] = [:]
    var restored: [[String]: AppliedCommit] = [:]
    for record in try await records(explaining: revisions) {
      if case .refusal = record.content { continue }
      var commit: AppliedCommit? = AppliedCommit(record)
      if case .correction(let correction) = record.content {
        let name: [String] = [record.source, correction.commit.text]
        if restored[name] == nil {
          restored[name] = try await self.commit(correction.commit, of: record.source)
        }
        commit = restored[name]
        // The restored values went live with the correction, not with the commit.
        commit?.record.appliedAt = correction.time
      }
      for revision in record.revisions where revisions.contains(revision) {
        found[revision] = commit
      }
    }
    return found
  }

  /// Returns the record of a revision that wrote a source's head without moving it.
  package func amendment(at revision: Int64, of source: String) async throws -> CommitRecord? {
    var query = RecordQuery(prefix: ReservedKeys.commits(of: source))
    query.minModRevision = revision
    query.maxModRevision = revision
    // Skipping a corrupt record would undo its rollback.
    return try await all(matching: query).first.flatMap { AppliedCommit(try $0.decoded())?.record }
  }

  /// Returns the latest rejections, at most `RecordLimits.page`.
  package func latestRejections(of source: String) async throws -> [CommitID: RejectionRecord] {
    var query = RecordQuery(rejectionsOf: source)
    query.order = .newestFirst
    query.limit = RecordLimits.page
    var found: [CommitID: RejectionRecord] = [:]
    for case .rejection(let commit, let record) in decode(
      try await store.records(matching: query).records
    ).map(\.content) {
      found[commit] = record
    }
    return found
  }

  /// Returns the records whose last write is `revision`.
  package func records(writtenAt revision: Int64) async throws -> [SourceRecord] {
    var query: RecordQuery = RecordQuery(prefix: ReservedKeys.sources)
    query.minModRevision = revision
    query.maxModRevision = revision
    return try await decodeSigned(all(matching: query))
  }

  private func records(
    startingWith prefix: String, of source: String? = nil,
    in directory: @escaping @Sendable (_ source: String) -> String
  ) async throws -> [SourceRecord] {
    let names: [String] = if let source { [source] } else { try await sources() }
    return try await collect(from: names) { source in
      decode(try await all(matching: RecordQuery(prefix: directory(source) + prefix)))
    }.sorted { $0.revision > $1.revision }
  }
}

/// The latest of some applied commits.
package struct CommitLog: Sendable {
  /// Latest first.
  package let commits: [AppliedCommit]
  /// The number of commits, including those beyond the limit.
  package let total: Int

  fileprivate init(_ commits: [AppliedCommit], total: Int, limit: Int) {
    self.commits = Array(commits.sorted { $0.revision > $1.revision }.prefix(max(0, limit)))
    self.total = total
  }
}
