import ArgumentParser
import Checkout
import ConfigSyncClient
import Daemon
import Foundation
import GitSource
import Reconciler
import RecordModel
import Records

struct ApplyCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "apply", abstract: "Reconcile a repository into the store once.",
    discussion: """
      Each commit is applied as one transaction, in first-parent order. For a staged commit, the \
      command runs until its rollout has ended.

      Exits with 1 if the latest commit was refused (the store keeps the last valid one), if a \
      rollout fails, if changes are held back by a suspension or freeze, or if drift remains \
      uncorrected.

      Examples:
        configsync apply --repo my-config --history full
        configsync apply --repo my-config change.plan
        configsync apply --repo ssh://git@git.example.com/config.git --ssh-key key
      """)

  @Argument(
    help: "A plan file saved by 'plan --out' for the same --rev. Exactly this plan is applied.")
  var plan: String?

  @OptionGroup(title: "Repository") var repository: SourceOptions
  @OptionGroup var cache: CacheOptions

  @Option(help: "A branch, tag or commit. Default: HEAD.")
  var rev: String?

  @Option(help: "Apply despite a freeze. The reason given here is recorded with the commit.")
  var duringFreeze: String?

  @Option(
    help:
      "For a source without a reconciler: apply without the reviews that 'owners' requires. The reason given here is recorded with each commit."
  )
  var withoutReview: String?

  @Flag(help: "Apply a commit even if a reconciler follows a remote branch that lacks it.")
  var yes: Bool = false

  @OptionGroup var arguments: ReconcileArguments
  @OptionGroup(title: "Signatures") var trust: TrustOptions
  @OptionGroup(title: "Secrets") var secrets: SecretOptions
  @OptionGroup(title: "Cluster") var cluster: ClusterOptions
  @OptionGroup var form: OutputOptions
  @OptionGroup var color: ColorOptions

  func validate() throws {
    for (flag, reason) in [("--during-freeze", duringFreeze), ("--without-review", withoutReview)]
    where reason?.trimmingCharacters(in: .whitespaces).isEmpty == true {
      throw ValidationError("\(flag) requires a reason")
    }
  }

  func run() async throws {
    let plan = try plan.map(PlanFile.read)
    let opened: GitConfigSource = try repository.open(
      branch: rev ?? "HEAD", for: arguments, trusting: trust.signers)
    let cache = try cache.makeCache()
    var options = try arguments.options()
    options.keepsBranch = rev == nil
    options.freezeOverride = duringFreeze.map { .init(by: cluster.operatorName, reason: $0) }
    options.reviewOverride = withoutReview.map { .init(by: cluster.operatorName, reason: $0) }
    let (chosen, secrets) = (options, try secrets.settings())
    var gate: Reconciler.RolloutOptions = try arguments.rollout.options(of: arguments.source)
    gate.defersToDaemon = true
    let rollout: Reconciler.RolloutOptions = gate
    let printer = CommitPrinter(
      repository: opened.repository, style: color.style(of: STDERR_FILENO),
      isSilent: form.output == .json)
    let report = try await cluster.withClient { client in
      let source: GitConfigSource = try await confirmed(opened, named: chosen.name, in: client)
      ProgressLine.show("reading the repository")
      return try await source.withLatestCommits {
        if duringFreeze ?? withoutReview != nil, plan == nil {
          try await cluster.confirmWaitingCommits(of: source, named: chosen.name, in: client)
        }
        let progress = ProgressLine("applying")
        defer { progress.clear() }
        let reconciler = SourceReconciler(
          source, into: client, cache: cache, secrets: secrets, rollout: rollout)
        let finished = { (facts: CommitFacts, result: CommitResult) in
          progress.clear()
          printer.note(facts, result)
          progress.advance()
        }
        let first: ReconcileReport =
          if let plan {
            try await reconciler.apply(plan, chosen, began: progress.begin, finished: finished)
          } else {
            try await reconciler.run(chosen, began: progress.begin, finished: finished)
          }
        progress.clear()
        await Self.completeAuthors(after: first, by: reconciler)
        return try await reconciler.finishRollouts(
          after: first, chosen, on: ContinuousClock(), progress: printer.note(rolloutOf:_:),
          finished: printer.note(_:_:))
      }
    }
    try form.show(ApplyAnswer(report, printer.results)) { show(report) }
    if let problem = report.secretProblem {
      printError("configsync: warning: \(printableLine(problem))")
    }
    if let prefix = report.deniedMarks {
      printError("configsync: " + missingMarkGrant(on: prefix, of: report.source))
    }
    try check(report)
  }

  /// Asks before an unexpected branch or commit is published.
  private func confirmed(_ opened: GitConfigSource, named name: String?, in client: ConfigClient)
    async throws -> GitConfigSource
  {
    var source: GitConfigSource = opened
    source.presumesDefaultBranch = try await cluster.isDefaultBranch(
      of: opened, named: name, in: client)
    if let question = try await cluster.confirmationOfUnmergedCommit(
      of: source, at: rev ?? "HEAD", named: name, in: client)
    {
      try question.require(yes: yes)
    } else if rev != nil || source.branch == nil {
      try await cluster.confirmBranch(of: source, named: name, in: client)
    }
    return source
  }

  /// Without a daemon, the search for authors follows the first sync, whose keys are live by then.
  private static func completeAuthors(
    after report: ReconcileReport, by reconciler: SourceReconciler
  ) async {
    guard report.isFirstSync else { return }
    do {
      try await reconciler.completeAuthors(of: report.source)
    } catch {
      printError("configsync: warning: can't trace all authors: \(printableLine("\(error)"))")
    }
  }

  private func show(_ report: ReconcileReport) {
    print(
      "source \(report.source): \(report.applied) applied, \(report.refused) refused, head "
        + (report.head?.short ?? "none"))
    for (keys, what) in [
      (report.drift.corrected, "corrected"), (report.drift.reported, "drifted"),
      (report.drift.contested, "drifted (correction paused)"),
    ] {
      for key in keys {
        print("\(what)  \(printableLine(key.path.text))  \(key.change)")
      }
    }
    for key in report.drift.refreshed { print("refreshed  \(printableLine(key.text))") }
    // A role without members changes nobody's permissions.
    let changes: [String] = report.drift.access.map(\.text)
    for change in changes.isEmpty ? report.drift.restoredAccess : changes {
      print("  \(printableLine(change))")
    }
  }

  /// Checks that the store has the newest commit.
  ///
  /// - Throws: `CommandFailure` with exit code 1 if the source is suspended or frozen, if its
  ///   newest commit was refused, or if drift remains.
  private func check(_ report: ReconcileReport) throws {
    if let suspension = report.suspension {
      throw CommandFailure(
        .no,
        "source \(report.source) is suspended by \(printableLine(suspension.by)) since "
          + "\(suspension.time): \(printableLine(suspension.reason))")
    }
    if let freeze = report.freeze, !report.isTipLive {
      throw CommandFailure(
        .no,
        "changes are frozen until \(freeze.endText) (freeze window '\(freeze.window)' in "
          + "configsync.yaml); new commits are applied after that")
    }
    if let rollout: RolloutRecord = report.rollout, !report.isTipLive {
      throw CommandFailure(
        .no, printableLine(RolloutStatus(source: report.source, record: rollout).description()))
    }
    if let impasse: String = report.waitReason.impasse, !report.isTipLive {
      throw CommandFailure(.no, impasse)
    }
    let isOpen = !report.drift.reported.isEmpty || !report.drift.contested.isEmpty
    if report.tipFindings != nil || isOpen { throw CommandFailure(.no, "") }
  }
}

