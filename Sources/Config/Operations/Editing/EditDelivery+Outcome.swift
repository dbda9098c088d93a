import Checkout
import Compiler
import GitSource
import Reconciler
import RecordModel
import Records

extension EditDelivery {
  /// A source, and its revision with the change; nil for the latest.
  private typealias Applied = (source: ReachedSource, revision: Int64?)

  /// Returns whether the change is live, after waiting for that if the user wants to.
  package func outcome(of plan: Plan, after handover: Handover) async throws -> DeliveryOutcome {
    guard plan.newCommit != nil || delivery.waiting == .untilLive else {
      return unchanged
    }
    if handover.pullRequest != nil { plan.approval?.instructions.forEach(delivery.tell) }
    var outcome: DeliveryOutcome = try await follow(plan, after: handover)
    if delivery.waiting != .untilLive { outcome.failure = nil }
    return outcome
  }

  /// The outcome of an edit whose values the branch has already.
  package var unchanged: DeliveryOutcome {
    DeliveryOutcome("nothing to change: '\(remote.name)' has these values")
  }

  private func follow(_ plan: Plan, after handover: Handover) async throws -> DeliveryOutcome {
    let commit: CommitID = plan.newCommit ?? plan.parent
    let sources: [ReachedSource] = plan.coverage.awaited
    let location: DeliveryProgress.Location =
      handover.pullRequest.map { .pullRequest(url: $0) } ?? delivery.location(of: remote, at: site)
    guard site.status == nil || !sources.isEmpty else {
      let isLocal: Bool = reach.group.others.isEmpty || reach.group.isNarrowed
      let owners: [ReachedSource] = plan.coverage.changed
      return DeliveryOutcome(
        "not confirmed: no source \(isLocal ? "in this cluster" : "that can be reached") is known to publish these keys"
          + (owners.isEmpty ? "" : "; they belong to " + owners.names)
          + (handover.pullRequest.map { ". To publish them, merge " + $0 } ?? ""),
        failure: .unknown)
    }
    // The branch's latest commit may be held up for reasons that don't concern these keys.
    if plan.newCommit == nil, !sources.isEmpty, case .published = location {
      // If a cluster fails to respond, the wait reports that.
      if (try? await readKeys(of: plan, in: sources.map { ($0, nil) })) == .live {
        return outcome(
          of: plan, given: .live, in: sources.map { ($0, $0.status.head?.revision) })
      }
    }
    let slowest: ReachedSource? =
      sources.first { $0.status.reconciler == nil } ?? sources.first(where: \.status.isHeld)
      ?? sources.first
    var progress = DeliveryProgress(
      of: delivery.noun, commit, at: location, source: slowest?.status)
    progress.needsApproval = plan.approval != nil
    progress.freeze = plan.change.freeze
    progress.isClusterSilent = site.isClusterSilent
    let summary: String = slowest?.addressing(progress.summary) ?? progress.summary
    guard progress.canGoLive else {
      return DeliveryOutcome(summary, failure: slowest == nil ? .unknown : .refused)
    }
    guard delivery.waiting == .untilLive || delivery.waiting == .interactive && handover.isPushed
    else {
      return DeliveryOutcome(
        handover.isPushed && slowest?.status.isHeld == false && plan.change.freeze == nil
          ? "not live yet: follow it with '\(plan.coverage.waitCommand(for: commit))'" : summary)
    }
    let deadline: ContinuousClock.Instant = .now + delivery.timeout
    guard let url: String = handover.pullRequest else {
      return try await follow(commit, of: plan, until: deadline)
    }
    delivery.tell("waiting for the merge of \(url)")
    let search = try MergeSearch(for: commit, in: repository, cache: cache)
    guard let merge: CommitID = try await search.merge(into: remote, until: deadline) else {
      return DeliveryOutcome(summary, failure: .unknown)
    }
    return try await follow(merge, of: plan, until: deadline)
  }

  private func follow(_ carrier: CommitID, of plan: Plan, until deadline: ContinuousClock.Instant)
    async throws -> DeliveryOutcome
  {
    let commit: CommitID = try DirectoryHistory(of: repository).nearest(to: carrier)
    let command: String = plan.coverage.waitCommand(for: commit)
    let open = DeliveryOutcome("not live yet: follow it with '\(command)'", failure: .unknown)
    do {
      let result: WaitResult = try await delivery.wait(
        for: commit, in: plan.coverage.awaited, of: repository, until: deadline
      ).run()
      if let (report, failure) = result.obstacle {
        guard let report else { return open }
        return DeliveryOutcome(
          report.source.addressing(report.summary(ofChange: commit, followedWith: command))
            + plan.coverage.remark(naming: [report.source]), failure: failure)
      }
      let live: [Applied] = result.scope.covered.map { ($0.source, $0.outcome.liveRevision) }
      // A later commit may have replaced the values since, but they were live.
      let check: LiveCheck.Result = try await readKeys(
        of: plan, in: plan.newCommit == nil ? live.map { ($0.source, nil) } : live)
      return outcome(of: plan, given: check, in: live)
    } catch {
      delivery.tell("can't follow the change: \(error)")
      return open
    }
  }

  /// Returns the outcome of a commit that is live in every source that has responded.
  private func outcome(of plan: Plan, given check: LiveCheck.Result, in live: [Applied])
    -> DeliveryOutcome
  {
    // A revision has a meaning only in its cluster.
    let named: [Applied] = live.filter {
      $0.source.cluster.context == live.first?.source.cluster.context
    }
    let revision: Int64? = named.compactMap(\.revision).max()
    let remark: String = plan.coverage.remark(naming: live.map(\.source))
    let summary: String = check.summary(appliedAt: revision)
    guard check.doubt == nil else {
      return DeliveryOutcome(
        summary + "; 'configsync history KEY' shows who changed them" + remark, failure: .refused)
    }
    let outcome: DeliveryOutcome = delivery.outcome(
      DeliveryOutcome(
        live: summary, revision: named.first?.source.isInCurrentCluster == true ? revision : nil),
      confirmedBy: live.map(\.source), in: plan.coverage)
    // The current cluster may publish the same keys.
    guard site.isClusterSilent, outcome.isLive else { return outcome }
    return DeliveryOutcome(
      "not confirmed: the current cluster doesn't respond. The change is live elsewhere" + remark,
      failure: .unknown)
  }

  /// Compares the named keys with the stores, and returns the worst result among the sources.
  private func readKeys(of plan: Plan, in sources: [Applied]) async throws -> LiveCheck.Result {
    var checks: [LiveCheck.Result] = []
    for (source, revision) in sources {
      let check = LiveCheck(of: plan.edit, for: source.status)
      checks.append(
        try await source.cluster.read { session in
          guard let items = session.items else { return .unconfirmed }
          return try await check.run(at: revision, reading: items)
        })
    }
    return checks.first { $0.doubt != nil } ?? checks.first { $0 != .live } ?? .live
  }
}

extension SourceStatus {
  fileprivate var isHeld: Bool { state != nil }
}
