import RecordModel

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
  /// The commit was applied, but an emergency restore has undone it.
  case withdrawn
  /// The store has a later commit and the source is stopped, so the branch may have been rewritten.
  case stopped(reason: String)
  /// The commit is in the batch of a rollout. Only canaries have it.
  case staged(RolloutStatus)
  /// The commit waits behind a rollout.
  case queued
  /// A source has applied the commit. Another one, in the same repository, has no record of it: the
  /// commit doesn't change that source, or has not reached it yet.
  case undecided(source: String)
  /// The commit's rollout has failed.
  case rolloutFailed(RolloutStatus)

  /// The number of entries to search for a commit that has just been pushed.
  package static let recentEntries: Int = 12

  /// The revision at which the commit went live; nil if it has not, or was undone.
  package var revision: Int64? {
    switch self {
    case .live(let revision), .superseded(let revision): revision
    default: nil
    }
  }

  var isFailure: Bool {
    switch self {
    case .refused, .rolloutFailed: true
    default: false
    }
  }
}

extension RolloutStatus {
  /// Returns nil if the rollout says nothing about the commit whose id begins with `prefix`.
  fileprivate func fate(ofCommit prefix: String) -> CommitFate? {
    if phase == .failed {
      return record.failure?.commit.text.hasPrefix(prefix) == true ? .rolloutFailed(self) : nil
    }
    if record.commits.flatMap(\.members).contains(where: { $0.text.hasPrefix(prefix) }) {
      return .staged(self)
    }
    return record.queue.flatMap(\.members).contains { $0.text.hasPrefix(prefix) } ? .queued : nil
  }
}

extension RecordReader {
  /// The records of one source about a commit.
  private struct Trace: Sendable {
    var source: String
    var applied: StoredRecord?
    var fate: CommitFate = .pending
  }

  /// Returns the fate of the commit whose id begins with `prefix`. If several sources follow its
  /// branch, it is live only once all of them have applied it.
  ///
  /// - Parameters:
  ///   - source: nil for all sources.
  ///   - unaffected: sources that the commit is known not to change.
  /// - Complexity: four requests per source while the commit is pending. If it is superseded, a few
  ///   more for each later rewrite of the branch.
  package func fate(
    ofCommit prefix: String, in source: String? = nil, except unaffected: Set<String> = []
  ) async throws -> CommitFate {
    let prefix: String = prefix.lowercased()
    let names: [String] = if let source { [source] } else { try await sources() }
    let traces: [Trace] = try await collect(from: names.filter { !unaffected.contains($0) }) {
      [try await trace(of: prefix, in: $0)]
    }
    let applied: StoredRecord? = traces.compactMap(\.applied).max {
      $0.modRevision < $1.modRevision
    }
    var others: [CommitFate] = []
    for trace in traces where trace.applied == nil {
      if let applied, trace.fate == .pending || trace.fate == .refused {
        // An unrelated source never sees the commit, or has refused it for a reason of its own.
        guard try await isSibling(trace, of: applied) else { continue }
        others.append(trace.fate == .pending ? .undecided(source: trace.source) : trace.fate)
      } else if trace.fate != .pending {
        others.append(trace.fate)
      }
    }
    if let found = others.first(where: \.isFailure) ?? others.first { return found }
    guard let applied else { return .pending }
    return try await fate(of: applied)
  }

  /// Does the same as `fate(ofCommit:in:)`, but also finds a commit that went live with a later one.
  ///
  /// - Parameter limit: the number of recent entries that are searched for that one; nil for a full page.
  package func fate(
    ofCommit prefix: String, in source: String?, searching limit: Int?,
    except unaffected: Set<String> = []
  ) async throws
    -> CommitFate
  {
    let own: CommitFate = try await fate(ofCommit: prefix, in: source, except: unaffected)
    guard own == .pending || own == .refused,
      let entry: AuditEntry = try await entry(
        carrying: prefix.lowercased(), of: source, limit: limit, except: unaffected),
      own == .pending || entry.applied?.included(prefix.lowercased())?.fate == .kept,
      let carrier: CommitID = entry.writtenCommit
    else { return own }
    let fate: CommitFate = try await fate(ofCommit: carrier.text, in: source, except: unaffected)
    // A restored revision has the commits before the one that it withdraws.
    return fate == .withdrawn && entry.applied?.files?.commit == carrier
      ? .superseded(revision: entry.revision) : fate
  }

  /// Returns the keys of the records that begin with `prefix`.
  func keys(startingWith prefix: String) async throws -> [StoredRecord] {
    var query: RecordQuery = RecordQuery(prefix: prefix)
    query.content = .keys
    return try await all(matching: query).filter { $0.name != nil }
  }

  private func trace(of prefix: String, in source: String) async throws -> Trace {
    // The rollout is read first: its record is removed only after its commits have theirs.
    let rollouts: SourceRollouts = try await rollouts(of: source)
    let applied: [StoredRecord] = try await keys(
      startingWith: ReservedKeys.commits(of: source) + prefix)
    if let latest = applied.max(by: { $0.modRevision < $1.modRevision }) {
      return Trace(source: source, applied: latest)
    }
    let staged: CommitFate? = rollouts.all.compactMap { $0.fate(ofCommit: prefix) }.first
    if let staged, staged != .queued { return Trace(source: source, fate: staged) }
    // A queued commit may have a refusal from an earlier hold.
    if staged == nil,
      try await !keys(startingWith: ReservedKeys.refusals(of: source) + prefix).isEmpty
    {
      return Trace(source: source, fate: .refused)
    }
    guard try await !keys(startingWith: ReservedKeys.rejections(of: source) + prefix).isEmpty else {
      return Trace(source: source, fate: staged ?? .pending)
    }
    return Trace(source: source, fate: .refused)
  }

  /// Returns true if a source follows another directory of the branch from which a commit was applied.
  private func isSibling(_ trace: Trace, of applied: StoredRecord) async throws -> Bool {
    guard let source = applied.name?.source, let first = try await status(of: source),
      let second = try await status(of: trace.source), second.headRecord != nil,
      first.headRecord?.directory != second.headRecord?.directory, first.branch == second.branch
    else { return false }
    return trace.fate == .refused
      || second.registration.map { $0.retirement == nil && $0.repository == first.repository }
        == true
  }

  private func fate(of applied: StoredRecord) async throws -> CommitFate {
    guard let name = applied.name, let id: CommitID = name.commit else { return .pending }
    let revision: Int64 = applied.modRevision
    let status: SourceStatus? = try await status(of: name.source)
    if status?.emergency?.hasUndone(revision: revision) == true { return .withdrawn }
    // A restore brings an emergency rollback back without its hold.
    if status?.emergency == nil,
      status?.liveFiles?.rollbacks.contains(where: { $0.commit == nil && $0.from == LiveFiles(id) })
        == true
    {
      return .withdrawn
    }
    if status?.liveFiles?.reverts.contains(id) == true { return .live(revision: revision) }
    // A revert that went first may have no other record, from which its ancestry could be read.
    if name.item != id.text, status?.head?.commit != id { return .superseded(revision: revision) }
    guard let status, let head = status.head, head.commit != id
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