/// JSON output of `apply`.
struct ApplyAnswer: Encodable {
  struct Commit: Encodable {
    var commit: String
    var author: String
    var subject: String
    /// Revision that applied the commit; nil if it was refused.
    var revision: Int64?
    /// Reasons of a refusal.
    var findings: [RefusalRecord.Finding] = []

    init(_ facts: CommitFacts, _ result: CommitResult) {
      commit = facts.commit.text
      author = facts.changeAuthor.name
      subject = facts.subject
      switch result {
      case .applied(let revision, _): self.revision = revision
      case .refused(let diagnostics, _):
        findings = RefusalRecord(facts: facts, diagnostics: diagnostics).findings
      }
    }
  }

  var source: String
  var head: String?
  /// Judged commits, oldest first.
  var commits: [Commit]
  /// Keys that other clients had changed and that were restored.
  var putBack: [String]
  /// Keys that other clients have changed and that were left.
  var drifted: [String]
  /// Keys whose secrets were written again; nil if there are none.
  var refreshed: [String]?
  /// The reason why secrets were not compared with the store; nil if all were.
  var secretProblem: String?

  init(_ report: ReconcileReport, _ commits: [Commit]) {
    source = report.source
    head = report.head?.text
    self.commits = commits
    refreshed = report.drift.refreshed.isEmpty ? nil : report.drift.refreshed.map(\.text)
    secretProblem = report.secretProblem
    putBack = report.drift.corrected.map(\.path.text)
    drifted = (report.drift.reported + report.drift.contested).map(\.path.text)
  }
}
