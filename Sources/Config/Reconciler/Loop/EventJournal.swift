public import RecordModel
package import Records
import Synchronization

/// A filter that turns the repeated outcomes of a loop into events, each reported once.
public final class EventJournal: Sendable {
  private struct State {
    var refused = ToldRefusals()
    /// The last reported state of the source; nil before the first.
    var last: (kind: SourceEvent.Kind, message: String, commit: CommitID?, keys: [ConfigPath])?
    /// The error of the last fetch; nil if it succeeded.
    var staleness: String?
    /// Keys that differed in the last comparison; nil if there were none.
    var drift: (message: String, keys: [ConfigPath])?
    /// Commits that were reported as waiting or as blocking the source, and have had no event
    /// since.
    var held: [CommitID] = []
    /// True while another reconciler is active, which reports the events.
    var isResting = false
    /// True once a run has shown that this reconciler is the active one.
    var isActive: Bool = false
    var rollouts: RolloutNews = RolloutNews()
    /// True if the last `running` event came during a rollout, so that none has said "in sync" yet.
    var owesSync: Bool = false
    /// The last state that was news for people, with the latest waiting commit that concerned the source.
    var announced: (kind: SourceEvent.Kind, message: String, concerning: CommitID?)?
    var isLastUnrelated: Bool = false
    var lastRollback: EmergencySummary?
  }

  /// Limit of `held`; beyond it, the oldest commits are dropped.
  private static let mostHeld = 1000

  private let state = Mutex(State())
  /// Held while the events of rollouts and commits are passed on, so that no result overtakes them.
  private let order: Mutex<Void> = Mutex(())
  private let tell: @Sendable (SourceEvent) -> Void

  /// - Parameter tell: gets each event, in order. It must not block.
  public init(_ tell: @escaping @Sendable (SourceEvent) -> Void) { self.tell = tell }

  /// Reports the result of a commit. Each run repeats the result of a refused commit, which is
  /// reported only if its reason is new.
  public func note(_ facts: CommitFacts, _ result: CommitResult) {
    var event: SourceEvent
    switch result {
    case .applied(let revision, let plan):
      let (puts, deletes) = (plan.puts.count, plan.deletes.count)
      event = SourceEvent(
        .applied, "applied as revision \(revision): \(puts) put, \(deletes) deleted")
      (event.revision, event.puts, event.deletes) = (revision, puts, deletes)
      event.isUnrelated = plan.isUnrelated
      event.warnings = plan.warnings
      event.keys = (plan.puts.map(\.path) + plan.deletes).sorted()
      // The refusals so far were relative to the previous head.
      state.withLock { $0.refused = ToldRefusals() }
    case .refused(let findings, let isUnrelated):
      let errors = findings.filter { $0.severity == .error }
      event = SourceEvent(.refused, errors.first.map(EventJournal.line) ?? "refused")
      event.message += countOfOthers(in: errors)
      event.findings = findings
      event.isUnrelated = isUnrelated
      let message = event.message
      guard state.withLock({ $0.refused.add(facts.commit, message) }) else { return }
    }
    (event.commit, event.facts) = (facts.commit, facts)
    order.withLock { _ in
      state.withLock { state in
        state.held.removeAll { $0 == facts.commit }
        state.rollouts.settle(facts.commit, isApplied: event.kind == .applied)
        if event.kind == .refused, state.rollouts.latest?.record.failure?.commit == facts.commit {
          event.failedRollout = state.rollouts.latest?.record
        }
        event.keepsStatus =
          event.findings.first?.code == .commitRejected
          && state.rollouts.hasReportedFailure(of: facts.commit)
      }
      tell(event)
      guard case .applied(let revision, let plan) = result else { return }
      for carried in plan.formerlyRefused {
        var update = SourceEvent(
          .applied, "applied with \(facts.commit.short) as revision \(revision)",
          commit: carried.commit)
        update.facts = carried
        update.revision = revision
        update.isStatusOnly = true
        tell(update)
      }
    }
  }

  /// Reports the changes in a new version of the source's rollout record.
  ///
  /// - Parameter rollout: nil if the source has no record.
  package func note(rollout: RolloutStatus?) {
    state.withLock { $0.rollouts.latest = rollout }
    reportRollout()
  }

