import ArgumentParser
import Compiler
import ConfigSyncClient
import Daemon
import Foundation
import GitSource
import Operations
import Reconciler
import RecordModel
import Records

struct RollbackCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "rollback", abstract: "Undo a change.",
    discussion: """
      Creates a revert commit, which changes only configuration, never code. If it would give other \
      keys than intended, or the reconciler would refuse it, nothing is written. The last line of the \
      output says whether the rollback is live.

      In a terminal, the command shows the keys, asks, pushes, and waits until the rollback is live. \
      In a script, it only commits, unless you add --push or --pull-request, and --wait.

      A number is a revision, as shown by 'configsync log'. The cluster knows its source, directory \
      and repository, so you don't need a clone. If the cluster is down, name a commit.

      If the Git provider is down or no one can approve, --emergency restores the values from the \
      store's history. The source then waits for a commit that includes the rollback.

      Exits with 1 if the rollback conflicts with later changes, would be refused, or can't go live \
      while the command waits.

      Examples:
        configsync rollback 42
        configsync rollback --to v1.4 --dry-run
        configsync rollback 3f2a91c --push --wait -o json
        configsync rollback --emergency --reason 'incident 42'
      """)

  @Argument(help: "The commit or revision to revert. Default: the latest change.")
  var commit: String?

  @Option(help: "Restore all keys as of this commit, revision or time instead. Newer rules stay.")
  var to: String?

  @Flag(
    help: "Also revert all commits that are not live yet.")
  var withWaiting: Bool = false

  @Flag(help: "Allow the commit to delete more keys than the 'prune' limit.")
  var allowPrune = false

  @Flag(help: "Allow the commit to turn secrets into plaintext.")
  var allowPlaintext: Bool = false

  @Flag(help: "Write the commit without checking its result. The reconciler still validates it.")
  var force = false

  @OptionGroup var flags: DeliveryOptions

  @Flag(help: "Restore the values without Git, and hold the source until its branch has them.")
  var emergency: Bool = false

  @Option(
    name: [.long, .customShort("m")],
    help: "The reason, for the audit trail. Required with --emergency.")
  var reason: String?

  @Flag(help: "Show the keys that would change, and change nothing.")
  var dryRun: Bool = false

  @Flag(name: .shortAndLong, help: "Push without asking.")
  var yes: Bool = false

  @OptionGroup var form: OutputOptions
  @OptionGroup(title: "Git credentials (a clone uses its own Git configuration)")
  var git: GitCredentialOptions
  @OptionGroup(title: "Cluster") var cluster: ClusterOptions

  var name: String? { commit ?? to }
  var namesDelivery: Bool { flags.namesRemote }
  var isInteractive: Bool { form.isInteractive }
  var delivery: Delivery {
    Delivery(
      noun: "rollback", flags: flags, git: git, cluster: cluster,
      prefersRemote: namesDelivery || isInteractive || yes || dryRun,
      offlineAdvice:
        ". If the Git server is down, run 'configsync rollback --emergency --reason TEXT'")
  }

  func validate() throws {
    try OperatorOptions.validate(source: flags.source, reason: reason, by: nil)
    guard !emergency || (reason != nil || dryRun) && !namesDelivery else {
      throw ValidationError(
        "--emergency requires --reason, and can't be used with --push or --pull-request")
    }
    // In a script, a missing argument is more likely an empty variable.
    guard commit == nil || to == nil, name != nil || emergency || isInteractive || yes || dryRun
    else {
      throw ValidationError("specify a commit to revert, or a commit to restore with --to")
    }
    guard flags.branch == nil || delivery.prefersRemote else {
      throw ValidationError("--branch requires --push; otherwise, check out the branch instead")
    }
  }

  func run() async throws {
    do {
      if emergency { return try await rollBackWithoutGit() }
      try await ForegroundGit.allowingPrompts { try await rollBack(in: delivery.locate(by: clues)) }
    } catch {
      throw Delivery.failure(of: error)
    }
  }

  private func clues(in clone: GitRepository?) throws -> Delivery.Clues {
    var clues = Delivery.Clues(
      needsCluster: true, isRelativeToHead: name?.hasPrefix("HEAD") == true)
    switch try request(in: clone).point {
    case .revision(let number): clues.revision = number
    case .time, nil: break
    case .commit(let name), .name(let name):
      // A clone that is behind gets the commit only with the fetch.
      clues.commit = try? clone?.resolve(name)
      clues.needsCluster = withWaiting
    }
    return clues
  }

  /// Reads the flags. A branch, tag or commit of the clone takes precedence over a number or time.
  func request(in clone: GitRepository?) throws -> RollbackRequest {
    var request = RollbackRequest(.undoLatest)
    if let name {
      var meanings: [String] = ["refs/tags/" + name, "refs/heads/" + name]
      if name.count >= HistoryPoint.shortestCommitID, Int64(name) != nil { meanings.append(name) }
      let point: HistoryPoint =
        meanings.contains { (try? clone?.resolve($0)) != nil } ? .name(name) : HistoryPoint(name)
      if case .time = point, to == nil {
        throw CommandFailure(
          .unknown,
          "a time names a state, not a change. To return to that state, use --to '\(printableLine(name))'"
        )
      }
      if name.hasPrefix("/") {
        throw CommandFailure(
          .unknown,
          "a rollback undoes a commit, not a prefix. To find its revision, run 'configsync log \(printableLine(name))'"
        )
      }
      request.goal = to == nil ? .undo(point) : .restore(point)
    }
    request.reason = reason
    request.revertsWaiting = withWaiting
    request.allowsPrune = allowPrune
    request.allowsPlaintext = allowPlaintext
    request.isForced = force
    return request
  }

  private func rollBack(in site: Delivery.Site) async throws {
    let repository: GitRepository = site.repository
    let remote: Delivery.Destination? =
      site.publishes ? try await delivery.destination(at: site) : nil
    if remote == nil, !dryRun { try repository.checkCleanWorkingTree() }
    let tip: CommitID = try remote?.tip ?? repository.resolve()
    if site.clone == nil, !force { try checkHead(of: repository, isNotBehind: tip) }
    let decision: RollbackPlanner.Decision = try await decide(
      at: site, onto: tip, branch: remote?.branch)
    let facts: CommitFacts = try repository.facts(of: decision.commit)
    var report = RollbackReport(source: site.status?.name, preview: decision.preview, form: form)
    report.commit = dryRun && decision.isNew ? nil : decision.commit
    report.printPreview(
      title: decision.isNew
        ? (dryRun ? "" : facts.commit.short + "  ") + facts.subject
        : "nothing to roll back in Git: the branch already has this rollback")
    guard !dryRun else { return try report.finishDryRun() }
    var location: DeliveryProgress.Location = delivery.location(of: remote, at: site)
    if decision.isNew {
      let action: String =
        remote.map {
          flags.pullRequest == nil ? "Push this to '\($0.branch)'" : "Open a pull request"
        }
        ?? "Commit this"
      try confirm(
        action + (site.status.map { " for source \($0.name)" } ?? ""), preview: decision.preview)
      if let remote, let provider: ForgeKind = flags.pullRequest {
        let (url, isNew) = try await delivery.propose(
          facts, purpose: decision.purpose(in: repository), to: remote, at: provider)
        if !isNew {
          report.commit = nil
          report.say("a pull request for this rollback is open already")
        }
        location = .pullRequest(url: url)
        report.pullRequest = url
      } else if let remote {
        try await delivery.push(decision.commit, to: remote, from: repository)
        report.pushed = true
        report.say("pushed")
      } else {
        try repository.advance(to: decision.commit)
      }
    }
    try await follow(decision, at: location, of: site.status, in: &report)
  }

  private func decide(at site: Delivery.Site, onto tip: CommitID, branch: String?) async throws
    -> RollbackPlanner.Decision
  {
    let repository: GitRepository = site.repository
    let request: RollbackRequest = try request(in: repository)
    let plan: @Sendable (RollbackPlanner.Source?) async throws -> RollbackPlanner.Decision = {
      source in
      var planner = RollbackPlanner(for: request, of: source, in: repository, clock: .system)
      if let branch { planner.branchLabel = "the remote's branch '\(branch)'" }
      do {
        return try await planner.decide(onto: tip) {
          try await repository.writeCommit(tree: $0, parent: tip, message: $1)
        }
      } catch {
        throw Delivery.failure(of: error)
      }
    }
    let decision: RollbackPlanner.Decision =
      if let status: SourceStatus = site.status {
        try await cluster.withClient {
          try await plan(
            RollbackPlanner.Source(
              status: status, records: $0.records(), store: EtcdConfigTarget($0)))
        }
      } else {
        try await plan(nil)
      }
    guard let refusal: RollbackRefusal = decision.refusal,
      let first: Diagnostic = refusal.errors.first
    else { return decision }
    let more: String = refusal.errors.count > 1 ? " (and \(refusal.errors.count - 1) more)" : ""
    throw CommandFailure(
      .no,
      "nothing was written, because the reconciler would refuse this rollback: "
        + printableLine(
          "\(repository.directory.prefix + first.span.file): \(first.message) [\(first.code.rawValue)]\(more). "
        )
        + refusal.advice(repeating: command(for: decision.target)))
  }

  /// Asks the person at the terminal. `--push` and `--pull-request` are an answer already, since
  /// scripts run in terminals too, unless the rollback is a surprising one.
  func confirm(_ question: String, preview: RollbackPreview) throws {
    guard isInteractive, !yes, !namesDelivery || name == nil || !preview.warnings.isEmpty else {
      return
    }
    print(printableLine(question) + "? [y/N] ", terminator: "")
    fflush(nil)
    guard ["y", "yes"].contains(readLine()?.trimmingCharacters(in: .whitespaces).lowercased())
    else {
      throw CommandFailure(.no, "nothing was changed")
    }
  }

  /// - Throws: `CommandFailure` if the commit to revert is relative to a HEAD that lacks the latest commits.
  private func checkHead(of repository: GitRepository, isNotBehind tip: CommitID) throws {
    guard commit?.prefix(while: { !"^~".contains($0) }) == "HEAD",
      case let head = try repository.resolve(), head != tip,
      try repository.isAncestor(head, of: tip)
    else { return }
    throw CommandFailure(
      .no,
      "nothing was written, because HEAD (\(head.short)) is behind the remote (\(tip.short)). Pull, or name a revision from 'configsync log'"
    )
  }

  /// Returns a command line that repeats this rollback, even after the branch has moved.
  private func command(for target: CommitID) -> String {
    let words: [String?] = [
      "configsync rollback", to == nil ? nil : "--to",
      name?.allSatisfy(\.isNumber) == true ? name : target.short,
      flags.repo == "." ? nil : "--repo \(flags.repo)",
      flags.path?.path.map { "--path \($0)" }, flags.source.map { "--source \($0)" },
      flags.branch.map { "--branch \($0)" }, flags.push ? "--push" : nil,
      flags.pullRequest.map { "--pull-request \($0.rawValue)" },
    ]
    return printableLine(words.compactMap { $0 }.joined(separator: " "))
  }
}
