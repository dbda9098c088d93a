import Checkout
import Compiler
import GitSource
import RecordModel
import Records

extension RollbackDelivery {
  private typealias Decision = RollbackPlanner.Decision

  /// Returns whether the rollback is live, after waiting for that if the user wants to.
  package func outcome(of decision: RollbackPlanner.Decision, after handover: Handover) async throws
    -> DeliveryOutcome
  {
    if handover.pullRequest != nil { decision.approval?.instructions.forEach(delivery.tell) }
    var commit: CommitID = decision.commit
    var outcome: DeliveryOutcome = try await outcomeInOwnSource(
      of: decision, as: &commit, after: handover)
    if delivery.waiting != .untilLive, outcome.failure == nil, handover.isPushed,
      handover.pullRequest == nil,
      let peer = heldUpPeer(of: decision)
    {
      let cause = peer.status.mode == .suspended ? "is suspended" : "has lost its reconciler"
      return DeliveryOutcome(
        "not live everywhere: source \(peer.label) \(cause), and keeps the undone values",
        failure: .refused)
    }
    guard outcome.isLive else { return outcome }
    if delivery.waiting == .untilLive {
      outcome = try await self.outcome(inOtherSourcesOf: decision, as: commit, given: outcome)
    }
    if outcome.isLive, source?.followsCheckout == true, repository.hasRemote {
      outcome.message += ", only in 'configsync dev'. Nothing was pushed"
    }
    return outcome
  }

  /// - Parameter commit: becomes the commit that has the rollback on the branch.
  private func outcomeInOwnSource(
    of decision: Decision, as commit: inout CommitID, after handover: Handover
  ) async throws -> DeliveryOutcome {
    if !decision.isNew, let source, decision.preview.changesNothing {
      return try await verified(decision, in: source, at: nil) {
        .unchanged(decision.preview, otherwise: $0.summary(appliedAt: nil))
      }
    }
    let location: DeliveryProgress.Location =
      handover.pullRequest.map { .pullRequest(url: $0) } ?? delivery.location(of: remote, at: site)
    var progress = DeliveryProgress(
      of: delivery.noun, decision.commit, at: location, source: source)
    progress.needsApproval = decision.approval != nil
    progress.isClusterSilent = site.isClusterSilent
    var (report, failure): (SourceReport?, OperationError.Kind?) = (nil, nil)
    if progress.canGoLive {
      (report, failure) = await follow(decision, as: &commit, after: handover)
    }
    if let source, let revision: Int64 = report?.outcome.liveRevision {
      return try await verified(decision, in: source, at: revision) {
        DeliveryOutcome(live: $0.summary(appliedAt: revision), revision: revision)
      }
    }
    // The values of an emergency rollback are live, whatever becomes of the commit.
    if let source, source.emergency != nil, decision.wasLive, decision.preview.changesNothing,
      handover.isPushed
    {
      return try await verified(decision, in: source, at: nil) { _ in
        DeliveryOutcome(live: Self.summary(ofRestoredValuesWith: report?.outcome), revision: nil)
      }
    }
    if let source, let report, report.hasSeenCommit, report.outcome.isPending,
      let files = unchangedFiles(by: decision), report.status.liveFiles == files
    {
      return try await verified(decision, in: source, at: nil) {
        DeliveryOutcome(live: $0.summary(appliedAt: nil), revision: nil)
      }
    }
    var fails = delivery.waiting == .untilLive || waits && !delivery.route.namesRemote
    if case .published = location, isHeldUp(decision) { (fails, failure) = (true, .refused) }
    return DeliveryOutcome(
      summary(of: decision, with: report, progress: progress),
      failure: !fails ? nil : source == nil ? .unknown : failure ?? .refused)
  }

  /// Returns true if services keep the undone values until an operator acts.
  private func isHeldUp(_ decision: Decision) -> Bool {
    guard let source else { return false }
    // The store has a backup's values then, which say nothing about those of services.
    if source.restore?.holdsConsumers == true, [.suspended, .stopped].contains(source.state?.kind) {
      return true
    }
    return !decision.preview.changesNothing
      && (source.mode == .suspended || source.hasLostReconciler)
  }

  /// Returns another source that has the undone values, and keeps them until an operator acts.
  private func heldUpPeer(of decision: Decision) -> ReachedSource? {
    coverage(of: decision).awaited.first { peer in
      guard peer.id != reach.chosen?.id,
        peer.status.mode == .suspended || peer.status.hasLostReconciler,
        let head = peer.status.head?.commit
      else { return false }
      return (try? repository.isAncestor(decision.commit, of: head)) != true
        && !lacksUndoneCommits(peer, of: decision)
    }
  }

  /// Returns true if Git shows that the commits which a rollback undoes have yet to reach the services of a source.
  private func lacksUndoneCommits(_ peer: ReachedSource, of decision: Decision) -> Bool {
    guard peer.status.restore == nil, peer.status.rollout == nil, let files = peer.status.liveFiles,
      !files.isAhead,
      let undone = try? repository.facts(of: decision.commit).claimedReverts, !undone.isEmpty
    else { return false }
    return undone.allSatisfy { (try? repository.isAncestor($0, of: files.commit)) == false }
  }

  /// Returns the live files if the rollback leaves them as they are, because it only undoes commits that are not live.
  private func unchangedFiles(by decision: Decision) -> LiveFiles? {
    decision.preview.changesNothing && decision.hasLiveCommit ? source?.liveFiles : nil
  }

  private var waits: Bool {
    delivery.waiting == .untilLive
      || delivery.waiting == .interactive && delivery.route.provider == nil
  }

