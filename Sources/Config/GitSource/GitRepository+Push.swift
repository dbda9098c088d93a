import CLibGit2

extension GitRepository {
  private static let pushDeadline = Duration.seconds(120)

  /// Runs `git push` for the checked-out branch, with the user's own configuration and credentials.
  /// A bare repository without remotes is itself the destination, so there is nothing to push.
  ///
  /// - Throws: `GitError` with Git's message if nothing was pushed. If Git exceeds `pushDeadline`,
  ///   the outcome is unknown.
  public func push() async throws {
    guard let branch = branchName(of: "HEAD") else {
      throw GitError.failed(operation: "push", reason: "no branch is checked out")
    }
    if isBare, try await !hasRemotes() { return }
    let outcome = try await ChildProgram(
      purpose: "push", name: "git", arguments: place + ["push", "--porcelain"],
      environment: nil, deadline: GitRepository.pushDeadline
    ).run()
    try outcome.check("push '\(branch)'")
  }

  private func hasRemotes() async throws -> Bool {
    let outcome: ChildProgram.Outcome = try await ChildProgram(
      purpose: "list the remotes", name: "git", arguments: place + ["remote"], environment: nil,
      deadline: GitRepository.pushDeadline
    ).run()
    try outcome.check("list the remotes")
    return !outcome.output.isEmpty
  }
}
