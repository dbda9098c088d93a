import ArgumentParser
import Checkout
import Compiler
import Daemon
import Foundation
import GitSource
import HostSystem
import Operations
import Reconciler
import RecordModel
import Records

struct PlanCommand: AsyncParsableCommand {
  enum Format: String, ExpressibleByArgument, CaseIterable {
    case text, json, markdown
  }

  static let configuration = CommandConfiguration(
    commandName: "plan", abstract: "Show what 'apply' would change in the store.",
    discussion: """
      Compares against the store or, with --base, against a commit, which requires no cluster. \
      On a feature branch, it predicts the merge. \
      'configsync apply FILE' applies exactly the plan saved with --out, or nothing.

      Exits with 0 if there are no changes, and 1 if there are changes or a commit would be \
      refused. Use --detailed-exitcode to distinguish these two cases.

      Examples:
        configsync plan --repo my-config --out change.plan
        configsync plan --base origin/main --rev HEAD -o markdown
      """)

  @OptionGroup(title: "Repository") var repository: SourceOptions
  @OptionGroup var cache: CacheOptions

  @Option(help: "A branch, tag, commit, revision or time. Default: HEAD.")
  var rev = "HEAD"

  @Option(help: "The branch to merge into, or the ID of the live commit. Default: use the store.")
  var base: String?

  @Option(name: .shortAndLong, help: "text, json or markdown.")
  var output = Format.text

  @Option(help: "Save the plan to this file, for use with 'apply'.")
  var out: String?

  @Flag(help: "Exit with 3 if there are changes, and 1 if a commit would be refused.")
  var detailedExitcode = false

  @OptionGroup var arguments: ReconcileArguments
  @OptionGroup(title: "Signatures") var trust: TrustOptions
  @OptionGroup(title: "Secrets") var secrets: SecretOptions
  @OptionGroup(title: "Cluster") var cluster: ClusterOptions
  @OptionGroup var color: ColorOptions

  func validate() throws {
    if base != nil, out != nil {
      throw ValidationError("--out can't be used with --base, because such a plan can't be applied")
    }
  }

  func run() async throws {
    var command: PlanCommand = self
    var status: SourceStatus?
    // A saved plan must be for the source and the commits that 'apply' takes with the same flags.
    if out == nil, let local = try? GitRepository(repository.repo) {
      command.repository.givenPath =
        repository.givenPath ?? local.nearestSource(to: repository.repo)
      if base == nil, !arguments.acceptRewrite {
        status = try await command.resolveSource()
      }
    }
    guard let status else { return try await command.printPlan(given: nil) }
    // The facts read the source's history on demand, so the client stays open.
    try await cluster.withClient { [command] client in
      try await command.printPlan(given: SourceFacts(of: status, in: client.records()))
    }
  }

  /// Returns the source of the flags or of configsync.yaml, or else the clone's only source with a filter.
  private func recordedSource(of opened: GitConfigSource) async throws -> SourceStatus? {
    try await cluster.withClient { [arguments] client in
      let reconciler = SourceReconciler(
        source: opened, target: EtcdConfigTarget(client), clock: .system)
      let named: SourceStatus? = try await client.records().status(
        of: reconciler.name(arguments.options()))
      guard named == nil, arguments.source == nil else { return named }
      var search = SourceSearch()
      search.clone = opened.repository
      search.directory = opened.repository.directory
      let found: [SourceStatus] = try await search.candidates(in: client.records())
      return found.count == 1 && !found[0].scope.only.isAll ? found[0] : nil
    }
  }

  /// Plans for a recorded source. A predicted merge doesn't read the store, so it gets the scope as flags.
  private mutating func adopt(_ status: SourceStatus) {
    arguments.source = status.name
    guard base != nil, arguments.scope.isEmpty else { return }
    arguments.scope.only = status.scope.only.entries
    arguments.scope.access = status.scope.ignoresAccess ? .ignore : nil
  }

