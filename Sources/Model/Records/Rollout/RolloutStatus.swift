package import RecordModel

/// A source's rollout as it is reported. Its JSON is an element of `rollouts` in `rollout status`.
package struct RolloutStatus: Hashable, Sendable, Encodable {
  package let source: String
  package let record: RolloutRecord
  /// The recorded phase, or `stalled` if no reconciler is left to advance the rollout.
  package private(set) var phase: RolloutRecord.Phase
  /// The cause of a stall or a failure. It may quote the source's keys.
  package private(set) var reason: String?
  private var isUnattended: Bool = false

  private enum CodingKeys: CodingKey {
    case source, phase, commits, queue, queueLength, step, steps, healthySeconds, bakeSeconds
    case stalledSeconds, reason, failure, prefixes, checks, startedAt, elapsedSeconds, untested
  }

  package init(source: String, record: RolloutRecord) {
    self.source = source
    self.record = record
    phase = record.phase
    reason = record.reason
  }

  package func encode(to encoder: any Encoder) throws {
    var fields: KeyedEncodingContainer<CodingKeys> = encoder.container(keyedBy: CodingKeys.self)
    try fields.encode(source, forKey: .source)
    try fields.encode(phase, forKey: .phase)
    try fields.encode(record.commits.map(\.commit), forKey: .commits)
    try fields.encode(record.queue.map(\.commit), forKey: .queue)
    try fields.encode(record.queueLength, forKey: .queueLength)
    try fields.encode(record.step, forKey: .step)
    try fields.encode(record.settings.steps.count, forKey: .steps)
    try fields.encode(record.healthySeconds, forKey: .healthySeconds)
    try fields.encodeIfPresent(record.elapsedSeconds, forKey: .elapsedSeconds)
    try fields.encode(record.bakeSeconds, forKey: .bakeSeconds)
    try fields.encode(record.stalledSeconds, forKey: .stalledSeconds)
    try fields.encode(reason, forKey: .reason)
    try fields.encode(record.failure, forKey: .failure)
    try fields.encode(record.prefixes, forKey: .prefixes)
    try fields.encode(record.checks, forKey: .checks)
    try fields.encode(record.startedAt, forKey: .startedAt)
    try fields.encode(UntestedParts(of: record).linesSoFar, forKey: .untested)
  }

  /// Marks the rollout as stalled because no reconciler monitors it. A failure stays a failure.
  package mutating func markUnattended() {
    guard phase != .failed else { return }
    phase = .stalled
    isUnattended = true
    reason = "no reconciler is monitoring the rollout"
  }

  /// True if the rollout is stalled or has failed. Baking and waiting for approval are normal.
  package var isUnhealthy: Bool { phase == .stalled || phase == .failed }

  /// The progress of the whole batch, such as "step 2 of 3: 1 of 40 instances".
  package var progress: String { progress(of: nil) }

  /// Returns the progress among the consumers whose keys a commit changes.
  ///
  /// - Parameter commit: nil for the whole batch.
  package func progress(of commit: CommitID?) -> String {
    let prefixes: [RolloutRecord.Prefix] = record.prefixes.filter {
      commit == nil || $0.commit == commit
    }
    let step: String = "step \(record.step) of \(record.settings.steps.count)"
    let total: Int = prefixes.reduce(0) { $0 + $1.instances }
    guard total > 0 else { return step }
    let selected: Int = prefixes.reduce(0) { $0 + $1.selected }
    return "\(step): \(selected) of \(total) \(total == 1 ? "instance" : "instances")"
  }

  /// Returns the state of a commit of the batch on one line, without the reason.
  ///
  /// - Parameter commit: nil for the whole batch.
  package func headline(of commit: CommitID? = nil) -> String {
    switch phase {
    case .baking: progress(of: commit)
    case .stalled: "stalled at \(progress(of: commit))"
    case .approval where !needsApproval(commit):
      "waiting for the approval of another commit at \(progress(of: commit))"
    case .approval: "awaiting approval at \(progress(of: commit))"
    case .passed: "passed, but not applied yet"
    case .failed: "rollout failed at step \(record.step) of \(record.settings.steps.count)"
    }
  }

  /// Returns the headline followed by the reason, if there is one.
  package func description(of commit: CommitID? = nil) -> String {
    // The reason of any other failure names its signal.
    let signal: String =
      record.failure.flatMap { $0.signal == .aborted ? " (\($0.label))" : nil } ?? ""
    let cause: String = reason.flatMap { isUnhealthy ? ": " + oneLine($0) : nil } ?? ""
    return headline(of: commit) + signal + cause
  }

  /// The commits of the batch that the current step still needs an approval for.
  package var unapproved: [RolloutRecord.Commit] {
    record.phase == .approval ? record.unapproved : []
  }

  /// Returns the problem that the rollout is for its source; nil unless it is stalled or has failed.
  package var problem: HealthProblem? {
    guard isUnhealthy else { return nil }
    let commit: String =
      (record.failure?.commit ?? record.commits.last?.commit)?.short ?? "a commit"
    let subject: String = "the rollout of \(commit) in source \(source)"
    guard phase == .failed else {
      return HealthProblem(
        cause: .rolloutStalled, source: source, message: "\(subject) is \(headline())",
        detail: reason.map { oneLine($0) },
        fix: isUnattended
          ? "start 'configsync run', or run 'configsync apply' again"
          : record.prefixes.contains { $0.faults?.pausedUntil != nil }
            ? "read the canaries' logs. The rollout starts again or fails automatically"
            : "see 'configsync rollout status --source \(source)', then restore the missing "
              + "signal, or run 'configsync rollout abort' or "
              + "'configsync rollout approve \(commit) --skip --reason TEXT'")
    }
    return HealthProblem(
      cause: .rolloutFailed, source: source,
      message: "\(subject) failed" + (record.failure.map { " (\($0.label))" } ?? ""),
      detail: reason.map { oneLine($0) },
      fix: "push a commit that reverts or fixes it; after a false alarm, run 'configsync "
        + "rollout retry --source \(source) --reason TEXT'. To apply it anyway, run 'configsync rollout approve \(commit) --skip --source \(source) --reason TEXT'"
    )
  }

  /// Returns the number of instances that have been selected for a commit, or with nil for the batch.
  package func canaries(of commit: CommitID?) -> Int {
    guard phase != .failed else { return 0 }
    return record.prefixes.filter { commit == nil || $0.commit == commit }.reduce(0) {
      $0 + $1.selected
    }
  }

  /// Returns false if the step waits only for the approval of other commits.
  package func needsApproval(_ commit: CommitID?) -> Bool {
    let waiting: [RolloutRecord.Commit] = unapproved
    return commit == nil || waiting.isEmpty || waiting.contains { $0.commit == commit }
  }
}

extension RolloutRecord.Failure {
  /// The signal for people.
  package var label: String {
    switch signal {
    case .rejected: "rejected by a canary"
    case .crashed: "canaries kept failing"
    case .check: "a check failed"
    case .inconclusive: "inconclusive"
    case .aborted:
      "aborted" + (by.map { " by \(oneLine($0, bytes: HealthLimits.nameBytes))" } ?? "")
    }
  }
}
