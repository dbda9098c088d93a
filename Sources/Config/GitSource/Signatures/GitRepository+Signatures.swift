import CLibGit2
public import ConfigModel

extension GitRepository {
  /// Largest number of commits that `commits(reachableFrom:butNotFrom:)` returns.
  private static let walkLimit = 100_000

  /// Returns the bytes of a commit as Git stores them.
  ///
  /// - Throws: `GitError` if the commit can't be read, or is larger than `GitObjects.commitLimit`.
  func rawCommit(_ commit: CommitID) throws(GitError) -> [UInt8] {
    try withRepository { repository throws(GitError) in
      var oid = git_oid()
      git_oid_fromstr(&oid, commit.text)
      try GitObjects.checkSize(of: &oid, atMost: GitObjects.commitLimit, in: repository)
      var (database, object) = (OpaquePointer?.none, OpaquePointer?.none)
      try check(git_repository_odb(&database, repository), "open the object database")
      defer { git_odb_free(database) }
      try check(git_odb_read(&object, database, &oid), "read \(commit.short)")
      defer { git_odb_object_free(object) }
      return [UInt8](
        UnsafeRawBufferPointer(
          start: git_odb_object_data(object), count: git_odb_object_size(object)))
    }
  }

  /// Returns `tip` and its ancestors, except for `end` and its ancestors. Parents come before their
  /// children, and all parents of a merge are followed.
  ///
  /// - Throws: `GitError` if there are more than 100,000.
  public func commits(
    reachableFrom tip: CommitID, butNotFrom end: CommitID?
  ) throws(GitError) -> [CommitID] {
    try objects.withHistory { repository throws(GitError) in
      var walk: OpaquePointer?
      try check(git_revwalk_new(&walk, repository), "walk the history")
      defer { git_revwalk_free(walk) }
      git_revwalk_sorting(walk, GIT_SORT_TOPOLOGICAL.rawValue | GIT_SORT_REVERSE.rawValue)
      var oid = git_oid()
      git_oid_fromstr(&oid, tip.text)
      try check(git_revwalk_push(walk, &oid), "walk the history from \(tip.short)")
      if let end {
        git_oid_fromstr(&oid, end.text)
        try check(git_revwalk_hide(walk, &oid), "walk the history to \(end.short)")
      }
      var commits: [CommitID] = []
      while true {
        let code = git_revwalk_next(&oid, walk)
        if code == GIT_ITEROVER.rawValue { return commits }
        try check(code, "walk the history from \(tip.short)")
        guard commits.count < GitRepository.walkLimit else {
          throw .failed(
            operation: "walk the history from \(tip.short)",
            reason: "more than \(GitRepository.walkLimit) commits are new")
        }
        commits.append(GitRepository.id(&oid))
      }
    }
  }
}
