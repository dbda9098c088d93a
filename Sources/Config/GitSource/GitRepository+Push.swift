package import ConfigModel
import Foundation

/// A branch of a clone's remote, as of the last fetch.
package struct RemoteBranch: Sendable {
  package let remote: String
  package let name: String
  package let tip: CommitID
}

/// Fetches and pushes with the user's own configuration and credentials.
extension GitRepository {
  private static let transferDeadline: Duration = .seconds(120)
  private static let historyDeadline: Duration = .seconds(900)

  package var hasRemote: Bool { gitLine("remote") != nil }

  /// The remote's name for the branch that is checked out; nil if none is.
  package var upstreamBranch: String? {
    branchName(of: "HEAD").map { name in
      String((gitLine("config", "branch.\(name).merge") ?? name).trimmingPrefix("refs/heads/"))
    }
  }

  /// Asks a remote for its default branch; nil if it has none.
  package func defaultBranch(of remote: String) async throws -> String? {
    try await transfer(["ls-remote", "--symref", "--", remote, "HEAD"], to: "reach the remote")
      .firstMatch(of: #/^ref: refs/heads/(\S+)/#).map { String($0.1) }
  }

  /// Fetches a branch. `HEAD` stands for the remote's default branch.
  ///
  /// - Parameter remote: the default is the branch's upstream.
  package func fetch(branch: String, from remote: String? = nil) async throws -> RemoteBranch {
    let remote: String =
      try remote ?? self.remote(of: branch == "HEAD" ? defaultBranch ?? "main" : branch)
    var name = String(branch.trimmingPrefix("refs/heads/"))
    if name == "HEAD" { name = try await defaultBranch(of: remote) ?? name }
    // Any other fetch, such as an editor's, would overwrite FETCH_HEAD.
    let own: String = "refs/configsync/fetch-\(UInt64.random(in: 0 ... .max))"
    defer { _ = gitLine("update-ref", "-d", own) }
    let options: [String] = [
      "--quiet", "--no-tags", "--no-recurse-submodules", "--no-write-fetch-head",
    ]
    do {
      try await transfer(
        ["fetch"] + options + ["--", remote, "refs/heads/\(name):\(own)"], to: "fetch '\(name)'")
    } catch  where gitLine("rev-parse", "--verify", own) != nil {
      // Only the remote-tracking branch was not updated, because another fetch had locked it.
    }
    return RemoteBranch(
      remote: remote, name: name, tip: try resolve(gitLine("rev-parse", "--verify", own) ?? own))
  }

  /// Fetches the history of a branch that a shallow clone lacks.
  package func unshallow(branch: String, from remote: String) async throws {
    let options: [String] = [
      "--quiet", "--no-tags", "--no-recurse-submodules", "--no-write-fetch-head", "--unshallow",
    ]
    try await transfer(
      ["fetch"] + options + ["--", remote, "refs/heads/\(branch)"],
      to: "fetch the history of '\(branch)'", within: Self.historyDeadline)
  }

  /// Returns false if a branch of the repository at a location lacked a commit when it was last fetched or pushed; nil
  /// if no remote of this clone is known to have that branch.
  package func isPushed(_ commit: CommitID, to branch: String, at location: String) -> Bool? {
    guard let remote: String = remote(at: location),
      let tip: CommitID = try? resolve("refs/remotes/\(remote)/\(branch)")
    else { return nil }
    return try? isAncestor(commit, of: tip)
  }

  /// Returns the CA file with which the user's Git verifies a server; nil for the system's CAs.
  package func caFile(for url: String) -> String? {
    ProcessInfo.processInfo.environment["GIT_SSL_CAINFO"]
      ?? gitLine("config", "--type=path", "--get-urlmatch", "http.sslCAInfo", url)
      ?? gitLine("config", "--type=path", "http.sslCAInfo")
  }

  /// Creates or advances one branch of a remote, without force.
  ///
  /// - Throws: `GitError` with Git's message. After a timeout, the outcome is unknown.
  package func push(_ commit: CommitID, as branch: String, to remote: String) async throws {
    let options: [String] = ["--quiet", "--no-follow-tags", "--recurse-submodules=no"]
    try await transfer(
      ["-c", "remote.\(remote).mirror=false", "push"] + options
        + ["--", remote, "\(commit):refs/heads/\(branch)"], to: "push '\(branch)'")
  }

  /// Returns the URL of a remote, without credentials for HTTPS.
  package func url(ofRemote remote: String) -> String {
    (gitLine("remote", "get-url", "--", remote) ?? remote)
      .replacing(#/^https://[^/]*@/#, with: "https://")
  }

  /// Returns the remote for the repository at a URL or path; nil unless there is exactly one.
  package func remote(at location: String) -> String? {
    if isBare, GitRepository.isSame(gitDirectory, as: location) { return gitDirectory }
    // Without remotes, there is no match.
    let listing = String(
      decoding: (try? git(["remote"], to: "list the remotes")) ?? [], as: UTF8.self)
    let matches: [String] = listing.split(separator: "\n").map(String.init)
      .filter { GitRepository.isSame(url(ofRemote: $0), as: location) }
    return matches.count == 1 ? matches[0] : matches.first { url(ofRemote: $0) == location }
  }

  /// Compares two locations of repositories by their paths. A reconciler often reaches the same
  /// server under another protocol, host name or path prefix.
  package static func isSame(_ location: String, as other: String) -> Bool {
    let paths: [[Substring]] = [location, other].map {
      StatusAddress.path(in: $0.contains(":") ? $0 : ":" + $0).lowercased().split(separator: "/")
        .filter { $0 != "." && $0 != ".." }.reversed()
    }
    return !paths.contains([]) && zip(paths[0], paths[1]).allSatisfy { $0 == $1 }
  }

  /// A bare repository without remotes is its own.
  private func remote(of branch: String) throws(GitError) -> String {
    for name in [branch, branchName(of: "HEAD") ?? branch] {
      if let remote = gitLine("config", "branch.\(name).remote"), remote != "." { return remote }
    }
    if gitLine("config", "remote.origin.url") != nil { return "origin" }
    guard let remote: String = gitLine("remote") ?? (isBare ? gitDirectory : nil) else {
      throw .failed(operation: "push", reason: "the repository has no remote")
    }
    return remote
  }

  @discardableResult
  private func transfer(
    _ arguments: [String], to purpose: String, within deadline: Duration = transferDeadline
  ) async throws -> String {
    let outcome: ChildProgram.Outcome = try await ChildProgram(
      purpose: purpose, name: "git", arguments: place + arguments, environment: nil,
      deadline: deadline
    ).run()
    try outcome.check(purpose)
    return String(decoding: outcome.output, as: UTF8.self)
  }
}
