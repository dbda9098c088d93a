import CLibGit2
public import ConfigModel

extension GitRepository {
  /// The content of a commit that undoes earlier ones. `write(_:)` makes the commit from it.
  public struct Undoing: Sendable {
    fileprivate var tree: String
    fileprivate var parent: CommitID
    /// True if the newest commit has the same files already.
    public var changesNothing: Bool
    public var message: String
  }

  private static let signingDeadline = Duration.seconds(120)

  /// Prepares a commit that undoes one commit of the current branch, as `git revert` does. The
  /// branch, the working tree and the files outside `directory` stay as they are.
  ///
  /// - Throws: `.conflicts` with the paths if later commits changed the same lines,
  ///   `.missingParent` for the first commit, and `.uncommittedChanges`.
  public func undoing(_ commit: CommitID) throws(GitError) -> Undoing {
    let facts = try facts(of: commit)
    guard !facts.parents.isEmpty else { throw .missingParent(commit: commit.short) }
    try checkCleanWorkingTree()
    let head = try resolve("HEAD")
    let tree = try withRepository { repository throws(GitError) in
      var tree = try revertedTree(
        commit, isMerge: facts.parents.count > 1, onto: head, in: repository)
      return GitRepository.hexadecimal(&tree)
    }
    return Undoing(
      tree: tree, parent: head, changesNothing: try self.facts(of: head).tree == tree,
      message: "Revert \"\(facts.subject)\"\n\nThis reverts commit \(commit).\n")
  }

  /// Prepares a commit that gives the current branch an earlier commit's files in `directory` again.
  ///
  /// - Throws: `.uncommittedChanges` if the working tree has any.
  public func restoring(_ commit: CommitID) throws(GitError) -> Undoing {
    let facts = try facts(of: commit)
    try checkCleanWorkingTree()
    let head = try resolve("HEAD")
    let tree: String = try withRepository { repository throws(GitError) in
      if directory.isRoot { return facts.tree }
      var tree = try restoredDirectory(of: commit, onto: head, in: repository)
      return GitRepository.hexadecimal(&tree)
    }
    return Undoing(
      tree: tree, parent: head,
      changesNothing: try self.facts(of: head).tree == tree,
      message: "Roll back to \"\(facts.subject)\"\n\nThis restores the state of commit \(commit).\n"
    )
  }

  /// Prepares a commit that undoes one commit, and all commits after `live`.
  ///
  /// - Throws: as `undoing(_:)`.
  package func undoing(_ commit: CommitID, andAllAfter live: CommitID) throws(GitError) -> Undoing {
    var undoing: Undoing = try restoring(live)
    let facts: CommitFacts = try facts(of: commit)
    guard !facts.parents.isEmpty else { throw .missingParent(commit: commit.short) }
    if try isAncestor(commit, of: live) {
      let head: CommitID = undoing.parent
      undoing.tree = try withRepository { repository throws(GitError) in
        var tree: git_oid =
          directory.isRoot
          ? try revertedTree(commit, isMerge: facts.parents.count > 1, onto: live, in: repository)
          : try revertedDirectory(of: commit, from: live, onto: head, in: repository)
        return GitRepository.hexadecimal(&tree)
      }
      undoing.changesNothing = try self.facts(of: head).tree == undoing.tree
    }
    undoing.message =
      "Revert \"\(facts.subject)\" and all waiting commits\n\n"
      + "This reverts commit \(commit),\nand the commits after \(live).\n"
    return undoing
  }

  /// Returns true if tracked files differ from the newest commit.
  public func hasUncommittedChanges() throws(GitError) -> Bool {
    do throws(GitError) {
      try checkCleanWorkingTree()
      return false
    } catch .uncommittedChanges {
      return true
    }
  }

