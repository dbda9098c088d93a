import Administration
import ArgumentParser
import Checkout
import Compiler
import ConfigSyncClient
import Daemon
import GitSource
import Operations
import Reconciler
import RecordModel
import Records
import Sidecar
import StoreModel
import Synchronization

struct WaitCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "wait",
    abstract: "Wait for a revision or commit to reach the store and its consumers.",
    discussion: """
      The default is HEAD. Waits for the sources that the commit concerns, until all its values have gone live. \
      A staged commit counts only once it is promoted, so allow for its bake time in --timeout.

      Exits with 1 if the commit was refused, skipped or rolled back, if its rollout failed, \
      or if a consumer rejected or keeps failing on its keys. \
      Exits with 2 on timeout, if a credential expires, or if no reachable source confirms a changed key. \
      --source, --context and --consumers leave out the other keys.

      Example:
        configsync wait HEAD --consumers /production/ --at-least 3
      """)

  @OptionGroup var point: PointOptions

  @Option(help: "Only wait for this source. Default: every source that the commit concerns.")
  var source: String?

  @Option(
    help:
      "Also wait for all running consumers of this prefix and of prefixes under it, and only for the commit's keys under it."
  )
  var consumers: String?

  @Option(
    help:
      "The minimum number of running consumers. If you give it, silent instances beside running ones are only named. Default: 1."
  )
  var atLeast: Int?

  @Option(help: "The maximum time to wait.")
  var timeout = TimeSpan(Delivery.defaultTimeout)

  @OptionGroup var form: OutputOptions
  @OptionGroup(title: "Cluster") var cluster: ClusterOptions

  /// The state after the last look, which is shown when the time is over.
  final class Progress: Sendable {
    let rollout = Mutex<Adoption?>(nil)
    let messages = WaitProgress {
      printError("configsync: " + printableLine($0))
    }
    /// The commit of the revision, and the consumers that are not ready, with their commits.
    let names: Mutex<(commit: CommitID?, consumers: [ConsumerRecord]?)> = Mutex((nil, nil))
    /// See `WaitResult.otherSources`.
    let otherSources: Mutex<String?> = Mutex(nil)
    let notes = Mutex<Set<String>>([])
  }

  var revision: String { point.name ?? "HEAD" }
  var mayBeCommit: Bool { CommitWait.mayBeCommit(revision) }

  var isTime: Bool { if case .time = HistoryPoint(revision) { true } else { false } }

  mutating func validate() throws {
    if case .name = HistoryPoint(revision), let commit = HistoryPoint.commit(named: revision) {
      point.positional = commit.text
    }
    guard Int64(revision) ?? 0 > 0 || mayBeCommit || isTime else {
      throw ValidationError(
        "name what to wait for: a revision number, a time, a name in the current Git repository, or at "
          + "least 7 digits of a commit ID")
    }
    guard atLeast.map({ $0 >= 0 && consumers != nil }) ?? true else {
      throw ValidationError("--at-least must be a number of consumers, and needs --consumers")
    }
    guard source.map(SourceName.isValid) ?? true else {
      throw ValidationError("--source must be \(SourceName.rule)")
    }
  }

  func run() async throws {
    if !isTime { try HistoryPoint.confirmIfAmbiguous(revision) }
    let progress = Progress()
    let isDecided = try await cluster.withClient { [self] client in
      let isDecided: Bool = try await withThrowingTaskGroup(of: Bool.self) { group in
        group.addTask {
          do {
            return try await wait(client, progress)
          } catch let error as ClientError where error.cause == .permissionDenied {
            throw denial(error)
          } catch let error as ClientError where error.kind == .refused {
            // A denial, such as that of an expired token, says nothing about the commit.
            throw CommandFailure(.unknown, CommandFailure(error, user: nil).description)
          }
        }
        group.addTask {
          try await Task.sleep(for: timeout.duration)
          return false
        }
        defer { group.cancelAll() }
        return try await group.next() ?? false
      }
      if let rollout = progress.rollout.withLock({ $0 }), form.output == .text {
        // The outcome is known, even if the names can't be read.
        let entry: AuditEntry? = try? await client.records(.serializable).entries(at: [
          rollout.revision
        ])[rollout.revision]
        let others: [ConsumerRecord]? = try? await client.addingCommits(
          to: rollout.rejecting + rollout.behind, consistency: .serializable)
        progress.names.withLock { $0 = (entry?.applied?.facts.commit, others) }
      }
      return isDecided
    }
    let rollout = progress.rollout.withLock { $0 }
    if let rollout { try form.show(rollout) { show(rollout, progress) } }
    guard isDecided else {
      throw CommandFailure(
        .unknown, "timed out after \(timeout): \(printableLine(progress.messages.obstacle))")
    }
    if rollout?.rejecting.isEmpty == false { throw CommandFailure(.no, "") }
  }

  /// Waits for the store, and then for the consumers.
  ///
  /// - Returns: false if the time is up.
  private func wait(_ client: ConfigClient, _ progress: Progress) async throws -> Bool {
    let session: ClusterSession = cluster.session(of: client)
    var answered: CommitWait?
    if !isTime {
      var group: ClusterGroup = cluster.group(around: session)
      // A cluster that hangs must not use up the time of those that respond.
      group.patience = min(group.patience, timeout.duration / 2)
      var wait = CommitWait(
        for: revision, in: group, clone: try? GitRepository(environment("REPO", ".")),
        until: progress.messages.start + timeout.duration, progress: progress.messages)
      wait.source = source
      if consumers != nil {
        wait.prefix = { try await consumerPrefix(in: client).map(ConfigKeys.folder) }
      }
      let result: WaitResult = try await wait.run()
      guard let reached: Int64 = try result.confirmedRevision(of: revision) else { return false }
      for remark in result.remarks { progress.messages.note(.remark(remark)) }
      progress.otherSources.withLock { $0 = result.otherSources }
      progress.rollout.withLock { $0 = Adoption(of: reached) }
      if consumers != nil { answered = wait }
    }
    try await progress.messages.watching(session) {
      while true {
        let isOver: Bool = try await look(client, progress)
        // A consumer that has taken a rollback has a later revision too, so the commit must still be live afterward.
        if try await answered?.isStillLive() != false, isOver { return }
        try await Task.sleep(for: SidecarLimits.lookPause)
      }
    }
    return true
  }

  /// Returns the prefix that `--consumers` stands for; nil without the flag, or if a relative name matches no key.
  private func consumerPrefix(in client: ConfigClient) async throws -> String? {
    guard let consumers, !consumers.hasPrefix("/") else { return consumers }
    return try await KeyArgument(consumers).selection(in: client)?.prefix
  }

  private func denial(_ error: ClientError) -> CommandFailure {
    CommandFailure(
      .unknown,
      printableLine(error.detail.map { $0 + ": " } ?? "")
        + "this user must be able to read \(ReservedKeys.sources)"
        + (consumers.map { printableLine(", \(ReservedKeys.consumers(of: $0)) and \($0)") } ?? ""))
  }

  /// - Returns: true if the wait is over.
  private func look(_ client: ConfigClient, _ progress: Progress) async throws -> Bool {
    do {
      var rollout: Adoption =
        if let known: Adoption = progress.rollout.withLock({ $0 }) { known } else {
          Adoption(of: try await client.revision(named: revision, of: source, meaning: .change))
        }
      let consumers: String? = try await consumerPrefix(in: client) ?? consumers
      if let consumers { try await rollout.look(at: consumers, client) }
      progress.rollout.withLock { [rollout] in $0 = rollout }
      let wanted = consumers == nil ? 0 : atLeast ?? 1
      let obstacle =
        rollout.behind.isEmpty
        ? "expected \(counted(wanted, "consumer")) of \(consumers ?? ""), found \(rollout.readyInstances)"
          + (rollout.visitors.isEmpty
            ? "" : "; visitors don't count: " + shortList(of: rollout.visitors.map(\.instance)))
        : "still waiting for \(counted(ConsumerRecord.countInstances(of: rollout.behind), "consumer"))"
      guard rollout.isDecided(minimumInstances: wanted) else {
        progress.messages.note(.silence(obstacle))
        if let stuck: ConsumerRecord = rollout.behind.first(where: { $0.obstacle != nil }) {
          note("\(stuck.instance) is stuck: \(stuck.obstacle ?? "")", progress)
        } else if let consumers, rollout.behind.isEmpty, !progress.messages.isQuiet,
          try await isEveryoneCounted(under: consumers, client, progress)
        {
          note(obstacle, progress)
        }
        return false
      }
      guard rollout.rejecting.isEmpty, let consumers else { return true }
      if let key: String = try await rollout.overwrittenKey(in: client) {
        note("consumers use a manual write to \(key) instead of the commit's value", progress)
        return false
      }
      return try await isEveryoneCounted(under: consumers, client, progress)
    } catch let error as ClientError where error.kind != .refused {
      try Task.checkCancellation()
      progress.messages.note(.silence(error.description))
      return false
    }
  }

  /// Returns false if instances of a prefix are unaccounted for, or if a relay may hide some.
  private func isEveryoneCounted(under prefix: String, _ client: ConfigClient, _ progress: Progress)
    async throws -> Bool
  {
    let reports: ReadableReports = try await client.readableReports(
      user: cluster.operatorName, consistency: .linearizable)
    let folder: String = ConfigKeys.folder(prefix)
    let rosters: [Roster] = reports.rosters(in: try await client.origin()).filter {
      $0.prefix.hasPrefix(folder)
    }
    var obstacles: [HealthProblem] = []
    var notes: [String] = []
    for relay in reports.relays where relay.mayServe(folder) {
      guard let problem: HealthProblem = relay.problem(now: ReconcilerClock.system.now()) else {
        continue
      }
      if problem.cause == .relayCertificate || relay.isAccounted(forBy: rosters) {
        notes.append(problem.message)
      } else {
        obstacles.append(problem)
      }
    }
    if let obstacle: HealthProblem = obstacles.first {
      note(
        (notes + [obstacle.message + ". See 'configsync status'"]).joined(separator: "; "), progress
      )
      return false
    }
    let doubts = InstanceDoubts(
      in: try await client.addingCommits(to: rosters),
      awaiting: progress.rollout.withLock { $0?.revision ?? 0 }, now: ReconcilerClock.system.now())
    if let failure: String = doubts.failures.first {
      throw CommandFailure(.no, printableLine(failure))
    }
    if let obstacle: String = doubts.obstacles.first {
      note(obstacle, progress)
      return false
    }
    if let unknown: String = doubts.unknown.first, atLeast == nil {
      note(
        (notes + [
          unknown + ". To succeed without it, state the number of instances with --at-least"
        ]).joined(separator: "; "), progress)
      return false
    }
    notes +=
      doubts.unknown.map { "not counted toward --at-least: " + $0 }
      + doubts.notes.map { "not checked: " + $0 } + doubts.visitors.map { "not counted: " + $0 }
    if rosters.contains(where: \.isSampled), !reports.includesSharedRelays {
      notes.append(
        "shared relays were not checked, so consumers behind a failed one may not be counted. Let this user read \(ReservedKeys.relays(of: "/RELAY_PREFIX/")), as 'as: team' in access.yaml does"
      )
    }
    for text in notes where progress.notes.withLock({ $0.insert(text).inserted }) {
      printError("configsync: " + printableLine(text))
    }
    return true
  }

  private func note(_ obstacle: String, _ progress: Progress) {
    progress.messages.note(.obstacle(obstacle))
  }

  private func show(_ rollout: Adoption, _ progress: Progress) {
    let (commit, named) = progress.names.withLock { $0 }
    // The revision may be that of another commit, which carries this one or has its values already.
    let name: String? =
      mayBeCommit && Int64(revision) == nil ? String(revision.prefix(9)) : commit?.short
    let start: String = name.map { "commit \($0): " } ?? ""
    if let sources: String = progress.otherSources.withLock({ $0 }) {
      return print(printableLine("commit \(revision.prefix(9)) is live in \(sources)"))
    }
    guard consumers != nil else {
      return print("\(start)the store has revision \(rollout.revision)")
    }
    let others: [ConsumerRecord] = named ?? rollout.rejecting + rollout.behind
    let all = counted(rollout.progress.total, "consumer")
    print("\(start)revision \(rollout.revision) is in use by \(rollout.progress.done) of \(all)")
    printConsumers(others, .plain)
  }
}
