import CLibGit2

extension GitRepository {
  private static let pushDeadline = Duration.seconds(120)

  /// Runs `git push` for the checked-out branch, with the user's own configuration and credentials.
  ///
  /// - Throws: `GitError` with Git's message if nothing was pushed. If Git exceeds `pushDeadline`,
  ///   the outcome is unknown.
  public func push() async throws {
    guard let branch = branchName(of: "HEAD") else {
      throw GitError.failed(operation: "push", reason: "no branch is checked out")
    }
    let outcome = try await ChildProgram(
      purpose: "push", name: "git", arguments: place + ["push", "--porcelain"],
      environment: nil, deadline: GitRepository.pushDeadline
    ).run()
    try outcome.check("push '\(branch)'")
  }
}