  /// Writes the commit, and signs it if the user's Git configuration says so (`commit.gpgsign`). No
  /// branch contains the commit before `advance(to:)`.
  public func write(_ undoing: Undoing) async throws -> CommitID {
    let scratch = try ScratchFolder()
    let message = try scratch.write(Array(undoing.message.utf8), as: "message")
    let outcome = try await ChildProgram(
      purpose: "write the commit", name: "git",
      arguments: place + ["-c", "i18n.commitEncoding=UTF-8", "commit-tree", undoing.tree]
        + ["-p", undoing.parent.text, "-F", message]
        + (setting("commit.gpgsign") == true ? ["-S"] : []),
      environment: nil, deadline: GitRepository.signingDeadline
    ).run()
    let id = String(decoding: outcome.output, as: UTF8.self).filter { !$0.isWhitespace }
    if outcome.code != 0,
      outcome.errorText.contains("user.email") || outcome.errorText.contains("identity")
    {
      throw GitError.noIdentity
    }
    try outcome.check("write the commit")
    guard let commit = CommitID(id) else {
      throw GitError.failed(operation: "write the commit", reason: "git returned no commit ID")
    }
    return commit
  }

  /// Moves the current branch to a commit that `write(_:)` has made, and updates the working tree.
  ///
  /// - Throws: `GitError` if the branch has got another commit since, or if a file of the working
  ///   tree is in the way.
  public func advance(to commit: CommitID) throws(GitError) {
    let tip: CommitID = try resolve()
    // Signing may have taken minutes. A commit that the branch got meanwhile must not be lost.
    guard try isAncestor(tip, of: commit) else {
      throw .failed(
        operation: "update the branch",
        reason: "it received a new commit in the meantime; run the command again")
    }
    if !isBare {
      // Before the branch moves: if a file is in the way, nothing has changed yet.
      try git(["update-index", "-q", "--refresh"], to: "refresh the index")
      try git(["read-tree", "-m", "-u", tip.text, commit.text], to: "update the working tree")
    }
    try git(
      ["update-ref", "-m", "rollback", "HEAD", commit.text, tip.text], to: "update the branch")
  }

  func revertedTree(
    _ commit: CommitID, isMerge: Bool, onto head: CommitID, in repository: OpaquePointer
  ) throws(GitError) -> git_oid {
    guard directory.isRoot else {
      return try revertedDirectory(of: commit, from: head, onto: head, in: repository)
    }
    return try GitRepository.withCommit(commit, in: repository) { undone throws(GitError) in
      try GitRepository.withCommit(head, in: repository) { current throws(GitError) in
        var index: OpaquePointer?
        try check(
          git_revert_commit(&index, repository, undone, current, isMerge ? 1 : 0, nil),
          "revert \(commit.short)")
        defer { git_index_free(index) }
        if git_index_has_conflicts(index) == 1 {
          throw .conflicts(commit: commit.short, paths: GitRepository.conflicts(in: index))
        }
        var tree = git_oid()
        try check(git_index_write_tree_to(&tree, index, repository), "write the tree")
        return tree
      }
    }
  }

  static func conflicts(in index: OpaquePointer?) -> [String] {
    var iterator: OpaquePointer?
    guard git_index_conflict_iterator_new(&iterator, index) == 0 else { return [] }
    defer { git_index_conflict_iterator_free(iterator) }
    var paths: [String] = []
    var (base, ours, theirs):
      (
        UnsafePointer<git_index_entry>?, UnsafePointer<git_index_entry>?,
        UnsafePointer<git_index_entry>?
      ) = (nil, nil, nil)
    while git_index_conflict_next(&base, &ours, &theirs, iterator) == 0 {
      if let path = (ours ?? theirs ?? base)?.pointee.path { paths.append(String(cString: path)) }
    }
    return paths.sorted()
  }

  private func checkCleanWorkingTree() throws(GitError) {
    guard !isBare else { return }
    let changed: [String] = try gitRecords(
      ["status", "--porcelain", "-z", "--untracked-files=no", "--no-renames"],
      to: "read the working tree"
    ).map { String($0.dropFirst("XY ".count)) }
    if !changed.isEmpty { throw .uncommittedChanges(paths: changed) }
  }
}
