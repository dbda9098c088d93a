import CLibGit2

extension GitRepository {
  /// The branch that a remote URL of this repository calls `HEAD`; nil if that is unknown.
  ///
  /// A clone knows it from `origin/HEAD`, which `git clone` and `git remote set-head` write.
  package var defaultBranch: String? {
    if isBare { return branchName(of: "HEAD") }
    let prefix: String = "refs/remotes/origin/"
    return objects.withPointer { repository in
      var reference: OpaquePointer?
      guard git_reference_lookup(&reference, repository, prefix + "HEAD") == 0 else { return nil }
      defer { git_reference_free(reference) }
      return git_reference_symbolic_target(reference).map {
        String(String(cString: $0).trimmingPrefix(prefix))
      }
    }
  }
}