  /// Finds the source in the store, and the branch to merge into if the commits are on another one.
  ///
  /// - Returns: the source if the plan is that of a merge; otherwise nil.
  private mutating func resolveSource() async throws -> SourceStatus? {
    let local = try GitRepository(repository.repo, directory: repository.path)
    let rev: String = try await local.gitName(of: rev, in: cluster) ?? rev
    var opened = GitConfigSource(local, branch: rev)
    opened.presumesDefaultBranch = true
    guard let tip: CommitID = try? local.resolve(rev),
      let status: SourceStatus = try await recordedSource(of: opened)
    else { return nil }
    base = try branchToMergeInto(tip, of: opened, after: status.headRecord)
    if status.scope != .whole { adopt(status) }
    if base == nil, status.branch == "HEAD", local.defaultBranch == nil, local.hasRemote,
      tip != status.head?.commit
    {
      printError(
        "configsync: note: this clone doesn't know the remote's default branch, so the plan assumes that this is it. For a merge, pass --base"
      )
    }
    return base == nil ? nil : status
  }

  /// Returns the source's branch if the commits are on another one.
  private func branchToMergeInto(
    _ tip: CommitID, of opened: GitConfigSource, after live: CommitRecord?
  ) throws -> String? {
    let local: GitRepository = opened.repository
    guard let live, let follows: String = opened.otherBranch(than: live.branch) else { return nil }
    // Scripts name the source, and get the store's plan as long as it is that of the merge.
    if arguments.source != nil,
      opened.branch == nil || (try? local.isAncestor(live.facts.commit, of: tip)) == true
    {
      return nil
    }
    guard tip == live.facts.commit || (try? local.isAncestor(tip, of: live.facts.commit)) != true
    else {
      throw CommandFailure(
        .unknown,
        "\(tip.short) is merged and live already. To see what has changed since, run 'configsync diff \(tip.short)..\(live.facts.commit.short)'"
      )
    }
    let branches: [String] = ["origin/" + follows] + (follows == "HEAD" ? [] : [follows])
    guard
      let branch: String = (branches + [live.facts.commit.text]).first(where: {
        (try? local.isAncestor(live.facts.commit, of: local.resolve($0))) == true
      })
    else {
      throw CommandFailure(
        .unknown, "this clone lacks the live commit \(live.facts.commit.short): run 'git fetch'")
    }
    printError("configsync: note: predicting the merge into \(printableLine(branch))")
    return branch
  }

  private func printPlan(given facts: SourceFacts?) async throws {
    let shared: CompileCache = try self.cache.makeCache(for: .review)
    let (plan, source, merge, verdict, only) = try await make(given: facts, cache: shared)
    let cache: CompileCache = shared.publishing(only: only)
    let warnings = try await PlanWarnings(
      of: plan, in: source, merge: merge, verdict: verdict, cache: cache)
    // An unchanged secret that can't be opened is not a part of the plan.
    if let problem = plan.secretProblem,
      plan.changes.contains(where: { $0.secret == .unknown })
    {
      printError("configsync: note: \(printableLine(problem))")
    }
    if base == nil, plan.changes.contains(where: { $0.secret == .same && $0.types == nil }),
      !secrets.allowUnencryptedSecrets
    {
      printError(
        "configsync: note: a secret that is stored in plaintext will be rewritten encrypted. "
          + "If the store can't encrypt, pass --allow-unencrypted-secrets")
    }
    if out != nil, plan.changes.contains(where: { $0.secret == .unknown }) {
      throw CommandFailure(
        .unknown, "the plan was not saved: its secrets were not compared, so it can't be applied")
    }
    if let out { try PlanFile.write(plan, to: out) }
    let refused = try await RefusedChanges(of: plan, in: merge?.source ?? source, cache: cache)
    var printer = PlanPrinter(
      plan: plan,
      refusedTable: refused.map { ChangeTable($0.keys, $0.access, under: repository.path.prefix) })
    try await printer.addContext(from: merge?.source ?? source, cache: cache) {
      await (base == nil || facts != nil ? cluster.consumers() : cluster.consumersIfConfigured())?
        .recordsAfterNote() ?? []
    }
    switch output {
    case .text: printer.printText(color.style())
    case .json: try printJSON(PrintedPlan(printer, refused: refused, warnings: warnings.added))
    case .markdown where verdict?.isUnrelated == true && plan.changes.isEmpty:
      print(PlanComment.unrelated(source: plan.source))
    case .markdown:
      printer.printMarkdown(
        blocker: verdict?.blocker, places: await places(of: plan, in: source, cache: cache))
    }
    warnings.print(as: output)
    noteUncommittedChanges()
    if plan.isEmpty { return }
    let isRefused = plan.commits.contains { !$0.findings.isEmpty }
    throw CommandFailure(detailedExitcode && !isRefused ? .change : .no, "")
  }

