import Foundation

/// A Git repository in a temporary folder, written with the `git` program.
public final class GitFixture: Sendable {
  private let folder: TemporaryFolder
  public var path: String { folder.path + "/repository" }

  public init() throws {
    folder = try TemporaryFolder()
    try FileManager.default.createDirectory(
      atPath: folder.path + "/repository", withIntermediateDirectories: true)
    try run("init", "-q", "-b", "main")
    try run("config", "user.name", "Ada")
    try run("config", "user.email", "ada@example.com")
  }

  public func write(_ files: [String: String]) throws {
    for (name, content) in files {
      let url = URL(fileURLWithPath: path).appendingPathComponent(name)
      try FileManager.default.createDirectory(
        at: url.deletingLastPathComponent(), withIntermediateDirectories: true)
      try Data(content.utf8).write(to: url)
    }
  }

  /// Writes the files, and commits them together with all other changes.
  ///
  /// - Returns: the commit's id.
  @discardableResult
  public func commit(_ files: [String: String], _ message: String) throws -> String {
    try write(files)
    try run("add", "-A")
    try run("commit", "-q", "--allow-empty", "-m", message)
    return try run("rev-parse", "HEAD")
  }

  @discardableResult
  public func run(_ arguments: String...) throws -> String {
    let (status, output) = try execute(
      "git", ["-C", path] + arguments,
      environment: [
        "GIT_AUTHOR_DATE": "2024-05-06T07:08:09+02:00",
        "GIT_COMMITTER_DATE": "2024-05-06T07:08:09+02:00", "GIT_CONFIG_GLOBAL": "/dev/null",
      ])
    guard status == 0 else { throw CommandError(arguments: arguments, output: output) }
    return output.trimmingCharacters(in: .whitespacesAndNewlines)
  }
}
