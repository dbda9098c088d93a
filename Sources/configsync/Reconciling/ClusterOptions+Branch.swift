import Checkout
import Compiler
import ConfigSyncClient
import GitSource
import Operations
import Reconciler
import RecordModel
import Records

extension ClusterOptions {
  /// The number of waiting commits whose authors are looked up.
  private static let listedCommits: Int = 200

  /// Asks before a source gets the commits of another branch. Without both `--source` and `--rev`, the
  /// reconciler refuses them.
  func confirmBranch(of source: GitConfigSource, named name: String?, in client: ConfigClient)
    async throws
  {
    // A detached commit leaves the source on its branch.
    guard let name, source.branch != nil || Confirmation.canAsk else { return }
    let recorded: String? = try await client.records().status(of: name)?.headRecord?.branch
    guard let follows: String = source.otherBranch(than: recorded) else { return }
    let current: String = follows == "HEAD" ? "the default branch" : "the branch '\(follows)'"
    let effect: String =
      source.branch.map { "switches it to '\($0)'" }
      ?? "applies a commit that may not be on that branch"
    try Confirmation(
      warning: "source \(name) of \(label) follows \(current), and this \(effect)",
      question: "Publish these commits"
    ).ask()
  }

  /// Returns true if a source follows its remote's default branch, and the remote says that this one is checked out.
  /// A clone that `git clone` didn't make can't know that.
  func isDefaultBranch(of source: GitConfigSource, named name: String?, in client: ConfigClient)
    async throws -> Bool
  {
    guard let name, source.branch != nil, source.repository.defaultBranch == nil,
      try await source.otherBranch(than: client.records().status(of: name)?.headRecord?.branch)
        == "HEAD"
    else { return false }
    // If the remote doesn't respond, the run's refusal names the alternatives.
    return (try? await source.repository.defaultBranch(of: "origin")) == source.branch
  }

  /// Asks before other people's commits pass a freeze together with the latest one.
  func confirmWaitingCommits(
    of source: GitConfigSource, named name: String?, in client: ConfigClient
  ) async throws {
    // The run itself reports a commit or a record that can't be read.
    guard let tip: CommitID = try? await source.tip(),
      let tree: SourceTree = try? await source.tree(of: tip),
      let live: CommitID = try? await client.records().head(
        of: name ?? (readSettings(tree) ?? Settings()).name)?.commit,
      (try? await source.isAncestor(live, of: tip)) == true
    else { return }
    var commits: [CommitFacts] = []
    for commit in try await source.firstParents(from: tip, until: live, limit: Self.listedCommits) {
      commits.append(try await source.facts(of: commit))
    }
    let others: [CommitFacts] = commits.filter {
      $0.changeAuthor.email != commits[0].changeAuthor.email
    }
    guard !others.isEmpty else { return }
    try Confirmation(
      warning: "this also applies other people's waiting commits: "
        + shortList(of: others.map(\.shortDescription)),
      question: "Apply them too"
    ).ask()
  }

  /// Returns the question before a commit goes live that the source's reconciler can't fetch, and would stop at; nil if
  /// the followed branch has the commit, or if no reconciler follows a remote.
  func confirmationOfUnmergedCommit(
    of source: GitConfigSource, at revision: String, named name: String?, in client: ConfigClient
  ) async throws -> Confirmation? {
    let repository = source.repository
    // The run itself reports a commit that can't be read.
    guard
      let commit = try? DirectoryHistory(of: repository).nearest(to: repository.resolve(revision)),
      let name = name
        ?? (try? repository.tree(of: commit)).map({ (readSettings($0) ?? Settings()).name }),
      let status = try await client.records().status(of: name), status.head?.commit != commit,
      let location = status.repository, status.registration?.retirement == nil,
      !status.followsCheckout, !repository.isPolled(by: status)
    else { return nil }
    let branch = status.followedBranch(in: repository) ?? "HEAD"
    // A mirror has just fetched the branch that it is on.
    if repository.workingDirectory == nil, source.branch != nil,
      source.otherBranch(than: status.branch) == nil
    {
      return nil
    }
    guard await !repository.isMerged(commit, into: branch, at: location) else { return nil }
    return Confirmation(
      warning:
        "source \(name) of \(label) follows \(location), whose branch is not known to have commit \(commit.short). "
        + "Merge it instead: applying it skips review, and stops the reconciler until the branch has it",
      question: "Publish it anyway")
  }
}

extension GitRepository {
  /// Returns false if a remote's branch lacks a commit, or if that can't be found out.
  fileprivate func isMerged(_ commit: CommitID, into branch: String, at location: String) async
    -> Bool
  {
    if isPushed(commit, to: branch, at: location) == true { return true }
    guard workingDirectory != nil else {
      return (try? isAncestor(commit, of: resolve(branch))) == true
    }
    // A pipeline's checkout has no remote-tracking branch, and a person's may be stale.
    guard let remote = remote(at: location),
      let tip = try? await fetch(branch: branch, from: remote).tip
    else { return false }
    return (try? isAncestor(commit, of: tip)) == true
  }
}
