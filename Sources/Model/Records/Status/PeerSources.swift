package import RecordModel

/// Finds the sources that follow the same files with different filters, and a commit's fate among them. Each of them
/// records every commit, so one without a record is behind.
package struct PeerSources: Sendable {
  /// The branch that `HEAD` stands for; nil if it is unknown.
  package var defaultBranch: String?
  /// Returns true if the user's clone has a commit.
  package var isInClone: @Sendable (CommitID) -> Bool = { _ in false }
  /// Returns true if a head has a commit in its history; nil if the user's clone can't tell.
  package var isAncestor: @Sendable (_ commit: String, _ head: CommitID) -> Bool? = { _, _ in nil }
  private let records: RecordReader

  package init(in records: RecordReader) {
    self.records = records
  }

  /// Returns the other sources of a source's repository, branch and directory, sorted by name.
  package func peers(of source: SourceStatus) async throws -> [SourceStatus] {
    var found: [SourceStatus] = []
    for other in try await statuses(except: [source.name])
    where try await isPeer(other, of: source) {
      found.append(other)
    }
    return found
  }

  /// Returns the sources that follow any of some files, sorted by name. The files may be those of another cluster's source.
  package func sources(following files: [FollowedFiles]) async throws -> [SourceStatus] {
    var found: [SourceStatus] = []
    for source in try await statuses(except: []) {
      for followed in files where found.last?.name != source.name && mayFollow(source, followed) {
        if try await sharesRepository(source, with: followed) { found.append(source) }
      }
    }
    return found
  }

  /// Returns the fate of a commit that is live in one source: it stays live only if all of that source's peers have it.
  ///
  /// - Parameters:
  ///   - commit: the start of the commit's ID.
  ///   - excluded: the sources that don't count.
  /// - Returns: nil if no source with a filter is involved.
  package func fate(ofCommit commit: String, searching limit: Int?, except excluded: Set<String>)
    async throws -> CommitFate?
  {
    guard try await records.sources().count > 1, try await !records.filters().isEmpty else {
      return nil
    }
    var all: [(status: SourceStatus, fate: CommitFate)] = []
    for status in try await statuses(except: excluded) {
      all.append(
        (status, try await records.fate(ofCommit: commit, in: status.name, searching: limit)))
    }
    let applied: [(status: SourceStatus, fate: CommitFate)] = all.filter { $0.fate.revision != nil }
    var open: [CommitFate] = []
    for (status, fate) in all where fate.revision == nil {
      for first in applied where try await isPeer(status, of: first.status) {
        if fate != .pending {
          open.append(fate)
        } else if try await !isPast(commit, status, comparedWith: first) {
          open.append(.undecided(source: status.name))
        }
      }
    }
    return open.first(where: \.isFailure) ?? open.first
      ?? applied.map(\.fate).max { $0.revision ?? 0 < $1.revision ?? 0 }
  }

  /// Returns the sources with a filter that publish no key under a prefix.
  ///
  /// - Parameter source: the only source to consider; nil for all.
  /// - Returns: their names, and whether any other source may publish keys there.
  package func sources(outside prefix: String, among source: String?) async throws -> (
    names: Set<String>, isPublished: Bool
  ) {
    let names: [String] = if let source { [source] } else { try await records.sources() }
    let path: ConfigPath = ConfigPath(key: prefix).folder
    var outside: Set<String> = []
    var new: Set<String> = []
    var inside: [CommitRecord] = []
    for name in names {
      guard let head: CommitRecord = try await records.headRecord(of: name) else {
        new.insert(name)
        continue
      }
      if head.scope.only.overlaps(prefix: prefix), head.path.overlaps(path) {
        inside.append(head)
      } else if !head.scope.only.isAll {
        outside.insert(name)
      }
    }
    // The filter of a source without a commit is unknown, but sources can't overlap.
    let isTaken: Bool = inside.contains {
      !$0.scope.only.isAll && $0.publishes(path.appending("_"))
    }
    return (isTaken ? outside.union(new) : outside, !inside.isEmpty || !new.isEmpty)
  }

  private func statuses(except excluded: Set<String>) async throws -> [SourceStatus] {
    try await records.collect(from: records.sources().filter { !excluded.contains($0) }) { name in
      try await records.status(of: name).map { [$0] } ?? []
    }
  }

  private func isPeer(_ other: SourceStatus, of source: SourceStatus) async throws -> Bool {
    let files = FollowedFiles(of: source)
    guard !(source.scope.only.isAll && other.scope.only.isAll), mayFollow(other, files) else {
      return false
    }
    if try await sharesRepository(other, with: files) { return true }
    return try await hasRecord(of: other.head?.commit, in: source)
  }

  /// Returns false if a source is retired, or is known to follow another directory, branch, tag or commit.
  private func mayFollow(_ source: SourceStatus, _ files: FollowedFiles) -> Bool {
    let own = FollowedFiles(of: source)
    let branches: [String] = [own, files].compactMap {
      $0.branch == "HEAD" ? defaultBranch : $0.branch
    }
    return source.registration?.retirement == nil && own.isPinned == files.isPinned
      && Set(branches).count <= 1 && (source.head == nil || own.directory == files.directory)
  }

  private func sharesRepository(_ source: SourceStatus, with files: FollowedFiles) async throws
    -> Bool
  {
    if source.repository != nil, source.repository == files.repository { return true }
    // A source that is only applied with `apply` records no repository, but its commits identify that.
    if [source.head?.commit, files.commit].allSatisfy({ $0.map(isInClone) == true }) {
      return true
    }
    return try await hasRecord(of: files.commit, in: source)
  }

  private func hasRecord(of commit: CommitID?, in source: SourceStatus) async throws -> Bool {
    guard let commit else { return false }
    return try await records.fate(
      ofCommit: commit.text, in: source.name, searching: CommitFate.recentEntries) != .pending
  }

  /// Returns true if a source has no record of a commit because it started with a later one.
  private func isPast(
    _ commit: String, _ source: SourceStatus,
    comparedWith peer: (status: SourceStatus, fate: CommitFate)
  ) async throws -> Bool {
    guard let head: CommitID = source.head?.commit else { return false }
    if let isKnown: Bool = isAncestor(commit, head) { return isKnown }
    guard let applied: AppliedCommit = try await records.commit(head, of: peer.status.name),
      let revision: Int64 = peer.fate.revision
    else { return false }
    return applied.revision >= revision
  }
}
