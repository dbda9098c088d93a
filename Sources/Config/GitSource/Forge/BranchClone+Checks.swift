package import ConfigModel

extension BranchClone {
  /// Returns the latest commit of every branch as of the last fetch, sorted by name.
  package func branchTips() async throws -> [(name: String, commit: CommitID)] {
    try await git(["for-each-ref", "--format=%(objectname) %(refname:lstrip=2)", "refs/heads/"])
      .compactMap { line in
        let parts: [Substring] = line.split(separator: " ", maxSplits: 1)
        guard parts.count == 2, let commit = CommitID(String(parts[0])) else { return nil }
        return (String(parts[1]), commit)
      }
  }

  /// Fetches the head of a pull request, which may be in a fork.
  package func fetchHead(of request: OpenPullRequest) async throws {
    _ = try await git([
      "fetch", "--quiet", "--no-tags", "--no-recurse-submodules", "--", url,
      "+\(request.reference):refs/configsync/checked",
    ])
  }
}
