import ArgumentParser
import Compiler
import ConfigModel
import ConfigSyncClient
import Daemon
import GitSource
import Records

struct RollbackCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "rollback", abstract: "Create a commit that reverts an earlier one.",
    discussion: """
      The new commit is reconciled like any other, so later syncs don't undo it. If the reconciler \
      would refuse it, nothing is written.

      With staged rollouts, a return to a recently live state is applied at once, unless it still \
      contains commits that wait for their rollout. --with-waiting reverts those too.

      A number is interpreted as a revision, as shown by 'configsync log'; the cluster is \
      needed only for that and for --with-waiting. If --repo is a URL, the command uses a temporary clone and \
      requires --push.

      Exits with 1 if the rollback conflicts with later changes or would be refused.

      Examples:
        configsync rollback 3f2a91c
        configsync rollback --to v1.4
        configsync rollback 42 --repo https://git.example.com/acme/config --push
      """)

  /// Trailer that allows a commit to delete more keys than the `prune` limit.
  private static let pruneTrailer = "\nConfigsync-Allow-Prune: true\n"
  /// Git abbreviates commit ids to at least this many digits, so a shorter number is a revision.
  private static let shortestCommitID: Int = 7

  @Option(help: "The Git repository: a path or a URL.")
  var repo: String = environment("REPO", ".")

  @Option(
    help: ArgumentHelp(
      "The source's directory, relative to the repository root. Other directories are not changed.",
      valueName: "directory"))
  var path: SourceDirectory = .root

  @Argument(help: "The commit or revision to revert.")
  var commit: String?

  @Option(help: "Restore the entire state at this commit or revision instead.")
  var to: String?

  @Option(
    help:
      """
      The branch to use if --repo is a URL. Default: the revision's branch, or else the default \
      branch.
      """)
  var branch: String?

  @Flag(
    help: "Also revert all commits that are not live yet, so that no rollout delays the rollback.")
  var withWaiting: Bool = false

  @Option(
    help:
      "The source's name in the store, for --with-waiting. Default: the name in configsync.yaml.")
  var source: String?

  @Flag(help: "Allow the commit to delete more keys than the 'prune' limit.")
  var allowPrune = false

  @Flag(help: "Allow the commit to turn secrets into plaintext.")
  var allowPlaintext: Bool = false

  @Flag(help: "Write the commit without validating it. The reconciler still validates it.")
  var force = false

  @Flag(help: "Push the commit to the branch's remote.")
  var push = false

  @OptionGroup(title: "Git credentials (override your Git configuration)")
  var git: GitCredentialOptions
  @OptionGroup(title: "Cluster") var cluster: ClusterOptions

  private var name: String { commit ?? to ?? "HEAD" }

  func validate() throws {
    guard (commit == nil) != (to == nil) else {
      throw ValidationError("specify a commit to revert, or a commit to restore with --to")
    }
  }

  func run() async throws {
    do {
      if try GitRemote(repo) == nil { try await runInClone() } else { try await runWithURL() }
    } catch let error as GitError {
      let isConflict = if case .conflicts = error { true } else { false }
      throw CommandFailure(isConflict ? .no : .unknown, error.description)
    }
  }

  private func runInClone() async throws {
    guard branch == nil else {
      throw CommandFailure(
        .unknown, "--branch requires --repo to be a URL; in a clone, check out the branch instead")
    }
    let repository: GitRepository = try GitRepository(repo, directory: path)
    let applied: AppliedCommit? = try await appliedCommit(in: repository)
    guard let written = try await write(applied, in: repository) else { return }
    try repository.advance(to: written)
    try report(written, in: repository)
    if push { try await pushBranch(of: repository) }
    await noteDelay(of: written, applied, in: repository)
  }

  private func pushBranch(of repository: GitRepository) async throws {
    do {
      try await repository.push()
    } catch {
      throw CommandFailure(
        .unknown,
        "the commit was created, but not pushed: \(error). Push it with 'git push'. If the "
          + "Git server is down, 'configsync apply --source NAME' applies it from this clone")
    }
    print("pushed")
  }

  private func runWithURL() async throws {
    guard push else {
      throw CommandFailure(
        .unknown, "--push is required when --repo is a URL, because the clone is temporary")
    }
    let credentials: GitCredentials? = git.credentials == GitCredentials() ? nil : git.credentials
    let clone: TemporaryClone = try await TemporaryClone(
      of: repo, with: credentials, directory: path)
    let applied: AppliedCommit? = try await appliedCommit(in: clone.repository)
    try await clone.checkOut(branch ?? applied?.record.branch ?? "HEAD")
    guard let written = try await write(applied, in: clone.repository) else { return }
    try await clone.push(written)
    try report(written, in: clone.repository)
    print("pushed")
    await noteDelay(of: written, applied, in: clone.repository)
  }

  /// Warns if the rollback contains commits that have not passed their rollout.
  private func noteDelay(
    of written: CommitID, _ applied: AppliedCommit?, in repository: GitRepository
  ) async {
    // A restored state has no later commit in it.
    guard to == nil, !withWaiting,
      let target: CommitID = try? applied?.record.facts.commit ?? repository.resolve(name)
    else { return }
    let waiting: WaitingCommits = WaitingCommits(
      source: source ?? applied?.source, in: repository, cluster: cluster)
    guard let blocker: CommitID = await waiting.blocker(of: written, reverting: target) else {
      return
    }
    printError(
      "note: the rollback waits behind commit \(blocker.short), which has not passed its rollout. To "
        + "apply it now, run 'configsync rollback \(target.short) --with-waiting', which also "
        + "reverts all commits that are not live yet")
  }

  private func report(_ commit: CommitID, in repository: GitRepository) throws {
    print("\(commit.short)  \(printableLine(try repository.facts(of: commit).subject))")
  }

  /// Returns the commit of the revision that the command names; nil if it names something in Git.
  private func appliedCommit(in repository: GitRepository) async throws -> AppliedCommit? {
    guard name.allSatisfy(\.isNumber), let revision = Int64(name) else { return nil }
    var meanings: [String] = ["refs/tags/" + name, "refs/heads/" + name]
    if name.count >= RollbackCommand.shortestCommitID { meanings.append(name) }
    guard meanings.allSatisfy({ (try? repository.resolve($0)) == nil }) else { return nil }
    return try await cluster.withReadingClient { client in
      let found: AppliedCommit? = try await client.records().commits(at: [revision])[revision]
      // A correction of drift has a revision too, but undoing it must not revert the whole commit.
      let isApplication: Bool =
        found?.revision == revision || found?.record.earlier?.contains(revision) == true
      guard let found, isApplication || to != nil else {
        throw CommandFailure(
          .unknown,
          "no commit was applied at revision \(revision); 'configsync log' lists the revisions")
      }
      guard found.record.directory == path.path else {
        throw CommandFailure(
          .unknown,
          "revision \(revision) belongs to source '\(printableLine(found.source))'; pass --path "
            + printableLine(found.record.directory ?? "."))
      }
      return found
    }
  }

  /// Writes and validates the commit that undoes changes. No branch contains it yet.
  ///
  /// - Returns: nil if there is nothing to undo.
  private func write(_ applied: AppliedCommit?, in repository: GitRepository) async throws
    -> CommitID?
  {
    let target: CommitID = try applied?.record.facts.commit ?? repository.resolve(name)
    if let applied,
      try !repository.holds(target) || !repository.isAncestor(target, of: repository.resolve())
    {
      throw CommandFailure(
        .unknown,
        "revision \(name) is commit \(target.short) of source '\(printableLine(applied.source))', "
          + "which this branch does not contain; pull, or check --repo and --branch")
    }
    var undoing: GitRepository.Undoing
    if to != nil {
      undoing = try repository.restoring(target)
    } else if withWaiting {
      let waiting: WaitingCommits = WaitingCommits(
        source: source ?? applied?.source, in: repository, cluster: cluster)
      undoing = try repository.undoing(target, andAllAfter: try await waiting.liveCommit())
    } else {
      undoing = try repository.undoing(target)
    }
    guard !undoing.changesNothing else {
      print("nothing to roll back: the latest commit already has that content")
      return nil
    }
    if allowPrune { undoing.message += RollbackCommand.pruneTrailer }
    if allowPlaintext {
      undoing.message += (allowPrune ? "" : "\n") + "\(Declassification.trailer): true\n"
    }
    let written: CommitID = try await repository.write(undoing)
    if !force { try await check(written, of: target, in: repository) }
    return written
  }

  /// - Throws: `CommandFailure` if the reconciler would refuse the commit.
  private func check(_ written: CommitID, of target: CommitID, in repository: GitRepository)
    async throws
  {
    let refusal: RollbackRefusal?
    do {
      let judged: JudgedTree = try await JudgedTree(
        of: written.text, in: repository, CompileCache())
      judged.noteMissingParent()
      refusal = try await RollbackRefusal(
        of: judged, commit: written,
        returningTo: to == nil ? try repository.resolve(target.text + "^") : target, in: repository)
    } catch {
      // The commit is written even if it can't be checked: the operator may be handling an
      // incident.
      return printError(
        "note: can't determine whether the reconciler will accept the commit: \(error)")
    }
    guard let refusal, let first = refusal.errors.first else { return }
    let more: String = refusal.errors.count > 1 ? " (and \(refusal.errors.count - 1) more)" : ""
    throw CommandFailure(
      .no,
      "nothing was written, because the reconciler would refuse this rollback: "
        + "\(printableLine(path.prefix + first.span.file)): \(printableLine(first.message)) "
        + "[\(first.code.rawValue)]\(more). \(advice(refusal.remedy, target: target))")
  }

  private func advice(_ remedy: RollbackRefusal.Remedy, target: CommitID) -> String {
    switch remedy {
    case .allowPrune: "To delete these keys, add --allow-prune"
    case .allowPlaintext: "To publish the value in plaintext again, add --allow-plaintext"
    case .exemptRollbacks:
      "This rule limits the change, not its result. To exempt rollbacks from such rules, commit "
        + "'rollbacks: exempt' to configsync.yaml, then run "
        + "'configsync rollback \(to == nil ? "" : "--to ")\(target.short)"
        + "\(path.path.map { " --path \($0)" } ?? "")'"
    case .restoreRecentValues(let commits):
      "'rollbacks: exempt' only covers values that were live in the last \(commits) commits. "
        + "Make the change in smaller steps, or change the policy in the same commit"
    case .fixErrors:
      "Rollbacks are never exempt from this check. Run 'git revert --no-commit', and fix what "
        + "'configsync validate' reports"
    }
  }
}
