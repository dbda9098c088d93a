import ArgumentParser
import Bootstrap
import Checkout
import ConfigSyncClient
import Daemon
import Foundation
import Reconciler
import RecordModel
import Records

/// Flags that name a source, and the operator and reason to record.
struct OperatorOptions: ParsableArguments {
  @Option(help: "The source's name in the store. Default: the store's only source.")
  var source: String?

  @Option(name: [.long, .customShort("m")], help: "The reason, recorded in the audit trail.")
  var reason: String

  @Option(help: "The operator's name. Default: the name in --user, or the local user name.")
  var by: String?

  /// The source that CONFIGSYNC_SOURCE names.
  static var environmentSource: String? {
    environment("SOURCE").flatMap { $0.isEmpty ? nil : $0 }
  }

  /// Returns the source that the command acts on.
  ///
  /// - Parameter isNew: true if the source may be unknown, as before its first commit.
  func source(in client: ConfigClient, isNew: Bool) async throws -> String {
    if isNew { return source ?? OperatorOptions.environmentSource ?? "default" }
    return try await OperatorOptions.existingSource(
      named: source, in: client,
      or: "nothing was changed; use --new for a source that does not exist yet")
  }

  /// Returns the source of the flag or the environment, or else the store's only one.
  ///
  /// - Parameter advice: the end of the error for an unknown source.
  static func existingSource(
    named flag: String?, in client: ConfigClient, or advice: String = "nothing was changed"
  ) async throws -> String {
    guard let named = flag ?? environmentSource else { return try await client.defaultSource() }
    try await client.checkSource(named, or: advice)
    return named
  }

  func validate() throws { try OperatorOptions.validate(source: source, reason: reason, by: by) }

  static func validate(source: String?, reason: String?, by: String?) throws {
    guard reason?.trimmingCharacters(in: .whitespaces).isEmpty != true else {
      throw ValidationError("--reason must not be empty")
    }
    guard (source ?? OperatorOptions.environmentSource).map(SourceName.isValid) ?? true else {
      throw ValidationError("--source must be \(SourceName.rule)")
    }
    guard (reason ?? "").utf8.count <= 4096, (by ?? "").utf8.count <= 256 else {
      throw ValidationError("--reason is limited to 4096 bytes, and --by to 256")
    }
  }

  func name(_ cluster: ClusterOptions) -> String {
    cluster.operatorName(given: by)
  }
}

struct SuspendCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "suspend", abstract: "Stop applying a source's commits until 'resume'.",
    discussion: """
      Takes effect for all of the source's reconcilers by the time the command returns.

      Example:
        configsync suspend --source acme --reason 'incident 42'
      """)

  @Flag(help: "After a restore, tell consumers and relays with newer values to take the backup's.")
  var serveBackup: Bool = false
  @OptionGroup var who: OperatorOptions
  @Flag(help: "Allow a source that does not exist in the store yet.") var new = false
  @OptionGroup var form: OutputOptions
  @OptionGroup(title: "Cluster") var cluster: ClusterOptions

  func run() async throws {
    let source: String = try await who.setSuspended(
      true, isNew: new, servesBackup: serveBackup, cluster
    ).source
    try form.show(SuspensionAnswer(source: source, suspended: true, by: who.name(cluster))) {
      print("source \(source) is suspended by \(printableLine(who.name(cluster)))")
    }
  }
}

struct ResumeCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "resume", abstract: "Resume applying a suspended source's commits.",
    discussion: """
      After a restore, the source catches up to its latest valid commit in one revision, so \
      services don't see the commits in between again.

      Example:
        configsync resume --source acme --reason 'incident 42 is over'
      """)

  @Flag(help: "Give every waiting commit its own revision, even if a later one reverts it.")
  var replay: Bool = false

  @Flag(
    help:
      "After an emergency rollback, apply the latest commit even if it lacks the restored values.")
  var force: Bool = false

  @Option(
    help: ArgumentHelp(
      "In a first sync or a catch-up, don't check the reviews of the commits up to this one.",
      valueName: "commit"))
  var withoutReview: String?

  @OptionGroup var repository: RepositoryOptions
  @OptionGroup var who: OperatorOptions
  @Flag(help: "Allow a source that does not exist in the store yet.") var new = false
  @OptionGroup var form: OutputOptions
  @OptionGroup(title: "Cluster") var cluster: ClusterOptions

  func run() async throws {
    let unreviewed = try withoutReview.map(repository.commit(named:))
    let (source, record) = try await who.setSuspended(
      false, isNew: new, catchUp: replay ? .byReplay : .inOneStep, isForced: force,
      withoutReview: unreviewed, cluster)
    if record.isSuspended, try await !hasResumed(source) {
      throw CommandFailure(
        .no,
        "source \(source) is held by an emergency rollback. It will resume automatically when the "
          + "reconciler finds a commit with the restored values. To apply the branch as it is, add --force"
      )
    }
    if record.emergency?.release == .forced { try await checkOverride(of: source) }
    if unreviewed != nil { try await checkCatchUp(of: source) }
    try form.show(SuspensionAnswer(source: source, suspended: false, by: who.name(cluster))) {
      print("source \(source) is resumed by \(printableLine(who.name(cluster)))")
      if let unreviewed {
        print("the reviews of the commits up to \(unreviewed.short) are not checked")
      }
      if record.isAfterRestore == true, !replay {
        print(
          "the store was restored, so the source catches up to its latest valid commit in "
            + "one revision")
      }
    }
  }

  /// Asks the reconciler to apply the latest commit, which is all that an override may do.
  ///
  /// - Throws: `CommandFailure` unless that commit is live or in a rollout.
  private func checkOverride(of source: String) async throws {
    guard let status = try await statusAfterSync(of: source) else {
      return printError(
        "configsync: no reconciler is running; the next one applies the latest commit, if that is valid"
      )
    }
    if status.mode == .rolledBack || status.mode == .suspended {
      throw CommandFailure(
        .no,
        "the latest commit of source \(source) can't go live, so nothing was applied, and the source stays suspended. 'configsync status' shows why"
      )
    }
    guard status.mode == .overridden, status.rollout == nil else { return }
    throw CommandFailure(
      .no,
      "source \(source) has not applied its latest commit yet\(status.state.map { " (\($0.kind.rawValue): \(printableLine($0.message)))" } ?? ""). "
        + "It will as soon as it can; to cancel that, run 'configsync suspend'")
  }

  /// - Throws: `CommandFailure` if the reconciler still needs a decision.
  private func checkCatchUp(of source: String) async throws {
    guard let state = try await statusAfterSync(of: source)?.state, state.kind == .stopped else {
      return
    }
    throw CommandFailure(
      .no,
      "the decision is recorded, but source \(source) is still stopped: \(printableLine(state.message))"
    )
  }

  /// Asks the reconciler whether the branch agrees with an emergency rollback.
  private func hasResumed(_ source: String) async throws -> Bool {
    try await statusAfterSync(of: source).map { $0.state?.kind != .suspended } ?? false
  }

  /// Returns nil if the source has no reconciler.
  private func statusAfterSync(of source: String) async throws -> SourceStatus? {
    try await cluster.withClient { client in
      guard try await client.records().status(of: source)?.reconciler != nil else { return nil }
      _ = try await client.sync(source, by: who.name(cluster), timeout: TimeSpan(.seconds(60)))
      return try await client.records().status(of: source)
    }
  }
}

