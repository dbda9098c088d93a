import Daemon
import Foundation
import GitSource
import RecordModel
import Records

extension RollbackCommand {
  /// The branch of a remote that gets the rollback.
  struct Destination {
    var branch: String
    var tip: CommitID
    var url: String
    var push: (_ commit: CommitID, _ branch: String) async throws -> Void
  }

  /// Fetches the branch that the source follows.
  func destination(for source: RollbackSource, in repository: GitRepository, clone: TemporaryClone?)
    async throws -> Destination
  {
    guard branch != nil || source.ambiguous.isEmpty else {
      throw CommandFailure(
        .unknown,
        "the sources \(printableLine(Rollback.list(source.ambiguous))) follow this repository; "
          + "choose one with --source")
    }
    let followed: String? = branch ?? source.status?.branch
    if let clone {
      try await clone.checkOut(followed ?? "HEAD")
      return Destination(branch: clone.branch, tip: try repository.resolve(), url: repo) {
        try await clone.push($0, as: $1)
      }
    }
    do {
      let remote: RemoteBranch = try await repository.fetch(
        branch: followed ?? repository.upstreamBranch ?? "HEAD",
        from: source.status?.repository.flatMap { repository.remote(at: $0) })
      return Destination(
        branch: remote.name, tip: remote.tip, url: repository.url(ofRemote: remote.remote)
      ) { try await repository.push($0, as: $1, to: remote.remote) }
    } catch {
      throw CommandFailure(
        .unknown,
        "nothing was written: \(error). To use another branch, pass --branch. If the Git server is "
          + "down, run 'configsync rollback --emergency --reason TEXT'"
      )
    }
  }

  /// Adds the commit to the branch. A clone that has the branch checked out follows if it can.
  func push(_ commit: CommitID, to destination: Destination, from repository: GitRepository)
    async throws
  {
    do {
      try await destination.push(commit, destination.branch)
    } catch {
      throw CommandFailure(
        .unknown,
        "the rollback is not live: \(error). If '\(printableLine(destination.branch))' is "
          + "protected, replace --push with --pull-request github, gitlab or gitea; otherwise retry"
      )
    }
    guard repository.branchName(of: "HEAD") == destination.branch else { return }
    do {
      try repository.advance(to: commit)
    } catch {
      printError(
        "note: this clone has changes of its own, so it was not updated; run 'git pull --rebase'")
    }
  }

  /// Pushes the commit to a new branch, and returns the URL of its pull request.
  func propose(_ facts: CommitFacts, to destination: Destination, at provider: ForgeKind)
    async throws -> String
  {
    let branch: String = "configsync/\(facts.commit.short)"
    try await destination.push(facts.commit, branch)
    do {
      guard let token: String = environment("FORGE_TOKEN"), !token.isEmpty else {
        throw CommandFailure(.unknown, "CONFIGSYNC_FORGE_TOKEN is not set")
      }
      var address = try StatusAddress(
        provider, api: forgeApi, repository: nil, ofRepositoryAt: destination.url)
      address.settings = "--forge-api"
      let sender = try RequestSender(authorities: git.gitCacert.isEmpty ? nil : git.gitCacert)
      return try await ForgeClient(
        address, token: token.trimmingCharacters(in: .whitespacesAndNewlines), by: sender
      ).openPullRequest(
        from: branch, into: destination.branch, title: oneLine(facts.subject, bytes: 240),
        text: facts.body ?? "")
    } catch {
      throw CommandFailure(
        .unknown,
        "can't open a pull request: \(error). The rollback is not live: it was pushed as the branch "
          + "'\(branch)', which must be merged into '\(printableLine(destination.branch))'")
    }
  }
}
