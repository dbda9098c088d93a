package import GitSource
import RecordModel
package import Records

/// Follows a commit through all sources of its repository. A source keeps no record of a commit that only changes
/// other directories, so the clone says which sources those are.
package struct CommitTracker: Sendable {
  private let commit: String
  private let source: String?
  private let records: RecordReader
  private let clone: GitRepository?
  /// The sources with a filter that don't count.
  private var excluded: Set<String> = []

  /// - Parameter commit: the start of the commit's ID.
  package init(of commit: String, in source: String?, records: RecordReader, clone: GitRepository?)
  {
    self.commit = commit
    self.source = source
    self.records = records
    self.clone = clone
  }

  /// Stops following the sources whose filters match no key under a prefix.
  ///
  /// - Returns: false if that leaves no source of the commit.
  package mutating func narrow(to prefix: String) async throws -> Bool {
    let (outside, isPublished): (Set<String>, Bool) = try await PeerSources(in: records).sources(
      outside: prefix, among: source)
    excluded = outside
    guard !isPublished, !outside.isEmpty else { return true }
    guard source == nil, try await records.sources().count > outside.count else { return false }
    // The remaining sources are whole ones, which count if the commit is theirs.
    let all: CommitFate = try await records.fate(ofCommit: commit)
    let remaining: CommitFate = try await records.fate(ofCommit: commit, except: outside)
    return all == .pending || remaining != .pending
  }

  /// - Parameter isInSync: returns true if a source has just found nothing to apply. It stands in for the clone.
  package func fate(searching limit: Int?, isInSync: (String) async -> Bool) async throws
    -> CommitFate
  {
    var unaffected: Set<String> = excluded
    var fate: CommitFate = try await records.fate(
      ofCommit: commit, in: source, searching: limit, except: unaffected)
    while case .undecided(let other) = fate {
      guard let status: SourceStatus = try await records.status(of: other) else { return fate }
      if let last: CommitID = lastCommit(for: status) {
        // An earlier commit of the same push may still be on its way. Another team's trouble is no reason to wait.
        guard !isOwn(last) else { return fate }
        if status.state == nil, !status.hasLostReconciler,
          try await records.fate(ofCommit: last.text, in: other, searching: limit) == .pending
        {
          return fate
        }
      } else {
        guard await isInSync(other) else { return fate }
        if try await records.fate(ofCommit: commit, in: other) != .pending { return fate }
      }
      unaffected.insert(other)
      fate = try await records.fate(
        ofCommit: commit, in: source, searching: limit, except: unaffected)
    }
    if fate.revision != nil, source == nil {
      fate =
        try await PeerSources(in: records, clone: clone).fate(
          ofCommit: commit, searching: limit, except: unaffected) ?? fate
    }
    if fate.revision != nil, source == nil, let other: String = try await laggingSources().first {
      return .undecided(source: other)
    }
    return fate == .pending ? try await fateOfUnrelatedCommit(searching: limit) : fate
  }

  /// Returns the sources whose directory the commit changes, and that lack it although another one on their branch has it.
  package func laggingSources() async throws -> [String] {
    guard let clone, let id: CommitID = try? clone.resolve(commit),
      try await records.sources().count > 1
    else { return [] }
    var applied: [SourceStatus] = []
    var lacking: [SourceStatus] = []
    for status in try await records.statuses()
    where lastCommit(for: status) == id && status.registration?.retirement == nil
      && !excluded.contains(status.name)
    {
      if try await records.fate(ofCommit: commit, in: status.name).revision != nil {
        applied.append(status)
      } else if let head: CommitID = status.head?.commit,
        (try? clone.isAncestor(head, of: id)) == true
      {
        lacking.append(status)
      }
    }
    return lacking.filter { status in
      applied.contains {
        $0.branch == status.branch && $0.headRecord?.directory != status.headRecord?.directory
      }
    }.map(\.name)
  }

  /// Returns the sources that may get the commit.
  package func statuses() async throws -> [SourceStatus] {
    if let source { return try await records.status(of: source).map { [$0] } ?? [] }
    let all: [SourceStatus] = try await records.statuses().filter { !excluded.contains($0.name) }
    let changed: [SourceStatus] = all.filter { lastCommit(for: $0).map(isOwn) ?? true }
    return changed.isEmpty ? all : changed
  }

  /// A commit that changes no source is live once each source has what came before it.
  private func fateOfUnrelatedCommit(searching limit: Int?) async throws -> CommitFate {
    var revisions: [Int64] = []
    for status in clone == nil ? [] : try await statuses() {
      guard let last: CommitID = lastCommit(for: status), !isOwn(last),
        let revision: Int64 = try await records.fate(
          ofCommit: last.text, in: status.name, searching: limit
        ).revision
      else { return .pending }
      revisions.append(revision)
    }
    // The commit may add a source that the store doesn't know yet.
    guard let latest: Int64 = revisions.max(), source != nil || !changesAnySource else {
      return .pending
    }
    return .live(revision: latest)
  }

  private var changesAnySource: Bool {
    guard let clone, let tree: SourceTree = try? clone.tree(of: clone.resolve(commit)) else {
      return true
    }
    return tree.files.lazy.map(\.path).filter { ("/" + $0).hasSuffix("/configsync.yaml") }.contains
    {
      lastCommit(in: String($0.dropLast("configsync.yaml".count))).map(isOwn) ?? true
    }
  }

  private func isOwn(_ id: CommitID) -> Bool { id.text.hasPrefix(commit.lowercased()) }

  /// Returns the last commit up to this one that changes a source; nil if the clone can't tell.
  private func lastCommit(for status: SourceStatus) -> CommitID? {
    status.headRecord.flatMap { lastCommit(in: $0.directory ?? "") }
  }

  private func lastCommit(in path: String) -> CommitID? {
    guard let clone, let directory = SourceDirectory(path),
      let part = try? GitRepository(clone.path, directory: directory),
      let id: CommitID = try? part.resolve(commit),
      (try? part.shallowCommits().contains(id)) == false
    else { return nil }
    return try? DirectoryHistory(of: part).nearest(to: id)
  }
}