  private func reportRollout() {
    order.withLock { _ in
      let events: [SourceEvent] = state.withLock { state in
        guard state.isActive else { return [] }
        let events: [SourceEvent] = state.rollouts.takeEvents()
        for event in events {
          guard let commit = event.commit else { continue }
          state.held.removeAll { $0 == commit }
          if event.kind != .aborted {
            state.held = state.held.suffix(EventJournal.mostHeld - 1) + [commit]
          }
        }
        return events
      }
      events.forEach(tell)
    }
  }

  /// Reports the outcome of a turn of the loop if it is news.
  public func note(_ outcome: ReconcileLoop.Outcome) {
    switch outcome {
    case .finished(let report): note(report)
    case .fetched: break
    case .alone: state.withLock { $0.isResting = false }
    case .resting(let holder):
      // The active reconciler reports the events. If there is none for a moment (nil), the last
      // report still holds.
      state.withLock { state in
        guard holder != nil else { return }
        (state.last, state.isResting) = (nil, true)
        state.isActive = false
        state.rollouts.startOver()
        // The active reconciler reports the results of the commits that this one has seen staged.
        state.held = state.held.filter { !state.rollouts.includes($0) }
      }
    case .stale(let error):
      // Stored only; the next run reports it.
      state.withLock { $0.staleness = "\(error)" }
    case .failed where isResting, .stalled where isResting: break
    case .failed(let error, _):
      let staleness: String? = state.withLock { $0.staleness }.flatMap {
        "\(error)".hasSuffix($0) ? nil : $0
      }
      note(.failing, staleness.map { "\(error); \($0)" } ?? "\(error)", commit: nil)
    case .stalled(let error, let tip): note(.stopped, "\(error)", commit: tip)
    }
  }

  private var isResting: Bool { state.withLock { $0.isResting } }

  private func note(_ report: ReconcileReport) {
    state.withLock { ($0.isResting, $0.isActive) = (false, true) }
    reportRollout()
    if let revision = report.drift.revisions.last {
      let keys = report.drift.corrected.map(\.path)
      let what = keys.count == 1 ? "a key" : "\(keys.count) keys"
      var event = SourceEvent(.corrected, "corrected drift in \(what)")
      event.restoredAccess = report.drift.restoredAccess
      (event.revision, event.keys) = (revision, keys)
      tell(event)
    }
    if let revision = report.drift.refreshes.last {
      let keys = report.drift.refreshed
      var event = SourceEvent(
        .refreshed, "refreshed the secrets of \(keys.count == 1 ? "a key" : "\(keys.count) keys")")
      (event.revision, event.keys) = (revision, keys)
      tell(event)
    }
    let now = report.state
    // A run that did not compare the keys can't tell that the drift is over.
    let drift = state.withLock { state in
      state.staleness = report.staleness
      if report.lookedForDrift {
        state.drift = report.drift.openMessage.map { message in
          (message, (report.drift.reported + report.drift.contested).map(\.path))
        }
      }
      return state.drift
    }
    let waiting: CommitID? = report.isTipLive ? nil : report.tip
    switch now.kind {
    // The source is not in sync, and its commits are not superseded.
    case .running where report.reviewWait != nil: break
    case .running, .drifted:
      if report.rollout == nil { releaseHeld(report.head) }
      if let drift { return note(.drifted, drift.message, commit: nil, keys: drift.keys) }
      // Each applied commit was reported already.
      let isTold = report.applied > 0 || report.head == nil
      let rollout: RolloutStatus? = report.rollout.map {
        RolloutStatus(source: report.source, record: $0)
      }
      let message: String = rollout == nil ? "in sync" : "a commit has not passed its rollout"
      note(
        .running, isTold ? message : "in the store", commit: isTold ? nil : report.head,
        rollout: rollout)
    case .suspended:
      // A second emergency rollback is news, even with the same reason.
      let new: EmergencySummary? = state.withLock { state in
        let rollback: EmergencySummary? = report.suspension?.rollback
        guard exchange(&state.lastRollback, with: rollback) != rollback else { return nil }
        state.last = nil
        state.announced = nil
        return rollback
      }
      note(.suspended, now.message, commit: waiting, rollback: new, after: report)
    case .frozen: note(.frozen, now.message, commit: waiting, after: report)
    case .stale: note(.stale, now.message, commit: waiting, after: report)
    case .stopped: note(.stopped, now.message, commit: waiting, after: report)
    }
  }

