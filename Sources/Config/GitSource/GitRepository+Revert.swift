public import ConfigModel

extension GitRepository {
  private static let signingDeadline = Duration.seconds(120)

  /// Returns true if tracked files differ from the newest commit.
  public func hasUncommittedChanges() throws(GitError) -> Bool {
    do throws(GitError) {
      try checkCleanWorkingTree()
      return false
    } catch .uncommittedChanges {
      return true
    }
  }

  /// Writes a commit, and signs it if the user's Git configuration says so (`commit.gpgsign`). No
  /// branch contains the commit before `advance(to:)`.
  public func writeCommit(tree: String, parent: CommitID, message: String) async throws -> CommitID
  {
    let scratch = try ScratchFolder()
    let message = try scratch.write(Array(message.utf8), as: "message")
    let outcome = try await ChildProgram(
      purpose: "write the commit", name: "git",
      arguments: place + ["-c", "i18n.commitEncoding=UTF-8", "commit-tree", tree]
        + ["-p", parent.text, "-F", message]
        + (gitLine("config", "--type=bool", "commit.gpgsign") == "true" ? ["-S"] : []),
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

  /// Moves the current branch to a commit that `writeCommit` has made, and updates the working tree.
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
      // If the refresh fails, the update reports the cause.
      _ = try? git(["update-index", "-q", "--refresh"], to: "refresh the index")
      try git(["read-tree", "-m", "-u", tip.text, commit.text], to: "update the working tree")
    }
    try git(
      ["update-ref", "-m", "configsync", "HEAD", commit.text, tip.text], to: "update the branch")
  }

  /// - Throws: `.uncommittedChanges` if tracked files differ from the latest commit.
  package func checkCleanWorkingTree() throws(GitError) {
    guard !isBare else { return }
    let changed: [String] = try gitRecords(
      ["status", "--porcelain", "-z", "--untracked-files=no", "--no-renames"],
      to: "read the working tree"
    ).map { String($0.dropFirst("XY ".count)) }
    if !changed.isEmpty { throw .uncommittedChanges(paths: changed) }
  }
}
