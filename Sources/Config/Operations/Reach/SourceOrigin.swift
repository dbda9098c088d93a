package import GitSource
package import RecordModel
package import Records

/// The repository, branch and directory that a source follows, or that a new commit goes to.
package struct SourceOrigin: Sendable {
  /// The URL or path; nil for a source that is only applied with `apply`.
  private let repository: String?
  /// Commits of the repository, which identify it where the URL doesn't.
  private var commits: Set<CommitID>
  /// True if the user's clone has a commit of the source.
  let isInClone: Bool
  /// Nil if it is unknown.
  private let branch: String?
  /// True for a tag or a commit.
  private let isPinned: Bool
  /// An empty string for the root; nil before the source's first commit.
  let directory: String?

  /// - Parameter other: a further commit that the source has recorded.
  package init(of source: SourceStatus, with other: CommitFacts? = nil, clone: GitRepository?) {
    repository = source.repository
    commits = Set(
      [source.headRecord?.facts, other].compactMap(\.self).flatMap { [$0.commit] + $0.parents })
    isInClone = source.head.map { (try? clone?.holds($0.commit)) == true } ?? false
    branch = source.branch == "HEAD" ? clone?.defaultBranch : source.branch
    isPinned = source.registration != nil && source.branch == nil
    directory = source.headRecord.map { $0.directory ?? "" }
  }

  init(of destination: DeliveryBranch, in clone: GitRepository) {
    repository = destination.url
    commits = [destination.tip]
    isInClone = true
    branch = destination.name
    isPinned = false
    directory = clone.directory.path ?? ""
  }

  /// Returns true if both get the same commits. This is the one definition of "the same repository and branch".
  func sharesBranch(with other: SourceOrigin) -> Bool {
    guard isPinned == other.isPinned, Set([branch, other.branch].compactMap(\.self)).count <= 1
    else { return false }
    if let repository, let second: String = other.repository,
      GitRepository.isSame(repository, as: second)
    {
      return true
    }
    return isInClone && other.isInClone || !commits.isDisjoint(with: other.commits)
  }

  /// Returns true if both compile the same files, or may do so.
  func sharesFiles(with other: SourceOrigin) -> Bool {
    sharesBranch(with: other) && Set([directory, other.directory].compactMap(\.self)).count <= 1
  }
}

extension RecordReader {
  /// Returns the sources that are not retired and that share their files with an origin, sorted by name.
  func sources(sharingFilesWith origin: SourceOrigin, clone: GitRepository?) async throws
    -> [SourceStatus]
  {
    try await plainStatuses().filter {
      $0.registration?.retirement == nil
        && SourceOrigin(of: $0, clone: clone).sharesFiles(with: origin)
    }
  }
}