/// JSON output of `suspend` and `resume`.
private struct SuspensionAnswer: Encodable {
  var source: String
  var suspended: Bool
  var by: String
}

extension OperatorOptions {
  /// - Parameter isNew: true if the source may be unknown, as before its first commit.
  fileprivate func setSuspended(
    _ isSuspended: Bool, isNew: Bool, catchUp: SourceOperator.CatchUp = .inOneStep,
    isForced: Bool = false, servesBackup: Bool = false, withoutReview unreviewed: CommitID? = nil,
    _ cluster: ClusterOptions
  ) async throws -> (source: String, record: SuspensionRecord) {
    try await cluster.withClient { client in
      let source: String = try await source(in: client, isNew: isNew)
      // A user who was locked out after the backup must not get the secrets that the source catches up with.
      if !isSuspended, let saved: SavedPermissions = cluster.savedPermissions {
        await saved.warnOfFailure { try await saved.restoreIfLost(with: client) }
      } else if !isSuspended {
        await warnOfRestoredPermissions(in: client, source: source)
      }
      let record: SuspensionRecord = try await SourceOperator(
        EtcdConfigTarget(client), clock: .system
      )
      .setSuspended(
        isSuspended, of: source, by: name(cluster), reason: reason, catchUp: catchUp,
        isForced: isForced, servesBackup: servesBackup, withoutReview: unreviewed)
      return (source, record)
    }
  }

  private func warnOfRestoredPermissions(in client: ConfigClient, source: String) async {
    // A failed read must not prevent the resumption.
    guard
      let status: SourceStatus = try? await client.records().status(of: source)?
        .afterRestore(in: client.origin(), now: ReconcilerClock.system.now()),
      (try? await SavedPermissions.areTheSnapshots(beside: [status], in: client)) == true
    else { return }
    PrivateData.warn(
      HealthProblem.restoredPermissions.message
        + ". Repeat any later lockout now, since the source catches up with its secrets")
  }
}

extension ConfigClient {
  /// Returns the source of a command that names none: the store's only source, else `default`.
  ///
  /// - Throws: `CommandFailure` if the store has neither.
  func defaultSource() async throws -> String {
    let known: [String] = try await records().sources()
    if known.count == 1 { return known[0] }
    // After a split, `default` is only one of the environments.
    if known.contains("default"),
      try await records().headRecord(of: "default")?.scope.only.isAll != false
    {
      return "default"
    }
    throw CommandFailure(
      .unknown,
      known.isEmpty
        ? "the store has no sources yet; use --new for a source that does not exist yet"
        : "the store has \(known.count) sources: select one with --source ("
          + printableLine(shortList(of: known)) + ")"
    )
  }

  /// Returns the only source that has a rollout, if it has a filter; otherwise nil.
  func filteredSourceWithRollout() async throws -> String? {
    let staged: [SourceStatus] = try await records().statuses().filter { $0.rollout != nil }
    return staged.count == 1 && !staged[0].scope.only.isAll ? staged[0].name : nil
  }

  /// Checks that the store knows a source.
  ///
  /// - Throws: `CommandFailure` with the most similar name.
  func checkSource(_ name: String, or way: String) async throws {
    let known = try await records().sources()
    guard !known.contains(name) else { return }
    let near: String =
      Spelling.nearest(to: name, among: known).map { " (did you mean '\($0)'?)" } ?? ""
    throw CommandFailure(.unknown, "the store has no source '\(name)'\(near): \(way)")
  }
}
