import ConfigSyncClient
import Daemon
import Operations
import RecordModel
import Records

extension RollbackCommand {
  /// Ends the report with whether the rollback is live, after waiting for that if the user wants to.
  ///
  /// - Parameter peers: the other sources whose keys the rollback changes.
  /// - Throws: `CommandFailure` if the command has waited in vain.
  func follow(
    _ decision: RollbackPlanner.Decision, at location: DeliveryProgress.Location,
    of status: SourceStatus?, peers: [SourceStatus], in report: inout RollbackReport
  ) async throws {
    if !decision.isNew, let status, decision.preview.changesNothing {
      return try await confirm(decision, isLiveIn: status, and: peers, report: &report)
    }
    let (wait, pullRequest) = (flags.wait, flags.pullRequest)
    let waits: Bool = wait || isInteractive && pullRequest == nil
    let progress = DeliveryProgress(
      of: delivery.noun, decision.commit, at: location, source: status)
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
        .now + (waits && !decision.preview.changesNothing ? Delivery.waitTimeout : .zero)
      do {
        fate = try await delivery.fate(
          in: status, until: deadline, endingAt: pullRequest == nil ? [.stopped] : []
        ) {
          try await decision.fate(in: status, records: $0)
        }
        isOverdue = .now >= deadline
      } catch {
        isOverdue = true
        if waits { printError("configsync: can't follow the rollback: \(error)") }
      }
    }
    report.revision = fate.revision
    let isRestored: Bool =
      status?.emergency != nil && decision.wasLive && decision.preview.changesNothing
      && report.pushed
    let isLive: Bool = fate.revision != nil || isRestored
    var check: LiveCheck.Result = .unconfirmed
    if let status, isLive { check = try await verify(decision, in: status, report: &report) }
    if wait, isLive { try await follow(decision, in: peers, report: &report) }
    report.isLive = isLive
    if let revision: Int64 = fate.revision {
      return try report.finish(check.summary(appliedAt: revision))
    }
    if isRestored { return try report.finish(Self.summary(ofRestoredValuesWith: fate)) }
    try report.finish(summary(of: decision, with: fate, in: status, progress: progress))
    // A released script may run in a terminal, and keeps its exit code.
    guard waits, !report.isLive, wait || !namesDelivery else { return }
    throw CommandFailure(isOverdue || status == nil ? .unknown : .no, "")
  }

  /// Returns the last line for a rollback that is not live.
  private func summary(
    of decision: RollbackPlanner.Decision, with fate: CommitFate, in status: SourceStatus?,
    progress: DeliveryProgress
  ) -> String {
    if status?.mode != .suspended, let reason: String = decision.preview.waits.first?.reason,
      progress.canGoLive, flags.pullRequest == nil
    {
      return "not live yet: " + reason
    }
    return decision.isStaged || fate != .pending ? progress.summary(atGate: fate) : progress.summary
  }

  /// Ends the report of a rollback that has nothing left to change.
  private func confirm(
    _ decision: RollbackPlanner.Decision, isLiveIn status: SourceStatus, and peers: [SourceStatus],
    report: inout RollbackReport
  ) async throws {
    let check: LiveCheck.Result = try await verify(decision, in: status, report: &report)
    if flags.wait { try await follow(decision, in: peers, report: &report) }
    try report.finishUnchanged(check.summary(appliedAt: nil))
  }

  /// Ends the command unless a rollback that is live in its own source also goes live in others.
  private func follow(
    _ decision: RollbackPlanner.Decision, in all: [SourceStatus], report: inout RollbackReport
  ) async throws {
    let peers: [SourceStatus] = try await sources(among: all, thatNeed: decision)
    guard !peers.isEmpty else { return }
    var commit: CommitID = decision.commit
    if report.pullRequest != nil, let revision: Int64 = report.revision {
      // A squash or rebase gives the commit another ID.
      commit =
        try await cluster.withClient {
          try await $0.records().entries(at: [revision])[revision]?.applied?.facts.commit
        } ?? commit
    }
    // Waiting for a source without a reconciler is in vain, but it may have the commit already.
    let manual: [SourceStatus] = peers.filter { $0.reconciler == nil }
    let applied: String = report.revision.map { "applied as revision \($0), but " } ?? ""
    if let last = try await delivery.fate(of: commit, in: manual, until: .now),
      last.fate.revision == nil
    {
      try report.finish(
        "not live everywhere: \(applied)source \(last.source) has no reconciler, so run 'configsync apply --source \(last.source)' with its settings"
      )
      throw CommandFailure(.no, "")
    }
    let deadline: ContinuousClock.Instant = .now + Delivery.waitTimeout
    guard let last = try await delivery.fate(of: commit, in: peers, until: deadline),
      last.fate.revision == nil
    else { return }
    try report.finish(
      "not live everywhere: \(applied)source \(last.source): " + last.fate.summary(ofChange: commit)
    )
    throw CommandFailure(.now >= deadline ? .unknown : .no, "")
  }

  private func sources(among peers: [SourceStatus], thatNeed decision: RollbackPlanner.Decision)
    async throws -> [SourceStatus]
  {
    var needing: [SourceStatus] = []
    for peer in peers {
      let isSpared: Bool = try await cluster.withClient { client in
        try await StoredSource(
          status: peer, records: client.records(), store: EtcdConfigTarget(client)
        ).isSpared(by: decision)
      }
      if !isSpared { needing.append(peer) }
    }
    return needing
  }

  private static func summary(ofRestoredValuesWith fate: CommitFate) -> String {
    "live: the emergency rollback has restored these values"
      + (fate == .refused
        ? ", but the source stays suspended: 'configsync status' shows what is refused on its branch"
        : "; 'configsync status' shows whether the source has resumed")
  }

  /// Ends the command unless the store has the rollback's values.
  private func verify(
    _ decision: RollbackPlanner.Decision, in status: SourceStatus, report: inout RollbackReport
  ) async throws -> LiveCheck.Result {
    let applied: Int64? = report.revision
    let check: LiveCheck.Result = try await cluster.withClient { client in
      try await StoredSource(
        status: status, records: client.records(), store: EtcdConfigTarget(client)
      )
      .confirm(decision, appliedAt: applied)
    }
    guard let doubt: String = check.doubt else { return check }
    report.revision = nil
    try report.finish(
      "not live: \(decision.preview.manualStep.map { doubt + ". " + $0 } ?? doubt + "; see 'configsync status'")"
    )
    throw CommandFailure(.no, "")
  }
}
