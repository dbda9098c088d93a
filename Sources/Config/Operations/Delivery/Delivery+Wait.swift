import Checkout
import GitSource
import RecordModel
import Records

extension Delivery {
  /// True if the user has named a cluster or a source, so that a wait need not confirm the keys of others.
  private var isNarrowed: Bool { group.isNarrowed || selection.source != nil }

  /// Returns the wait for a commit that this command has written. A suspension, a freeze or a stop ends it.
  func wait(
    for commit: CommitID, in sources: [ReachedSource], of repository: GitRepository,
    until deadline: ContinuousClock.Instant
  ) -> CommitWait {
    var wait = CommitWait(
      for: commit.text, in: group, clone: repository, until: deadline,
      progress: WaitProgress(tell: tell))
    wait.awaited = sources
    wait.halts = [.stopped, .suspended, .frozen]
    wait.goal = waiting == .untilLive ? .live : .staged
    return wait
  }

  /// Returns the outcome of a commit that is live in some sources. It fails if they leave a changed key unconfirmed.
  ///
  /// - Parameter live: the outcome without the names of the sources.
  func outcome(
    _ live: DeliveryOutcome, confirmedBy sources: [ReachedSource], in coverage: ChangeCoverage
  ) -> DeliveryOutcome {
    let remark: String = coverage.remark(naming: sources)
    let unknown: [ConfigPath] = coverage.keys(unconfirmedBy: sources)
    let keys: String = shortList(of: unknown.map(\.text))
    guard unknown.isEmpty || isNarrowed && !sources.isEmpty else {
      return DeliveryOutcome(
        "not confirmed: no reachable source publishes " + keys
          + (sources.isEmpty ? "" : ". The other keys are live" + remark), failure: .unknown)
    }
    var outcome: DeliveryOutcome = live
    outcome.message += remark + (unknown.isEmpty ? "" : "; not confirmed: " + keys)
    return outcome
  }
}

extension WaitResult {
  /// The source that lacks the commit, and the failure that this means; nil if the commit is live.
  var obstacle: (report: SourceReport?, failure: OperationError.Kind)? {
    switch ending {
    case .live: nil
    case .blocked(let report): (report, report.failure)
    case .pending(let report): (report, .unknown)
    case .unconfirmed: (nil, .unknown)
    }
  }
}

extension SourceReport {
  /// Returns the last line for a change that is not live. Unlike that of a rollback, it offers no way around a rollout.
  ///
  /// - Parameter wait: the command that continues to wait.
  func summary(ofChange commit: CommitID, followedWith wait: String) -> String {
    let advice: String = "follow it with '\(wait)'"
    if let state: StateRecord = state(among: [.stopped, .suspended, .frozen]) {
      let reason: String =
        state.kind == .stopped
        ? state.message : "the source is \(state.kind.rawValue) (\(state.message))"
      return "not live yet: \(reason). See 'configsync status'"
    }
    return switch outcome {
    case .live(let revision): "applied as revision \(revision)"
    case .staged: "not live yet: the change is being rolled out to canaries; " + advice
    case .queued: "not live yet: the change waits behind another commit's rollout; " + advice
    case .unseen, .waiting: "not live yet: " + advice
    case .refused, .rolloutFailed: "not live: 'configsync show \(commit.short)' says why"
    case .skipped, .rolledBack, .removed, .stopped: "not live: " + explanation(for: commit.text)
    case .unknown: explanation(for: commit.text)
    }
  }
}
