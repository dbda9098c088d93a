import ArgumentParser
import Compiler
import Daemon
import GitSource
import RecordModel
import Records

struct RollbackCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "rollback", abstract: "Create a commit that reverts an earlier one.",
    discussion: """
      The new commit is reconciled like any other, so later syncs don't undo it. It changes only \
      configuration, never code. If it would give other keys than intended, or the reconciler would \
      refuse it, nothing is written. The last line of the output says whether the rollback is live.

      With staged rollouts, a return to a recently live state is applied at once, unless it still \
      contains commits that wait for their rollout. --with-waiting reverts those too.

      A number is a revision, as shown by 'configsync log', and is undone with all commits that it \
      carried. The cluster is required only for that and for --with-waiting. If --repo is a URL, the \
      command uses a temporary clone, and requires --push or --pull-request.

      If the Git provider is down or no one can approve, --emergency restores the previous values \
      from the store's history. The source is then suspended until its branch agrees.

      Exits with 1 if the rollback conflicts with later changes or would be refused.

      Examples:
        configsync rollback 3f2a91c
        configsync rollback --to v1.4
        configsync rollback 42 --repo https://git.example.com/acme/config --push
        configsync rollback --emergency --reason 'incident 42'
      """)

  /// Trailer that allows a commit to delete more keys than the `prune` limit.
  private static let pruneTrailer = "\nConfigsync-Allow-Prune: true\n"

  @Option(help: "The Git repository: a path or a URL.")
  var repo: String = environment("REPO", ".")

  @Option(
    help: ArgumentHelp(
      "The source's directory, relative to the repository root. Other directories are not changed.",
      valueName: "directory"))
  var path: SourceDirectory = .root

  @Argument(help: "The commit or revision to revert.")
  var commit: String?

  @Option(help: "Restore all keys as of this commit, revision or time instead. Newer rules stay.")
  var to: String?

  @Option(
    help:
      """
      The branch to push to. Default: the one that the source follows, or else the current or \
      default branch.
      """)
  var branch: String?

  @Flag(
    help: "Also revert all commits that are not live yet, so that no rollout delays the rollback.")
  var withWaiting: Bool = false

  @Option(
    help:
      "The source's name in the store. Default: the source that follows this repository.")
  var source: String?

  @Flag(help: "Allow the commit to delete more keys than the 'prune' limit.")
  var allowPrune = false

  @Flag(help: "Allow the commit to turn secrets into plaintext.")
  var allowPlaintext: Bool = false

  @Flag(help: "Write the commit without checking its result. The reconciler still validates it.")
  var force = false

  @Flag(help: "Add the commit, and nothing else, to the remote branch that the source follows.")
  var push = false

  @Option(
    help: ArgumentHelp(
      "Open a pull request instead, authenticating with CONFIGSYNC_FORGE_TOKEN.",
      valueName: "provider"))
  var pullRequest: ForgeKind?

  @Option(help: "The Git provider's API URL, for --pull-request. Default: derived from the remote.")
  var forgeApi: String?

  @Flag(help: "Restore the previous live values without Git, and suspend the source.")
  var emergency: Bool = false

  @Option(
    name: [.long, .customShort("m")],
    help: "The reason, for the audit trail. Required with --emergency.")
  var reason: String?

  @OptionGroup(title: "Git credentials (override your Git configuration)")
  var git: GitCredentialOptions
  @OptionGroup(title: "Cluster") var cluster: ClusterOptions

  var name: String { commit ?? to ?? "HEAD" }
  var publishes: Bool { push || pullRequest != nil }

  func validate() throws {
    try OperatorOptions.validate(source: source, reason: reason, by: nil)
    guard !emergency || reason != nil && !publishes else {
      throw ValidationError(
        "--emergency requires --reason, and can't be used with --push or --pull-request")
    }
    guard (commit == nil) != (to == nil) || emergency && to == nil else {
      throw ValidationError("specify a commit to revert, or a commit to restore with --to")
    }
    guard branch == nil || publishes else {
      throw ValidationError("--branch requires --push; otherwise, check out the branch instead")
    }
  }

  func run() async throws {
    if emergency, let reason { return try await restoreWithoutGit(reason: reason) }
    do {
      let clone: TemporaryClone? = try await cloneIfRemote()
      defer { withExtendedLifetime(clone) {} }
      let repository: GitRepository = try clone?.repository ?? GitRepository(repo, directory: path)
      var resolved: RollbackCommand = self
      if case .time = HistoryPoint(name) {
        resolved.commit = try await repository.gitName(of: commit, in: cluster, source: source)
        resolved.to = try await repository.gitName(of: to, in: cluster, source: source)
      }
      try await resolved.run(in: repository, clone: clone)
    } catch let error as GitError {
      let isConflict = if case .conflicts = error { true } else { false }
      throw CommandFailure(isConflict ? .no : .unknown, error.description)
    }
  }

  private func cloneIfRemote() async throws -> TemporaryClone? {
    guard try GitRemote(repo) != nil else { return nil }
    guard publishes else {
      throw CommandFailure(
        .unknown, "--push is required when --repo is a URL, because the clone is temporary")
    }
    let credentials: GitCredentials? = git.credentials == GitCredentials() ? nil : git.credentials
    return try await TemporaryClone(of: repo, with: credentials, directory: path)
  }

  private func run(in repository: GitRepository, clone: TemporaryClone?) async throws {
    if !publishes { try repository.checkCleanWorkingTree() }
    let revision: Int64? = revision(in: repository)
    let current: String? = branch ?? (clone == nil ? repository.upstreamBranch : "HEAD")
    let source: RollbackSource = try await findSource(
      revision: revision, branch: current, in: repository)
    let remote: Destination? =
      publishes ? try await destination(for: source, in: repository, clone: clone) : nil
    let tip: CommitID = try remote?.tip ?? repository.resolve()
    let applied: AppliedCommit? = revision == nil ? nil : source.applied
    let target: CommitID = try applied?.record.facts.commit ?? repository.resolve(name)
    // After a force push, the state to restore may no longer be on the branch.
    let mayBeElsewhere: Bool =
      to != nil && (applied != nil || remote?.branch ?? current == current || clone != nil)
    guard try mayBeElsewhere ? repository.holds(target) : repository.isAncestor(target, of: tip)
    else {
      let place: String =
        remote.map { "the remote's branch '\(printableLine($0.branch))'" } ?? "this branch"
      let fetch: String =
        try repository.shallowCommits().isEmpty
        ? "pull" : "this clone is shallow, so run 'git fetch --unshallow'"
      throw CommandFailure(
        .unknown,
        "\(printableLine(name)) is commit \(target.short), which \(place) does not contain; \(fetch), or "
          + "find the live commit with 'configsync log'")
    }
    if clone == nil, !force { try checkHead(of: repository, isNotBehind: tip) }
    let cache = CompileCache()
    let rollback = try await Rollback(
      to == nil
        ? .revert(target, previous: applied == nil ? nil : source.previous) : .restore(target),
      onto: tip,
      droppingAllAfter: withWaiting && to == nil
        ? source.liveCommit(below: tip, in: repository) : nil,
      in: repository, cache: cache)
    if !force { try checkOutcome(of: rollback, for: source, in: repository, cache: cache) }
    var outcome = Outcome(
      rollback: rollback, target: target,
      commit: try await write(rollback, of: target, for: source, in: repository, cache: cache)
        ?? tip,
      location: location(of: remote, for: source, in: repository))
    if outcome.commit != tip {
      if let remote, let pullRequest {
        outcome.location = .pullRequest(
          url: try await propose(repository.facts(of: outcome.commit), to: remote, at: pullRequest))
      } else if let remote {
        try await push(outcome.commit, to: remote, from: repository)
      } else {
        try repository.advance(to: outcome.commit)
      }
    }
    try await report(outcome, of: source, in: repository, cache: cache)
  }

  private func location(
    of remote: Destination?, for source: RollbackSource, in repository: GitRepository
  )
    -> RollbackProgress.Location
  {
    let current: String = remote?.branch ?? repository.branchName(of: "HEAD") ?? "HEAD"
    if remote == nil || branch != nil, let followed = source.followedBranch(in: repository),
      followed != current
    {
      return .otherBranch(followed: followed)
    }
    if let remote, let followed: String = source.status?.repository,
      ![remote.url, repository.workingDirectory ?? ""].contains(where: {
        GitRepository.isSame($0, as: followed)
      })
    {
      return .otherRepository(followed: followed)
    }
    return remote == nil && repository.hasRemote ? .local : .published(branch: current)
  }

  /// Returns the revision that the command names; nil if it names something in Git.
  private func revision(in repository: GitRepository) -> Int64? {
    guard name.allSatisfy(\.isNumber) else { return nil }
    var meanings: [String] = ["refs/tags/" + name, "refs/heads/" + name]
    if name.count >= HistoryPoint.shortestCommitID { meanings.append(name) }
    return meanings.allSatisfy { (try? repository.resolve($0)) == nil } ? Int64(name) : nil
  }

  private func findSource(revision: Int64?, branch: String?, in repository: GitRepository)
    async throws -> RollbackSource
  {
    guard let revision else {
      // A clone that is behind gets the commit only with the fetch.
      let commit: CommitID? = try? repository.resolve(name)
      let search: @Sendable () async throws -> RollbackSource = {
        try await .find(named: source, commit: commit, branch: branch, of: repository, in: cluster)
      }
      let found: RollbackSource = withWaiting ? try await search() : await .ifAvailable(search)
      if let unknown: String = found.unknownName {
        throw CommandFailure(
          .unknown,
          "the store has no source '\(printableLine(unknown))'; 'configsync status' lists the sources"
        )
      }
      if let record: CommitRecord = found.status?.headRecord, record.directory != path.path {
        throw CommandFailure(
          .unknown,
          "the source is in another directory; pass --path \(printableLine(record.directory ?? "."))"
        )
      }
      return found
    }
    let found: RollbackSource = try await .find(revision: revision, in: cluster)
    // A correction of drift has a revision too, but undoing it must not revert the whole commit.
    guard let applied: AppliedCommit = found.applied,
      to != nil || applied.revision == revision
        || applied.record.earlier?.contains(revision) == true
    else { throw RollbackSource.noCommit(at: revision) }
    guard applied.record.directory == path.path else {
      throw CommandFailure(
        .unknown,
        "revision \(revision) belongs to source '\(printableLine(applied.source))'; pass --path "
          + printableLine(applied.record.directory ?? "."))
    }
    guard to != nil || found.previous != nil else {
      throw CommandFailure(
        .unknown,
        "revision \(revision) is the source's first, so nothing was live before it; name a commit instead"
      )
    }
    return found
  }

  /// Writes and validates the commit. No branch contains it yet.
  ///
  /// - Returns: nil if there is nothing to undo.
  private func write(
    _ rollback: Rollback, of target: CommitID, for source: RollbackSource,
    in repository: GitRepository, cache: CompileCache
  )
    async throws -> CommitID?
  {
    guard !rollback.changesNothing else { return nil }
    var message: String = rollback.message
    if let reason { message += "\nReason: \(oneLine(reason, bytes: CommitFacts.bodyBytes))\n" }
    if allowPrune { message += RollbackCommand.pruneTrailer }
    if allowPlaintext {
      message += (allowPrune ? "" : "\n") + "\(Declassification.trailer): true\n"
    }
    let written: CommitID = try await repository.writeCommit(
      tree: rollback.tree, parent: rollback.parent, message: message)
    if !force {
      // Refused changes are still on the branch, and would come along. A shallow clone may lack the live commit.
      let live: CommitID? =
        source.status?.openRefusals.isEmpty == false
        ? try? source.liveCommit(below: rollback.parent, in: repository) : nil
      try await check(
        written, of: target, returningTo: rollback.earlier, live: live, in: repository, cache: cache
      )
    }
    return written
  }
}