  /// - Returns: the source's last answer, and the failure that it means; nil for each if there was no wait.
  private func follow(_ decision: Decision, as commit: inout CommitID, after handover: Handover)
    async -> (SourceReport?, OperationError.Kind?)
  {
    let isProposed: Bool = delivery.route.provider != nil
    // Only the reconciler can decide whether a rollback has to bake, so it is asked even without a wait.
    guard let own: ReachedSource = reach.chosen, decision.preview.waits.isEmpty,
      waits || decision.isStaged && !isProposed
    else { return (nil, nil) }
    let changesKeys: Bool = !decision.preview.changesNothing || !decision.sharedKeys.isEmpty
    let isPatient: Bool = delivery.waiting == .untilLive || waits && changesKeys
    let deadline: ContinuousClock.Instant = .now + (isPatient ? delivery.timeout : .zero)
    do {
      if let url: String = handover.pullRequest, let remote {
        delivery.tell("waiting for the merge of \(url)")
        let search = try MergeSearch(for: commit, in: repository, cache: CompileCache())
        guard let merge: CommitID = try await search.merge(into: remote, until: deadline) else {
          return (nil, .unknown)
        }
        commit = try DirectoryHistory(of: repository).nearest(to: merge)
      }
      var wait: CommitWait = delivery.wait(for: commit, in: [own], of: repository, until: deadline)
      wait.halts = [.stopped]
      if let files = unchangedFiles(by: decision) { wait.goal = .seen(on: files) }
      let result: WaitResult = try await wait.run()
      return (result.scope.covered.first, result.obstacle?.failure)
    } catch {
      if waits { delivery.tell("can't follow the rollback: \(error)") }
      return (nil, .unknown)
    }
  }

  /// Returns `outcome` if the store has the rollback's values, and otherwise a failure.
  private func verified(
    _ decision: Decision, in status: SourceStatus, at revision: Int64?,
    outcome: (LiveCheck.Result) -> DeliveryOutcome
  ) async throws -> DeliveryOutcome {
    let check: LiveCheck.Result = try await delivery.group.current.follow {
      try await $0.source(status).confirm(decision, appliedAt: revision)
    }
    guard let doubt: String = check.doubt else { return outcome(check) }
    let advice: String =
      decision.preview.manualStep.map { ". " + $0 } ?? "; see 'configsync status'"
    return DeliveryOutcome("not live: " + doubt + advice, failure: .refused)
  }

  /// Waits for the other sources whose keys change.
  private func outcome(
    inOtherSourcesOf decision: Decision, as commit: CommitID, given own: DeliveryOutcome
  ) async throws -> DeliveryOutcome {
    let coverage: ChangeCoverage = coverage(of: decision)
    // A freeze or a suspension has kept the undone values out of these sources, and holds the rollback with them.
    let spared = coverage.awaited.filter {
      $0.id != reach.chosen?.id && [.frozen, .suspended].contains($0.status.state?.kind)
        && lacksUndoneCommits($0, of: decision)
    }
    var confirming: [ReachedSource] = [reach.chosen].compactMap(\.self) + spared
    let peers = coverage.awaited.filter { peer in !confirming.contains { $0.id == peer.id } }
    // Waiting for a source without a reconciler is in vain, but it may have the commit already.
    for isManual in [true, false] {
      let sources: [ReachedSource] = peers.filter { ($0.status.reconciler == nil) == isManual }
      guard !sources.isEmpty else { continue }
      let result: WaitResult = try await delivery.wait(
        for: commit, in: sources, of: repository,
        until: .now + (isManual ? .zero : delivery.timeout)
      ).run()
      if let (report, failure) = result.obstacle {
        var outcome: DeliveryOutcome = own
        outcome.isLive = false
        outcome.failure = isManual ? .refused : failure
        outcome.message =
          "not live everywhere: " + (own.revision.map { "applied as revision \($0), but " } ?? "")
          + (report.map { summary(of: $0, lacking: commit) } ?? "\(sources.names) did not respond")
        return outcome
      }
      confirming += result.scope.covered.map(\.source)
    }
    var outcome: DeliveryOutcome = delivery.outcome(own, confirmedBy: confirming, in: coverage)
    outcome.revision = own.revision
    return outcome
  }

  private func summary(of report: SourceReport, lacking commit: CommitID) -> String {
    let source: ReachedSource = report.source
    let obstacle: String =
      source.status.reconciler == nil
      ? " has no reconciler, so run '\(source.status.scope.applyCommand(for: source.status.name))'"
      : ": " + report.summary(ofChange: commit, followedWith: source.waitCommand(for: commit))
    return "source " + source.label + source.addressing(obstacle)
  }

  /// Returns the last line for a rollback that is not live.
  private func summary(
    of decision: Decision, with report: SourceReport?, progress: DeliveryProgress
  )
    -> String
  {
    if source?.mode != .suspended, let reason: String = decision.preview.waits.first?.reason,
      progress.canGoLive, delivery.route.provider == nil
    {
      return "not live yet: " + reason
    }
    if let state: StateRecord = report?.state(among: [.stopped]) {
      return "not live: the source has stopped: \(state.message)"
    }
    let outcome: SourceOutcome = report?.outcome ?? .unseen
    if let report, outcome.appliedRevision != nil {
      return report.summary(ofChange: decision.commit, followedWith: "")
    }
    return decision.isStaged || ![.unseen, .waiting].contains(outcome)
      ? progress.summary(atGate: outcome) : progress.summary
  }

  private static func summary(ofRestoredValuesWith outcome: SourceOutcome?) -> String {
    "live: the emergency rollback has restored these values"
      + (outcome == .refused
        ? ", but the source stays suspended: 'configsync status' shows what is refused on its branch"
        : "; 'configsync status' shows whether the source has resumed")
  }
}
