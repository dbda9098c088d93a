package import ConfigModel
import Foundation
import Synchronization

/// A bare clone with all branches of a repository, in which commits for pull requests are written. Its
/// owner runs one fetch or push at a time.
package final class BranchClone: Sendable {
  /// The time limit of a fetch or push.
  private static let deadline = Duration.seconds(300)
  /// The number of branches that are listed, the newest first.
  private static let listedBranches = 100
  private static let followed = "refs/configsync/followed"

  package let repository: GitRepository
  let url: String
  /// The holder of the credentials; nil if Git uses the user's own configuration.
  package let mirror: GitMirror?
  private let integrity = Mutex(IntegritySchedule())

  /// - Parameter credentials: nil for those of the user's own Git configuration.
  package init(
    of location: String, with credentials: GitCredentials?, in folder: String,
    directory: SourceDirectory = .root
  ) throws {
    let remote: GitRemote? = try GitRemote(location)
    guard let remote, let credentials else {
      url = try remote?.url ?? GitRepository(location).path
      mirror = nil
      try GitMirror.makeDirectory(folder)
      repository = try GitRepository.bare(at: folder + "/repository.git", directory: directory)
      return
    }
    var limits = GitMirror.Limits()
    limits.deadline = BranchClone.deadline
    let mirror = try GitMirror(
      of: remote, with: credentials, in: folder, directory: directory, limits: limits)
    (url, self.mirror, repository) = (remote.url, mirror, mirror.repository)
  }

  /// Fetches all branches, and returns their names and the commit of the followed branch, tag or commit.
  /// A corrupt clone is emptied and fetched again.
  package func fetch(following revision: String) async throws -> (tip: CommitID, branches: [String])
  {
    let hasReadFailed: Bool = repository.objects.hasFailed
    if hasReadFailed { _ = try await emptyIfCorrupt() }
    do {
      let fetched = try await fetchBranches(following: revision)
      if !hasReadFailed { integrity.withLock { $0.noteSuccess() } }
      return fetched
    } catch let error as GitError {
      guard try await emptyIfCorrupt() else { throw error }
      return try await fetchBranches(following: revision)
    }
  }

  /// Checks the clone after a failure, unless it was checked too recently, and returns true if it
  /// was corrupt.
  private func emptyIfCorrupt() async throws -> Bool {
    guard integrity.withLock({ $0.noteFailure(at: .now) }) else { return false }
    repository.objects.forgetFailures()
    // A failure of the check is its result.
    if (try? await git(GitMirror.integrityCheck)) != nil { return false }
    try Task.checkCancellation()
    let empty: GitRepository = try GitRepository.bare(at: repository.path + ".empty")
    try repository.replace(withRepositoryAt: empty.path)
    return true
  }

  private func fetchBranches(
    following revision: String
  ) async throws -> (tip: CommitID, branches: [String]) {
    let options = [
      "fetch", "--quiet", "--prune", "--no-tags", "--no-recurse-submodules", "--", url,
    ]
    try await mirror?.removeLeftovers()
    // For a short name, --prune deletes the reference and then fails to update it.
    _ = try await git(["update-ref", "-d", BranchClone.followed])
    _ = try await git(
      options + ["+refs/heads/*:refs/heads/*", "+\(revision):\(BranchClone.followed)"])
    let branches = try await git([
      "for-each-ref", "--sort=-committerdate", "--count=\(BranchClone.listedBranches)",
      "--format=%(refname:lstrip=2)", "refs/heads/",
    ])
    // As for the reconciler, a branch counts before a tag of the same name.
    let tip =
      try repository.resolve(
        repository.branchName(of: "refs/heads/" + revision).map { "refs/heads/" + $0 }
          ?? BranchClone.followed)
    return (tip, branches)
  }

  /// Returns the name of the branch that a revision stands for.
  package func branch(named revision: String) async throws -> String {
    guard revision == "HEAD" else { return String(revision.trimmingPrefix("refs/heads/")) }
    let line = try await git(["ls-remote", "--symref", "--", url, "HEAD"]).first
    return line?.firstMatch(of: #/^ref: refs/heads/(\S+)/#).map { String($0.1) } ?? revision
  }

  /// Creates or advances a branch in the repository, without force.
  package func push(_ commit: CommitID, as branch: String) async throws {
    _ = try await git(["push", "--quiet", "--", url, "\(commit):refs/heads/\(branch)"])
  }

  /// Returns the lines that a command of Git prints.
  func git(_ arguments: [String]) async throws -> [String] {
    let outcome =
      if let mirror {
        try await mirror.git(arguments, for: arguments[0])
      } else {
        try await ChildProgram(
          purpose: arguments[0], name: "git", arguments: repository.place + arguments,
          environment: nil, deadline: BranchClone.deadline
        ).run()
      }
    try outcome.check(arguments[0])
    return outcome.output.split(separator: 10).map { String(decoding: $0, as: UTF8.self) }
  }
}
