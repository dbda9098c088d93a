extension GitRepository {
  private static let commitDeadline = Duration.seconds(120)

  /// Runs `git commit` for some files of the working tree, with the user's own configuration. Other changes stay
  /// uncommitted, staged or not.
  public func commit(_ paths: [String], message: String) async throws {
    let scratch = try ScratchFolder()
    let list = try scratch.write(paths.flatMap { Array(":(top,literal)\($0)\0".utf8) }, as: "paths")
    for command in [["add"], ["commit", "--quiet", "--message", message]] {
      try await ChildProgram(
        purpose: "commit", name: "git",
        arguments: place + command + ["--pathspec-from-file", list, "--pathspec-file-nul"],
        environment: nil,
        deadline: GitRepository.commitDeadline
      ).run().check("commit")
    }
  }
}
