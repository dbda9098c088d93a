import Checkout
import Compiler
package import GitSource
package import RecordModel
package import Records

/// Selects the source that a rollback or an edit is for. Revisions and commits are then resolved within it.
package struct SourceSearch: Sendable {
  /// The number of a clone's latest commits that are looked for among the records of a source.
  private static let searchedCommits: Int = 20

  // What the user has named.
  package var name: String?
  package var revision: Int64?
  package var commit: CommitID?
  package var directory: SourceDirectory?
  package var key: ConfigPath?
  /// True if `commit` names a state to return to, so that its own changes say nothing about the source.
  package var isRestore: Bool = false
  // Where the user is.
  package var clone: GitRepository?
  package var branch: String?
  /// True if a clone that is no source, such as a service's, counts as none.
  package var ignoresOtherClone: Bool = false

  package init() {}

  /// Returns the sources that fit. A name or revision selects exactly one.
  ///
  /// - Throws: `OperationError` if there is no such source or revision.
  package func candidates(in records: RecordReader) async throws -> [SourceStatus] {
    if let name {
      guard let status: SourceStatus = try await records.status(of: name) else {
        throw OperationError(
          .unknown, "the store has no source '\(name)'; 'configsync status' lists the sources")
      }
      return [status]
    }
    if let revision, let owner: String = try await records.entries(at: [revision])[revision]?.source
    {
      return try await records.status(of: owner).map { [$0] } ?? []
    }
    var found: [SourceStatus] = []
    var applied: Set<String> = []
    for status in try await statuses(in: records)
    where status.head != nil
      && (directory == nil || status.headRecord?.directory == directory?.path)
    {
      if let commit, try await records.commit(commit, of: status.name) != nil {
        applied.insert(status.name)
      }
      if try await isFollowed(by: status, in: records) || clone == nil
        || applied.contains(status.name)
      {
        found.append(status)
      }
    }
    if let key,
      let owner: SourceStatus = found.filter({ key.isInside($0.headRecord?.path ?? .root) }).max(
        by: { $0.prefixLength < $1.prefixLength })
    {
      found.removeAll { $0.headRecord?.path != owner.headRecord?.path }
    }
    found = try await narrowedByFilters(found, in: records)
    guard let clone else { return found }
    if found.isEmpty, ignoresOtherClone, (try? clone.tree(of: clone.resolve()))?.hasSettings != true
    {
      var anywhere: SourceSearch = self
      anywhere.clone = nil
      return try await anywhere.candidates(in: records)
    }
    let preferences: [(SourceStatus) -> Bool] = [
      { [$0.branch, $0.followedBranch(in: clone)].contains(branch) },
      { $0.headRecord?.directory == clone.directory.path },
      { applied.contains($0.name) },
    ]
    return preferences.reduce(found) { $0.contains(where: $1) ? $0.filter($1) : $0 }
  }

  /// Returns true if a source has applied a commit of the clone, which may be behind.
  package func isFollowed(by source: SourceStatus, in records: RecordReader) async throws -> Bool {
    guard let clone else { return false }
    if let head = source.head, try clone.holds(head.commit) { return true }
    // A shallow clone may have none of the applied commits.
    if try !clone.shallowCommits().isEmpty, source.repository.flatMap(clone.remote(at:)) != nil {
      return true
    }
    let history = DirectoryHistory(of: try GitRepository(clone.path, directory: source.directory))
    let names: [String] = ["origin/" + (source.branch ?? "HEAD"), source.branch ?? "HEAD", "HEAD"]
    // A shallow clone ends early, and another repository may lack the directory.
    var next: CommitID? = names.lazy.compactMap { try? history.nearest(to: clone.resolve($0)) }
      .first
    for _ in 0..<Self.searchedCommits {
      guard let commit: CommitID = next else { break }
      if try await records.commit(commit, of: source.name) != nil { return true }
      next = try? history.facts(of: commit).parents.first
    }
    return false
  }

  /// Chooses among sources with filters, which all record every commit of their repository.
  private func narrowedByFilters(_ found: [SourceStatus], in records: RecordReader) async throws
    -> [SourceStatus]
  {
    guard found.count > 1, found.contains(where: { !$0.scope.only.isAll }) else { return found }
    if key != nil {
      // No source publishes the key, and an edit only needs the branch and directory that they share.
      let origins: [SourceOrigin] = found.map { SourceOrigin(of: $0, clone: clone) }
      return origins.allSatisfy(origins[0].sharesFiles) ? [found[0]] : found
    }
    guard let commit, !isRestore else { return found }
    var affected = Set(try await records.filteredEntries(affectedBy: commit.text).map(\.source))
    for status in found {
      // A commit that waits in a source may still change its keys.
      if try await records.outcome(of: commit.text, in: status.name).appliedRevision == nil {
        affected.insert(status.name)
      }
    }
    return affected.isEmpty
      ? found : found.filter { $0.scope.only.isAll || affected.contains($0.name) }
  }

  private func statuses(in records: RecordReader) async throws -> [SourceStatus] {
    // A team may be allowed to read only the records of its own source.
    if let all: [SourceStatus] = try? await records.statuses() { return all }
    let settings: Settings? = clone.flatMap { try? $0.tree(of: $0.resolve()) }.flatMap(readSettings)
    return try await records.status(of: (settings ?? Settings()).name).map { [$0] } ?? []
  }
}

extension SourceStatus {
  package var directory: SourceDirectory {
    headRecord?.directory.flatMap { SourceDirectory($0) } ?? .root
  }

  fileprivate var prefixLength: Int { headRecord?.path.text.utf8.count ?? 0 }

  /// Returns the branch that the source follows; nil if the clone can't tell without a fetch.
  package func followedBranch(in repository: GitRepository) -> String? {
    branch == "HEAD" ? repository.defaultBranch : branch
  }
}
