import ConfigModel

/// The outcome of a commit in the store, as `wait` reports it.
package enum CommitFate: Hashable, Sendable {
  /// The store has no record of the commit.
  case pending
  /// The commit is the head of its source.
  case live(revision: Int64)
  /// The commit was applied, and later commits followed it.
  case superseded(revision: Int64)
  /// The commit failed validation, or an operator rejected it.
  case refused
  /// The commit was applied, but a rewrite of the branch removed it.
  case removed
  /// The store has a later commit and the source is stopped, so the branch may have been rewritten.
  case stopped(reason: String)
}

extension RecordReader {
  /// Returns the fate of the commit whose id begins with `prefix`.
  ///
  /// - Complexity: three requests per source while the commit is pending. If it is superseded, a few
  ///   more for each later rewrite of the branch.
  package func fate(ofCommit prefix: String) async throws -> CommitFate {
    let prefix: String = prefix.lowercased()
    let found: [StoredRecord] = try await collectFromSources { source in
      let directories: [String] = [
        ReservedKeys.commits(of: source), ReservedKeys.refusals(of: source),
        ReservedKeys.rejections(of: source),
      ]
      for directory in directories {
        var query: RecordQuery = RecordQuery(prefix: directory + prefix)
        query.content = .keys
        let keys: [StoredRecord] = try await all(matching: query)
        if !keys.isEmpty { return keys }
      }
      return []
    }
    let applied: StoredRecord? = found.filter { $0.name?.kind == .commits }
      .max { $0.modRevision < $1.modRevision }
    guard let applied, let name = applied.name, let id = CommitID(name.item) else {
      return found.contains { $0.name != nil } ? .refused : .pending
    }
    let revision: Int64 = applied.modRevision
    guard let status = try await status(of: name.source), let head = status.head, head.commit != id
    else { return .live(revision: revision) }
    if try await isRemoved(id, appliedAt: revision, from: name.source, head: head.commit) {
      return .removed
    }
    if let state = status.state, state.kind == .stopped { return .stopped(reason: state.message) }
    return .superseded(revision: revision)
  }

  /// Returns true if the first parents of `head` bypass the commit. A missing record proves nothing.
  private func isRemoved(
    _ commit: CommitID, appliedAt revision: Int64, from source: String, head: CommitID
  ) async throws -> Bool {
    var later: [CommitID: [CommitID]] = [:]
    var visited: Set<CommitID> = []
    var next: CommitID = head
    while next != commit, visited.insert(next).inserted {
      var parents: [CommitID]? = later[next]
      if parents == nil, let applied = try await self.commit(next, of: source) {
        if applied.revision < revision { return true }
        parents = applied.record.facts.parents
        if let rewrite = applied.record.lineage?.after {
          if rewrite < revision { return false }
          // The commits since the rewrite form one line, so the walk continues at the first of them.
          var cursor: AuditCursor = commits(.newer, than: rewrite, of: source, pageSize: 1)
          parents = try await cursor.next()?.facts?.parents ?? parents
        } else {
          later = try await self.parents(ofCommitsIn: revision...applied.revision, of: source)
        }
      } else if parents == nil {
        let key: String = ReservedKeys.refusals(of: source) + next.text
        parents = try await record(at: key).flatMap(RefusedCommit.init)?.record.facts.parents
      }
      guard let parents else { return false }
      guard let first = parents.first else { return true }
      next = first
    }
    return false
  }

  private func parents(
    ofCommitsIn revisions: ClosedRange<Int64>, of source: String
  ) async throws -> [CommitID: [CommitID]] {
    var query: RecordQuery = RecordQuery(prefix: ReservedKeys.commits(of: source))
    query.minModRevision = revisions.lowerBound
    query.maxModRevision = revisions.upperBound
    var parents: [CommitID: [CommitID]] = [:]
    for case .commit(let record) in decode(try await all(matching: query)).map(\.content) {
      parents[record.facts.commit] = record.facts.parents
    }
    return parents
  }
}
