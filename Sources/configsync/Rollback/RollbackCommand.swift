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

  @Argument(
    help:
      "The commit or revision to revert. Default in a terminal or with --yes: the latest change.")
  var commit: String?

  @Option(
    help:
      "Restore all keys as of this commit, revision or time instead. Newer rules and secrets stay.")
  var to: String?

  @Flag(
    help: "Also revert all commits that are not live yet.")
  var withWaiting: Bool = false

  @Flag(help: "Allow the commit to delete more keys than the 'prune' limit.")
  var allowPrune = false

  @Flag(help: "Allow the commit to turn secrets into plaintext.")
  var allowPlaintext: Bool = false

  @Flag(help: "With --to: also bring back the secrets that were replaced since.")
  var restoreSecrets: Bool = false

  @Flag(help: "With --to: refuse if a secret that was removed since would return.")
  var keepSecrets: Bool = false

  @Flag(help: "With --to: allow changes to other sources' keys, such as those of a shared layer.")
  var shared: Bool = false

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
  private var namesDelivery: Bool { flags.namesRemote }
  private var isInteractive: Bool { form.isInteractive }
  /// True if the user has seen or will see the preview, so that the rollback needs no flag to be pushed.
  private var isAttended: Bool { isInteractive || yes || dryRun }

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
    if keepSecrets, to == nil { throw ValidationError("--keep-secrets requires --to") }
    if restoreSecrets, to == nil || keepSecrets {
      throw ValidationError(
        "--restore-secrets requires --to, and can't be used with --keep-secrets")
    }
    if shared, to == nil { throw ValidationError("--shared requires --to") }
    guard flags.branch == nil || namesDelivery || isAttended else {
      throw ValidationError("--branch requires --push; otherwise, check out the branch instead")
    }
  }

  func run() async throws {
    let route: Delivery.Route =
      emergency ? .store : try flags.route() ?? (isAttended ? .remoteIfAny : .currentBranch)
    let delivery = try Delivery(
      of: .rollback, by: route, flags: flags, git: git, cluster: cluster, form: form)
    var source: String?
    do {
      try await ForegroundGit.allowingPrompts {
        let found: Delivery.Resolution = try await RollbackDelivery.resolve(
          through: delivery, request: request)
        source = found.status?.name
        let request: RollbackRequest = try request(in: found.repository)
        if emergency { return try await rollBackWithoutGit(request, in: found) }
        try await rollBack(RollbackDelivery(request, for: found, through: delivery))
      }
    } catch let refusal as SharedRollback {
      throw failure(of: refusal, in: source)
    } catch {
      guard var failure = CommandFailure.ofDelivery(error) as? CommandFailure else { throw error }
      failure.description = ClusterOptions.addressing(failure.description, source: source)
      throw failure
    }
  }

  /// Reads the flags. A branch, tag or commit of the clone takes precedence over a number or time.
  private func request(in clone: GitRepository?) throws -> RollbackRequest {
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
    request.secrets = restoreSecrets ? .restored : keepSecrets ? .kept : .keptUnlessRemoved
    request.allowsShared = shared
    request.isForced = force
    return request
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
}