  /// Reports each waiting commit that the store has moved past.
  private func releaseHeld(_ head: CommitID?) {
    let held: [CommitID] = state.withLock { exchange(&$0.held, with: []) }
    for commit in held where commit != head {
      tell(
        SourceEvent(
          .superseded, "superseded: the live commit is \(head?.short ?? "none")", commit: commit))
    }
  }

  private func note(
    _ kind: SourceEvent.Kind, _ message: String, commit: CommitID?, keys: [ConfigPath] = [],
    rollout: RolloutStatus? = nil, rollback: EmergencySummary? = nil,
    after report: ReconcileReport? = nil
  ) {
    let news = state.withLock { state -> (isNews: Bool, commit: CommitID?) in
      // The reason for a refusal must stay visible: a later state of the source does not name that
      // commit.
      let commit = kind == .running ? commit : commit.flatMap { state.refused.has($0) ? nil : $0 }
      defer { state.last = (kind, message, commit, keys) }
      if let last = state.last, last.kind == kind {
        switch kind {
        // The wording of these messages changes from one attempt to the next.
        case .stale, .failing: return (false, nil)
        case .running: if !state.owesSync || rollout != nil { return (false, nil) }
        // The message also names revisions, which are no news.
        case .drifted: if last.keys == keys { return (false, nil) }
        default: if last.message == message, last.commit == commit { return (false, nil) }
        }
      }
      state.owesSync = rollout != nil
      if kind != .running, let commit, !state.held.contains(commit) {
        state.held = state.held.suffix(EventJournal.mostHeld - 1) + [commit]
      }
      return (true, commit)
    }
    guard news.isNews else { return }
    var event = SourceEvent(kind, oneLine(message), commit: news.commit)
    event.keys = keys
    event.rollout = rollout
    event.rollback = rollback
    event.isUnrelated = isUnrelated(event, after: report)
    tell(event)
  }

  /// Returns true if a state is only reported for a commit that doesn't concern the source, or ends such a state.
  private func isUnrelated(_ event: SourceEvent, after report: ReconcileReport?) -> Bool {
    state.withLock { state in
      let wasUnrelated: Bool = exchange(&state.isLastUnrelated, with: true)
      if let report, !report.isTipLive, report.latestConcerning != report.tip {
        let isKnown: Bool =
          state.announced.map { $0 == (event.kind, event.message, report.latestConcerning) }
          ?? false
        if isKnown || report.isFreezeIdle { return true }
      }
      if event.kind == .running, wasUnrelated, state.announced?.kind == .running {
        return true
      }
      state.announced = (event.kind, event.message, report?.latestConcerning)
      state.isLastUnrelated = false
      return false
    }
  }

  private static func line(_ finding: Diagnostic) -> String {
    let (file, start) = (finding.span.file, finding.span.start)
    return oneLine("\(file):\(start.line):\(start.column): \(finding.message)")
  }
}

/// The reported refusals with hashes of their reasons. The oldest are forgotten, and would be reported again.
private struct ToldRefusals {
  /// Commits in each of the two generations.
  private static let limit = 50_000

  private var young: [CommitID: Int] = [:]
  private var old: [CommitID: Int] = [:]

  func has(_ commit: CommitID) -> Bool { young[commit] != nil || old[commit] != nil }

  /// Adds a refusal.
  ///
  /// - Returns: true if the commit or its reason is new.
  mutating func add(_ commit: CommitID, _ reason: String) -> Bool {
    let known = young[commit] ?? old[commit]
    if young[commit] == nil, young.count >= ToldRefusals.limit { (old, young) = (young, [:]) }
    young[commit] = reason.hashValue
    return known != reason.hashValue
  }
}
