import ConfigSyncClient
import Operations
import RecordModel
import Records

extension RollbackCommand {
  private static let waitTimeout: Duration = .seconds(300)
  static let syncTimeout = TimeSpan(.seconds(20))
  private static let pollInterval: Duration = .milliseconds(250)

  /// Ends the report with whether the rollback is live, after waiting for that if the user wants to.
  ///
  /// - Throws: `CommandFailure` if the command has waited in vain.
  func follow(
    _ decision: RollbackPlanner.Decision, at location: RollbackProgress.Location,
    of status: SourceStatus?, in report: inout RollbackReport
  ) async throws {
    if !decision.isNew, status != nil, decision.preview.changesNothing {
      return try report.finishUnchanged("live: the store has these values already")
    }
    let waits: Bool = wait || isInteractive && pullRequest == nil
    let progress = RollbackProgress(of: decision.commit, at: location, source: status)
    var fate: CommitFate = .pending
    var isOverdue: Bool = false
    // Only the reconciler can decide whether a rollback has to bake.
    if let status, progress.canGoLive, decision.preview.waits.isEmpty,
      waits || decision.isStaged && pullRequest == nil
    {
      if let url: String = report.pullRequest {
        printError("configsync: waiting for the merge of \(url)")
      }
      // The values of an emergency rollback are live, whatever becomes of the commit.
      let deadline: ContinuousClock.Instant =
        .now + (waits && !decision.preview.changesNothing ? Self.waitTimeout : .zero)
      do {
        fate = try await cluster.withClient {
          try await self.fate(of: decision, in: status, until: deadline, asking: $0)
        }
        isOverdue = .now >= deadline
      } catch {
        isOverdue = true
        if waits { printError("configsync: can't follow the rollback: \(error)") }
      }
    }
    report.revision = fate.revision
    report.isLive = fate.revision != nil
    if !report.isLive, status?.emergency != nil, decision.preview.changesNothing, report.pushed {
      report.isLive = true
      return try report.finish(
        "live: the emergency rollback has restored these values"
          + (fate == .refused
            ? ", but the source stays suspended: 'configsync status' shows what is refused on its branch"
            : "; 'configsync status' shows whether the source has resumed")
      )
    }
    if status?.mode != .suspended,
      let reason: String = decision.preview.waits.first?.reason,
      progress.canGoLive, pullRequest == nil
    {
      try report.finish("not live yet: " + reason)
    } else {
      try report.finish(
        decision.isStaged || fate != .pending ? progress.summary(atGate: fate) : progress.summary)
    }
    // A released script may run in a terminal, and keeps its exit code.
    guard waits, !report.isLive, wait || !namesDelivery else { return }
    throw CommandFailure(isOverdue || status == nil ? .unknown : .no, "")
  }

  /// Triggers a sync, and returns the commit's fate once it is decided or the time is up.
  private func fate(
    of decision: RollbackPlanner.Decision, in status: SourceStatus,
    until deadline: ContinuousClock.Instant, asking client: ConfigClient
  ) async throws -> CommitFate {
    // A user who may not ask for a sync waits for the next poll.
    let hasSynced: Bool =
      (try? await client.sync(status.name, by: cluster.operatorName, timeout: Self.syncTimeout))
      != nil
    while true {
      let fate: CommitFate = try await decision.fate(in: status, records: client.records())
      if fate == .pending, hasSynced, pullRequest == nil,
        let state: StateRecord = try await client.records().status(of: status.name)?.state,
        state.kind == .stopped
      {
        return .stopped(reason: state.message)
      }
      // The person at a terminal must learn of a bake at once.
      let isBaking: Bool = if case .staged = fate { true } else { fate == .queued }
      guard fate == .pending || isBaking && wait, .now < deadline else { return fate }
      try await Task.sleep(for: Self.pollInterval)
    }
  }
}
