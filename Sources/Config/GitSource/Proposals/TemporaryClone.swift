package import ConfigModel

/// A bare clone with the branches and tags of a remote repository. It is deleted with this object.
package final class TemporaryClone {
  private let scratch: ScratchFolder
  private let clone: BranchClone
  package private(set) var branch: String = "HEAD"

  package var repository: GitRepository { clone.repository }

  /// - Parameter credentials: nil for those of the user's own Git configuration.
  package init(
    of url: String, with credentials: GitCredentials?, directory: SourceDirectory = .root
  ) async throws {
    scratch = try ScratchFolder()
    clone = try BranchClone(
      of: url, with: credentials, in: scratch.path + "/clone", directory: directory)
    // The user's settings may depend on the remote (`includeIf "hasconfig:…"`).
    _ = try await clone.git(["config", "remote.origin.url", clone.url])
    try await fetch()
  }

  /// Brings all branches and tags up to date.
  package func fetch() async throws {
    _ = try await clone.git([
      "fetch", "--quiet", "--no-recurse-submodules", "--", clone.url,
      "+refs/heads/*:refs/heads/*", "+refs/tags/*:refs/tags/*",
    ])
  }

  /// Makes a branch the current one; `HEAD` is the remote's default branch.
  ///
  /// - Throws: `GitError` if the remote has no such branch.
  package func checkOut(_ name: String) async throws {
    branch = try await clone.branch(named: name)
    guard (try? repository.resolve("refs/heads/" + branch)) != nil else {
      throw GitError.failed(
        operation: "check out '\(name)'",
        reason: "the repository has no such branch; name one with --branch")
    }
    _ = try await clone.git(["symbolic-ref", "HEAD", "refs/heads/" + branch])
  }

  /// Creates or advances a branch of the remote, without force.
  package func push(_ commit: CommitID, as name: String) async throws {
    try await clone.push(commit, as: name)
  }
}
