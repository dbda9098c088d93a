import CLibGit2
public import ConfigModel

extension GitRepository {
  /// Returns the commit that a revision names: a branch, tag, id or anything that `git rev-parse`
  /// accepts.
  ///
  /// Unlike in Git, a branch takes precedence over a tag of the same name, as in `GitMirror`.
  public func resolve(_ revision: String = "HEAD") throws(GitError) -> CommitID {
    let qualified: String = preferringBranch(revision)
    if usesReftable { return try resolveWithGit(qualified) }
    let branch: String? = revision == "HEAD" ? branchName(of: revision) : nil
    return try withRepository { repository throws(GitError) in
      if let branch, git_repository_head_unborn(repository) == 1 {
        throw .unbornBranch(name: branch)
      }
      var object: OpaquePointer?
      guard !GitRepository.isMissingReference(revision, in: repository),
        git_revparse_single(&object, repository, qualified) == 0
      else {
        throw .unknownRevision(revision)
      }
      defer { git_object_free(object) }
      var commit: OpaquePointer?
      guard git_object_peel(&commit, object, GIT_OBJECT_COMMIT) == 0 else {
        throw .unknownRevision(revision)
      }
      defer { git_object_free(commit) }
      return GitRepository.id(git_object_id(commit))
    }
  }

  private func resolveWithGit(_ revision: String) throws(GitError) -> CommitID {
    let id: String? = gitLine("rev-parse", "--verify", "--end-of-options", revision + "^{commit}")
    if let commit: CommitID = id.flatMap({ CommitID($0) }) { return commit }
    // A Git that is missing or too old must not make the repository look empty.
    try git(["rev-parse", "--git-dir"], to: "read the reftable, which needs Git 2.45 or later")
    if revision == "HEAD", let name: String = branchName(of: revision) {
      throw .unbornBranch(name: name)
    }
    throw .unknownRevision(revision)
  }

  /// Returns true if a revision can only be the name of a reference, and there is no such reference.
  ///
  /// libgit2 1.5 would go on to match it against a regular expression, and leaks memory on each
  /// mismatch.
  private static func isMissingReference(_ revision: String, in repository: OpaquePointer) -> Bool {
    let digits: Int = revision.reversed().prefix { $0.isHexDigit }.count
    let rest: Substring = revision.dropLast(digits)
    let mayBeID: Bool = digits > 0 && (rest.isEmpty || rest.hasSuffix("-g"))
    guard !mayBeID, revision != "@", git_reference_is_valid_name("refs/heads/" + revision) == 1
    else { return false }
    var reference: OpaquePointer?
    defer { git_reference_free(reference) }
    return git_reference_dwim(&reference, repository, revision) != 0
  }

  /// Returns the name of the branch that a revision names; nil if it names no branch. `HEAD` names
  /// the branch that is checked out.
  public func branchName(of revision: String) -> String? {
    if revision == "HEAD" {
      return symbolicTarget(of: revision).map { String($0.trimmingPrefix("refs/heads/")) }
    }
    let name = String(revision.trimmingPrefix("refs/heads/"))
    return hasValidReference("refs/heads/" + name) ? name : nil
  }

  /// The branch that a remote URL of this repository calls `HEAD`; nil if that is unknown.
  ///
  /// A clone knows it from `origin/HEAD`, which `git clone` and `git remote set-head` write.
  package var defaultBranch: String? {
    if isBare { return branchName(of: "HEAD") }
    let prefix: String = "refs/remotes/origin/"
    return symbolicTarget(of: prefix + "HEAD").map { String($0.trimmingPrefix(prefix)) }
  }

  /// Returns the full name of the branch or else the tag `name`; nil if there is neither.
  package func reference(named name: String) -> String? {
    guard name != "HEAD", !name.hasPrefix("refs/"), CommitID(name) == nil else { return nil }
    return ["refs/heads/", "refs/tags/"].map { $0 + name }.first(where: hasValidReference)
  }

  /// Returns whether both a branch and a tag have this name.
  public func isBranchAndTag(_ name: String) -> Bool {
    hasValidReference("refs/heads/" + name) && hasValidReference("refs/tags/" + name)
  }

  /// Qualifies the name in a revision such as `main~2` if a tag would shadow a branch.
  private func preferringBranch(_ revision: String) -> String {
    let name = String(revision.prefix { !"~^".contains($0) })
    guard reference(named: name) != nil, hasValidReference("refs/tags/" + name) else {
      return revision
    }
    return (["refs/heads/", "refs/remotes/"].first { hasValidReference($0 + name) } ?? "")
      + revision
  }

  private func hasValidReference(_ name: String) -> Bool {
    if usesReftable { return gitLine("show-ref", "--verify", name) != nil }
    return objects.withPointer { repository in
      var reference: OpaquePointer?
      defer { git_reference_free(reference) }
      return git_reference_lookup(&reference, repository, name) == 0
    }
  }

  /// Returns nil if the reference is missing or not symbolic.
  private func symbolicTarget(of name: String) -> String? {
    if usesReftable { return gitLine("symbolic-ref", name) }
    return objects.withPointer { repository in
      var reference: OpaquePointer?
      guard git_reference_lookup(&reference, repository, name) == 0 else { return nil }
      defer { git_reference_free(reference) }
      return git_reference_symbolic_target(reference).map { String(cString: $0) }
    }
  }
}
