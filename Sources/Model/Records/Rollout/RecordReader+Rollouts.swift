package import RecordModel

extension RecordReader {
  /// Returns the rollouts of a source as they are recorded.
  package func rollouts(of source: String) async throws -> SourceRollouts {
    let query: RecordQuery = RecordQuery(prefix: ReservedKeys.rollout(of: source))
    return SourceRollouts(of: source, from: try await store.records(matching: query).records)
  }

  /// Returns the waiting commits that are rejected, or that carry a rejected change.
  package func heldCommits(of source: String) async throws -> [RefusedCommit] {
    var query: RecordQuery = RecordQuery(prefix: ReservedKeys.refusals(of: source))
    query.minModRevision = try await head(of: source).map { $0.revision + 1 }
    let refusals: [RefusedCommit] = decode(try await all(matching: query)).compactMap(
      RefusedCommit.init)
    let codes: [String] = [DiagnosticCode.rolloutHeld, .commitRejected].map(\.rawValue)
    return refusals.filter { refusal in refusal.record.findings.contains { codes.contains($0.code) }
    }
  }

  /// Returns the latest commit that is held, or else the one that has failed; nil if there is neither.
  package func latestHeldCommit(of source: String) async throws -> CommitID? {
    let held: [RefusedCommit] = try await heldCommits(of: source)
    let parents: Set<CommitID> = Set(held.flatMap(\.record.facts.parents))
    let last: RefusedCommit? = held.filter { !parents.contains($0.record.facts.commit) }
      .max { $0.revision < $1.revision }
    if let last { return last.record.facts.commit }
    return try await rollouts(of: source).all.compactMap(\.record.failure?.commit).first
  }

  /// Returns the staged, queued, applied, refused and rejected commits whose IDs begin with `prefix`.
  package func knownCommits(startingWith prefix: String, in source: String) async throws
    -> Set<CommitID>
  {
    let record: RolloutRecord? = try await rollouts(of: source).current?.record
    var found: [CommitID] = ((record?.commits ?? []) + (record?.queue ?? [])).flatMap(\.members)
    for directory in [ReservedKeys.commits, ReservedKeys.refusals, ReservedKeys.rejections] {
      found += try await keys(startingWith: directory(source) + prefix).compactMap {
        $0.name?.commit
      }
    }
    return Set(found.filter { $0.text.hasPrefix(prefix) })
  }
}

extension RolloutStatus {
  /// Returns the refusals that the staged and queued commits don't fix.
  ///
  /// A refusal stays in the store until a later commit is applied. A valid commit that bakes is on its way
  /// to that, so the refusals before it need no attention.
  package func unresolved(among refusals: [RefusedCommit]) -> Set<CommitID> {
    let parents: [CommitID: CommitID?] = Dictionary(
      refusals.map { ($0.record.facts.commit, $0.record.facts.parents.first) }
    ) { first, _ in first }
    let valid: [CommitID] = (record.commits + record.queue).flatMap(\.members)
    guard record.phase != .failed else { return Set(parents.keys) }
    let earlier: Set<CommitID> = Set([record.base] + valid.dropLast())
    // A refusal is resolved if its first parents lead to an earlier commit than the last valid one.
    var isResolved: [CommitID: Bool] = Dictionary(earlier.map { ($0, true) }) { first, _ in first }
    if let last = valid.last { isResolved[last] = false }
    for start in parents.keys {
      var path: [CommitID] = []
      var next: CommitID? = start
      while let commit = next, isResolved[commit] == nil, path.count <= parents.count {
        path.append(commit)
        next = parents[commit] ?? nil
      }
      let result: Bool = next.flatMap { isResolved[$0] } ?? false
      for commit in path { isResolved[commit] = result }
    }
    return Set(parents.keys.filter { isResolved[$0] != true }).subtracting(valid)
  }
}
