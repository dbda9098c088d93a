import ConfigModel
package import RecordModel

/// The health of members, sources and consumers. `status`, `check`, the console and the metrics only
/// present this value, so they agree.
package struct HealthReport: Sendable {
  /// The records that were read from the store.
  package enum Reading: Sendable {
    /// - Parameters:
    ///   - consumers: nil if the user may not read their records.
    ///   - strayProcesses: see `RecordReader.strayProcesses(among:)`.
    case read(
      sources: [SourceStatus], consumers: [ConsumerRecord]?, relays: [RelayRecord] = [],
      backup: BackupRecord? = nil, rosters: [Roster] = [], strayProcesses: [String] = [])
    case failed(reason: String)
    /// The caller asked only about the members.
    case skipped
  }

  package let cluster: ClusterHealth
  /// False if the records were not read, so that nothing is known about sources and consumers.
  package private(set) var hasRecords: Bool = false
  package private(set) var sources: [SourceStatus] = []
  package private(set) var consumers: [ConsumerRecord]?
  package private(set) var relays: [RelayRecord] = []
  package private(set) var backup: BackupRecord?
  /// The problems of the cluster, then of each source, then of consumers.
  package private(set) var problems: [HealthProblem]
  /// The faults that keep no commit from a service, and so don't make the report unhealthy.
  package private(set) var warnings: [HealthProblem] = []
  /// The parts about which this report says nothing, each with the reason.
  package var unchecked: [String] { uncheckedParts + notices.map { "\($0.message) (\($0.fix))" } }
  /// A line for each prefix that has visitors.
  package private(set) var visitorNotes: [String] = []
  private var uncheckedParts: [String] = []
  /// The missing relays without silent instances.
  private var notices: [HealthProblem] = []
  private var problemsBySource: [String?: [HealthProblem]] = [:]

  /// - Parameter now: seconds since 1970.
  package init(cluster: ClusterHealth, records: Reading, now: Int64) {
    self.cluster = cluster
    problems = cluster.problems + [cluster.toleranceProblem].compactMap(\.self)
    if cluster.members.contains(where: { $0.condition == .unchecked }) {
      uncheckedParts.append("members (this user may not read their status)")
    }
    uncheckedParts += cluster.uncheckedParts
    if cluster.mayNotCompareData {
      uncheckedParts.append(
        "data hashes (they need the role root; the members compare them hourly)")
    }
    switch records {
    case .skipped: uncheckedParts.append("sources and consumers")
    case .failed(let reason):
      problems.append(
        HealthProblem(
          cause: .recordsUnreadable, message: "the state of sources and consumers can't be read",
          detail: reason, fix: "resolve the problems of the cluster first"))
    case .read(let sources, let consumers, let relays, let backup, let rosters, let strayProcesses):
      self.backup = backup
      self.relays = relays
      hasRecords = true
      self.sources = sources
      self.consumers = consumers
      problems += [cluster.closedProblem].compactMap(\.self)
      problems += sources.flatMap { source in
        source.problems(now: now)
          + source.reconcilers.flatMap { $0.deliveryProblems(of: source.name) }
      }
      // A destination may serve several sources.
      var seen: Set<HealthProblem> = []
      warnings = sources.flatMap(\.reconcilers).flatMap(\.deliveryWarnings).filter {
        seen.insert($0).inserted
      }
      let counted: [ConsumerRecord] = consumers?.filter(\.counts) ?? []
      problems += HealthReport.problems(of: counted, now: now)
      problems += [HealthReport.strandedProblem(of: counted, beside: sources)].compactMap(\.self)
      uncheckedParts += strayProcesses
      visitorNotes = rosters.compactMap(\.visitorNote)
      for roster in rosters {
        let failures: [Roster.Failure] = roster.openFailures(now: now)
        problems +=
          failures.compactMap(\.problem) + [roster.silenceProblem].compactMap(\.self)
          + roster.namesakeProblems(among: consumers ?? [])
        uncheckedParts += failures.filter { $0.problem == nil }.map(\.text) + roster.caveats
        if roster.silenceProblem == nil, let silence: String = roster.silence {
          uncheckedParts.append(silence)
        }
      }
      problems += relays.filter { !$0.isVacated(by: rosters) }.compactMap { $0.problem(now: now) }
      notices = relays.filter { $0.isVacated(by: rosters) }.compactMap { $0.problem(now: now) }
      problems += [backup?.problem(now: now)].compactMap(\.self)
      if consumers == nil {
        uncheckedParts.append("consumers (this user may not read \(ReservedKeys.consumers()))")
      }
    }
    problemsBySource = Dictionary(grouping: problems, by: \.source)
  }

  package var isHealthy: Bool { problems.isEmpty }

  /// The verdict in a few words. A partial check never says "Healthy".
  package var headline: String {
    switch problems.count {
    case 0: unchecked.isEmpty ? "Healthy" : "Partly checked"
    case 1: "1 issue needs attention"
    default: "\(problems.count) issues need attention"
    }
  }

  package func problems(of source: SourceStatus) -> [HealthProblem] {
    problemsBySource[source.name] ?? []
  }

  /// Adds a problem that only the caller can see.
  package mutating func add(_ problem: HealthProblem) {
    problems.append(problem)
    problemsBySource[problem.source, default: []].append(problem)
  }

  /// Notes a part that the caller could not inspect.
  package mutating func noteUnchecked(_ part: String) { uncheckedParts.append(part) }

  /// Puts the command into each fix that ends with a deletion, if the user has the permission for it.
  package mutating func offerRemovals(where mayDelete: (_ key: String) async -> Bool) async {
    var all: [HealthProblem] = problems + notices
    for index in all.indices.filter({ all[$0].removableKey != nil }).prefix(HealthLimits.removals) {
      guard let key: String = all[index].removableKey, await mayDelete(key) else { continue }
      let command: String = all[index].removal ?? "del " + Quoting.shell(oneLine(key))
      all[index].fix.replace(HealthProblem.removalByOthers, with: "run: configsync " + command)
    }
    notices = all.suffix(notices.count)
    problems = all.dropLast(notices.count)
    problemsBySource = Dictionary(grouping: problems, by: \.source)
  }

  /// Lets the caller complete the commands that the problems suggest.
  package mutating func completeCommands(with complete: (String) -> String) {
    func completed(_ problem: HealthProblem) -> HealthProblem {
      var problem: HealthProblem = problem
      problem.fix = complete(problem.fix)
      problem.detail = problem.detail.map(complete)
      return problem
    }
    problems = problems.map(completed)
    notices = notices.map(completed)
    problemsBySource = Dictionary(grouping: problems, by: \.source)
  }

  /// Removes the details of the problems of sources whose keys the user may not read. An operator's
  /// reason for a suspension quotes no key, and stays.
  package mutating func removeDetails(unless isReadable: (_ source: String) -> Bool) {
    for (index, problem) in problems.enumerated() where problem.cause != .suspended {
      if let source = problem.source, !isReadable(source) { problems[index].detail = nil }
    }
    problemsBySource = Dictionary(grouping: problems, by: \.source)
  }

  // MARK: - Sources

  /// Returns the state of a source for people. It is `in sync` only if a new commit would be applied.
  package func summary(of source: SourceStatus) -> String {
    if !cluster.hasLeader { return "unknown" }
    if cluster.refusesWrites { return "blocked" }
    switch blocker(of: source) {
    case .reconcilerLost: return "no reconciler"
    case .reconcilerStalled: return "stalled"
    case .reconcilerFailing: return "failing"
    case .commitRefused:
      return
        "refused \((source.breakingRefusal ?? source.openRefusals[0]).record.facts.commit.short)"
    case .restored: return "catching up"
    case .rolloutStalled: return "rollout stalled"
    case .rolloutFailed: return "rollout failed"
    case .some: return (source.state?.kind ?? .stale).rawValue
    case nil where source.state?.isIdle == true: return "frozen"
    case nil where source.head == nil: return "no commit"
    case nil where source.rollout?.phase == .approval: return "awaiting approval"
    case nil where source.rollout != nil: return "rolling out"
    case nil where source.reconciler == nil: return "applied manually"
    case nil:
      let count = source.waitingCommits.count { !$0.isUnrelated }
      let isCut = source.progress.waiting.count >= SourceProgress.commitLimit
      return count == 0 ? "in sync" : "\(count)\(isCut ? "+" : "") waiting"
    }
  }

  /// Returns the text for a `summary`. Two of its JSON values are words that have another meaning in messages.
  package static func stateText(for summary: String) -> String {
    ["stalled": "hung", "blocked": "read-only"][summary] ?? summary
  }

  /// Returns the state of a source for scripts, which includes what a reconciler was unable to record.
  /// A refused commit does not change it.
  package func state(of source: SourceStatus) -> StateRecord.Kind {
    if let state = source.state { return state.kind }
    if cluster.refusesWrites { return .stopped }
    let isFailing: Bool = source.reconcilers.contains { $0.isActive && $0.failure != nil }
    return isFailing || source.hasLostReconciler ? .stale : .running
  }

  /// Returns true if nothing keeps the source's commits from being applied.
  package func isWorking(_ source: SourceStatus) -> Bool {
    cluster.hasLeader && !cluster.refusesWrites && blocker(of: source) == nil
  }

  /// Returns the most serious cause that holds up commits. A failing standby or a certificate that is
  /// about to expire does not.
  private func blocker(of source: SourceStatus) -> HealthProblem.Cause? {
    let holdsUp: Bool =
      !source.openRefusals.isEmpty || source.state != nil || !source.rollouts.problems.isEmpty
      || source.restore != nil
    guard holdsUp || state(of: source) == .stale else { return nil }
    return problems(of: source).map(\.cause).first {
      ![.reconcilerCertificate, .statusesFailing, .ownerUnknown].contains($0)
    }
  }

  // MARK: - Consumers

  private static func problems(of consumers: [ConsumerRecord], now: Int64) -> [HealthProblem] {
    var problems: [HealthProblem] = []
    let rejecting: [ConsumerRecord] = consumers.filter { $0.rejected != nil }
    if !rejecting.isEmpty {
      problems.append(
        HealthProblem(
          cause: .consumerRejected, message: "\(label(of: rejecting)) rejected the latest keys",
          fix: ConsumerCommits.advice(for: rejecting), prefixes: rejecting.prefixes))
    }
    let behind: [ConsumerRecord] = consumers.filter { consumer in
      guard consumer.obstacle == nil, consumer.isInterrupted != true else { return false }
      let grace: Int64 =
        consumer.pending == nil ? HealthLimits.lagSeconds : HealthLimits.pendingSeconds
      return consumer.commits?.behindSince.flatMap(secondsSince1970(ofTimestamp:)).map {
        now - $0 > grace
      } ?? false
    }
    if let since: String = behind.compactMap(\.commits?.behindSince).min() {
      problems.append(
        HealthProblem(
          cause: .consumerBehind,
          message: "\(label(of: behind)) did not take a change from \(since)",
          fix: "check the instance's log, and its connection to the cluster or relay",
          prefixes: behind.prefixes))
    }
    let stuck: [ConsumerRecord] = consumers.filter { $0.obstacle != nil }
    if !stuck.isEmpty {
      problems.append(
        HealthProblem(
          cause: .consumerBehind,
          message: "\(label(of: stuck)) can't finish delivering the latest keys",
          fix:
            "resolve the cause that 'configsync status' shows below the consumers; delivery then continues",
          prefixes: stuck.prefixes
        ))
    }
    let expiring: [ConsumerRecord] = consumers.filter { consumer in
      consumer.certificateExpiry.map { CertificateExpiry.isNear($0, now: now) } ?? false
    }
    if let first = expiring.compactMap(\.certificateExpiry).min() {
      let subject: String = expiring.count == 1 ? "the certificate" : "the first certificate"
      problems.append(
        HealthProblem(
          cause: .consumerCertificate,
          message:
            "\(subject) of \(label(of: expiring)) \(CertificateExpiry.text(first, now: now))",
          fix: "replace the certificate files; consumers reload them without a restart",
          prefixes: expiring.prefixes))
    }
    return problems
  }

  /// Returns the problem of consumers that keep values from before a restore, although no source is left to catch up.
  private static func strandedProblem(
    of consumers: [ConsumerRecord], beside sources: [SourceStatus]
  ) -> HealthProblem? {
    let stranded: [ConsumerRecord] = consumers.filter {
      $0.accepted?.revision == 0 && $0.rejected == nil && $0.pending == nil
        && $0.isInterrupted != true
    }
    guard !stranded.isEmpty, sources.allSatisfy({ $0.restore == nil })
    else { return nil }
    return HealthProblem(
      cause: .consumerBehind,
      message: "\(label(of: stranded)) kept values that this store does not have",
      fix:
        "let the sources catch up with Git, and give the instances a minute to follow. Keep their caches until then: without them, they would go back to the store's older values",
      prefixes: stranded.prefixes)
  }

  static func label(of consumers: [ConsumerRecord]) -> String {
    var seen: Set<String> = []
    let consumers: [ConsumerRecord] = consumers.filter {
      $0.instances != nil || seen.insert($0.instance).inserted
    }
    let named: [ConsumerRecord] = consumers.filter { $0.instances == nil }
    let names: [String] = named.prefix(HealthLimits.namedConsumers).map { consumer in
      oneLine(consumer.instance, bytes: HealthLimits.nameBytes)
    }
    return (consumers.count == 1 ? "consumer " : "consumers ")
      + shortList(of: names, limit: names.count, total: consumers.reduce(0) { $0 + $1.weight })
  }
}

/// Limits of the messages of a health report.
enum HealthLimits {
  /// The time after which a consumer without a change is behind, and the same if it says that it is applying one.
  static let lagSeconds: Int64 = 60
  static let pendingSeconds: Int64 = 3_600
  /// The number of consumers that a problem names. Further ones are counted.
  static let namedConsumers: Int = 3
  /// The number of fixes that get a command for a deletion. Each costs a request.
  static let removals: Int = 20
  /// The size at which the name of a process or an author is cut.
  static let nameBytes: Int = 200
}

extension [ConsumerRecord] {
  fileprivate var prefixes: [String] { Set(map(\.prefix)).sorted() }
}
