package import RecordModel
import StoreModel
import Synchronization

extension SourceReconciler {
  /// Carries the rollouts that a single run has left to their end, and applies the commits that pass.
  ///
  /// While a daemon works for the source, it monitors the rollout and this function only waits: the daemon may
  /// define checks that this process lacks.
  ///
  /// - Parameters:
  ///   - first: the report of that run.
  ///   - progress: gets the source's name and its record about once a second.
  ///   - finished: gets each further commit and its result.
  /// - Returns: the report of all runs together.
  package func finishRollouts(
    after first: ReconcileReport, _ options: ReconcileOptions, on clock: some Clock<Duration>,
    progress: (String, RolloutRecord) -> Void,
    finished: @escaping (CommitFacts, CommitResult) -> Void
  ) async throws -> ReconcileReport {
    guard first.isRollingOut else { return first }
    var options: ReconcileOptions = options
    options.name = first.source
    options.looksForDrift = false
    let doorbell: Doorbell = Doorbell()
    let supervisor = RolloutSupervisor(reconciler: self, doorbell: doorbell)
    // The reads below report an outage, but not a store that refuses the monitor's writes.
    let refusal: Mutex<StoreFailure?> = Mutex(nil)
    async let _: Void = supervisor.run(on: clock) { error in
      // After an expired lease, the rollout starts again. No further poll overcomes other refusals.
      if let found = error as? StoreFailure, found.kind == .refused, found.cause != .leaseNotFound {
        refusal.withLock { $0 = found }
      }
    }
    var report: ReconcileReport = first
    var failures: Int = 0
    var lastRun: Duration = self.clock.uptime()
    var isRung: Bool = false
    while true {
      do {
        let lease: [UInt8] = Array(ReservedKeys.lease(of: first.source).utf8)
        let hasDaemon: Bool = try await target.item(lease) != nil
        supervisor.follow(source: hasDaemon ? nil : first.source)
        let stored: StoredRollout? = try await StoredRollout.read(of: first.source, from: target)
        if let stored { progress(first.source, stored.record) }
        if hasDaemon, let head: CommitID = try await head(including: report) {
          report.head = head
          report.rollout = nil
          return report
        }
        // Only a run notices that a freeze has begun.
        let isDue: Bool = isRung || self.clock.uptime() - lastRun >= MonitorLimits.pollInterval
        if stored == nil || stored?.record.phase == .failed || isDue && !hasDaemon {
          lastRun = self.clock.uptime()
          report.add(try await run(options, finished: finished))
          guard report.isRollingOut else { return report }
        }
        failures = 0
      } catch let error where SourceReconciler.isTransient(error) {
        failures += 1
        if failures == MonitorLimits.foregroundAttempts { throw error }
      }
      isRung = await !doorbell.wait(atMost: MonitorLimits.retryPause, on: clock).isEmpty
      try Task.checkCancellation()
      if let found: StoreFailure = refusal.withLock({ $0 }) { throw ReconcileError.target(found) }
    }
  }

  /// Returns the live commit if the report's tip has been applied; otherwise nil.
  private func head(including report: ReconcileReport) async throws -> CommitID? {
    func revision(of commit: CommitID?) async throws -> Int64 {
      let key: String = ReservedKeys.commits(of: report.source) + (commit?.text ?? "")
      return try await target.item(key)?.modRevision ?? 0
    }
    // A commit that was live before a rewrite has a record, too, but an older one.
    guard try await revision(of: report.tip) > revision(of: report.head) else { return nil }
    return try await StateReader(target: target, source: report.source).head()?.commit
  }

  private static func isTransient(_ error: any Error) -> Bool {
    switch error as? ReconcileError {
    case .fenced: true
    case .target(let failure): failure.kind != .refused
    default: (error as? StoreFailure).map { $0.kind != .refused } ?? false
    }
  }
}

extension ReconcileReport {
  fileprivate var isRollingOut: Bool {
    suspension == nil && rollout != nil && rollout?.phase != .failed
  }

  /// Continues with the report of a later run, which has not looked for drift.
  fileprivate mutating func add(_ later: ReconcileReport) {
    var sum: ReconcileReport = later
    sum.applied += applied
    sum.revisions = revisions + later.revisions
    sum.refused = max(refused, later.refused)
    if !later.lookedForDrift { sum.drift = drift }
    sum.secretProblem = later.secretProblem ?? secretProblem
    self = sum
  }
}
