import Foundation

/// Questions for `git`, where libgit2 lacks a feature or disagrees with it.
extension GitRepository {
  /// Git sets these for its hooks. They may describe another repository, or be relative paths.
  private static let hookVariables: Set<String> = [
    "GIT_DIR", "GIT_WORK_TREE", "GIT_COMMON_DIR", "GIT_INDEX_FILE", "GIT_PREFIX",
  ]
  private static let localDeadline: Duration = .seconds(120)

  /// Arguments that name the repository to `git`. A bare one needs `--git-dir`, because Git may be
  /// configured not to discover bare repositories (`safe.bareRepository`).
  var place: [String] { workingDirectory.map { ["-C", $0] } ?? ["--git-dir", gitDirectory] }

  /// Runs a local Git command with the user's configuration, and returns its output.
  @discardableResult
  func git(_ arguments: [String], to purpose: String) throws(GitError) -> [UInt8] {
    let outcome: ChildProgram.Outcome = try GitRepository.runGit(place + arguments, to: purpose)
    try outcome.check(purpose)
    return outcome.output
  }

  /// Returns the first line of a Git command's output; nil if the command fails or prints nothing.
  func gitLine(_ arguments: String...) -> String? {
    (try? git(arguments, to: "run git"))?.split(separator: UInt8(ascii: "\n")).first
      .map { String(decoding: $0, as: UTF8.self) }
  }

  /// Returns the records of a Git command that was given `-z`.
  func gitRecords(_ arguments: [String], to purpose: String) throws(GitError) -> [String] {
    try git(arguments, to: purpose).split(separator: 0).map { String(decoding: $0, as: UTF8.self) }
  }

  static func runGit(_ arguments: [String], to purpose: String) throws(GitError)
    -> ChildProgram.Outcome
  {
    // Reading a repository must not start the file system monitor that its configuration names.
    try ChildProgram(
      purpose: purpose, name: "git",
      arguments: ["-c", "core.fsmonitor=", "--no-optional-locks"] + arguments,
      environment: ProcessInfo.processInfo.environment.filter { !hookVariables.contains($0.key) },
      deadline: localDeadline, outputLimit: TreeLimits().pathBytes
    ).runBlocking()
  }
}
