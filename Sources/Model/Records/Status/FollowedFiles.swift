package import RecordModel

/// The repository, branch and directory that a source follows, or that a new commit goes to.
package struct FollowedFiles: Hashable, Sendable {
  /// The URL or path; nil for a source that is only applied with `apply`.
  let repository: String?
  /// Nil if it is unknown.
  let branch: String?
  /// True for a tag or a commit.
  let isPinned: Bool
  let directory: String?
  /// A commit of the branch, which identifies the repository.
  let commit: CommitID?

  package init(of source: SourceStatus) {
    repository = source.repository
    branch = source.branch
    isPinned = source.registration != nil && source.branch == nil
    directory = source.headRecord?.directory
    commit = source.head?.commit
  }

  package init(repository: String?, branch: String?, directory: String?, commit: CommitID) {
    self.repository = repository
    self.branch = branch
    self.directory = directory
    self.commit = commit
    isPinned = false
  }
}