  /// Tells the user of a local repository that the plan is of its commits only.
  private func noteUncommittedChanges() {
    guard rev == "HEAD", let local = try? GitRepository(repository.repo),
      let hasChanges = try? local.hasUncommittedChanges(), hasChanges
    else { return }
    printError(
      "configsync: note: uncommitted changes are not part of the plan; 'configsync diff' shows them"
    )
  }

  private func make(given facts: SourceFacts?, cache: CompileCache) async throws -> (
    ReconcilePlan, GitConfigSource, PredictedMerge?, MergeVerdict?, KeyFilter
  ) {
    // A URL has no local repository.
    let local: GitRepository? = try? GitRepository(repository.repo, directory: repository.path)
    let rev: String = try await local?.gitName(of: rev, in: cluster) ?? rev
    var opened = try repository.open(
      branch: rev, for: arguments, trusting: trust.signers)
    // Only a saved plan can change the store.
    opened.presumesDefaultBranch = out == nil
    let source: GitConfigSource = opened
    let options: ReconcileOptions = try arguments.options()
    let secrets = try secrets.settings()
    let rollout: Reconciler.RolloutOptions = try arguments.rollout.config(of: arguments.source)
      .options
    guard let base: String = try await local?.gitName(of: base, in: cluster) ?? base else {
      let (plan, scope): (ReconcilePlan, SourceScope?) = try await cluster.withClient { client in
        let plan: ReconcilePlan = try await source.withLatestCommits {
          try await ProgressLine.counting(cache) {
            try await SourceReconciler(
              source, into: client, cache: cache, secrets: secrets, rollout: rollout
            ).plan(options)
          }
        }
        return (plan, try await client.records().headRecord(of: plan.source)?.scope)
      }
      return (plan, source, nil, nil, (options.scope ?? scope)?.only ?? .all)
    }
    let only: KeyFilter = options.scope?.only ?? .all
    do {
      var merge: PredictedMerge?
      if let local, !options.acceptsRewrite {
        merge = try await PredictedMerge(
          of: rev, into: base, in: local, trusting: trust.signers,
          pullRequest: PullRequestFacts(environment: ProcessInfo.processInfo.environment),
          given: facts, cache: cache.publishing(only: only))
      }
      let verdict: MergeVerdict? = try await merge?.verdict()
      merge?.printNotes(beside: verdict, aboutCluster: .omitted)
      let plan: ReconcilePlan = try await source.withLatestCommits { [merge] in
        try await ProgressLine.counting(cache) {
          var reconciler = SourceReconciler(
            source: merge?.source ?? source, target: NoTarget(), clock: .system, cache: cache,
            secrets: secrets.access(beside: nil))
          reconciler.rollout = rollout
          guard let merge else {
            return try await reconciler.plan(options, after: LiveFiles(source.resolve(base)))
          }
          return try await merge.plan(by: reconciler, options, following: verdict)
        }
      }
      return (plan, source, merge, verdict, only)
    } catch let error as ReconcileError {
      throw CommandFailure(error.isRefusal ? .no : .unknown, "\(error)")
    } catch let error as GitError {
      throw CommandFailure(.unknown, "\(error)")
    }
  }

  /// Returns the place that defines each new value.
  private func places(of plan: ReconcilePlan, in source: GitConfigSource, cache: CompileCache) async
    -> [String: String]
  {
    guard let last = plan.commits.last(where: \.findings.isEmpty),
      let tree: SourceTree = try? await source.tree(of: last.facts.commit),
      let keys: KeySpace = compileValues(tree, cache: cache).keySpace
    else { return [:] }
    return plan.changes.reduce(into: [:]) { places, change in
      guard let origin: SourceSpan = keys[ConfigPath(key: change.key)]?.origin else { return }
      places[change.key] =
        "\(repository.path.prefix)\(origin.file):\(origin.start.line):\(origin.start.column)"
    }
  }
}

/// An empty store, for plans that are made without a cluster.
private struct NoTarget: ConfigTarget {
  func items(under prefix: [UInt8]) async throws -> [StoredItem] { [] }
  func item(_ key: [UInt8]) async throws -> StoredItem? { nil }
  func commit(_ transaction: StoreTransaction) async throws -> CommitOutcome { .fenced }
  func access(unlessAt revision: UInt64?) async throws -> StoredAccess? { StoredAccess() }
  func watch(under prefix: String, _ changed: @escaping @Sendable (Int64, [[UInt8]]) -> Void)
    async throws
  {}
}
