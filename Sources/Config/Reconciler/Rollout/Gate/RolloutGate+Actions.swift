import Compiler
import RecordModel

extension RolloutGate {
  /// Carries out the queue's next action.
  ///
  /// - Returns: false if there is nothing more to do.
  func act(on queue: RolloutQueue, _ finished: Observer) async throws -> Bool {
    if try await transferRejection(in: queue) { return true }
    let freshness: RolloutQueue.Freshness = await freshness(of: queue)
    let staleTip: CommitID? = freshness == .current ? nil : host.tip
    try await records.forgetFailures { queue.hasReleased($0, staleTip: staleTip) }
    switch queue.action(in: try await situation(of: queue, freshness)) {
    case .applyFirst: release = unstagedRelease(of: queue)
    case .promote:
      release = Release(.passed(attempt: records.rollout?.attempt), count: .max, of: queue)
    case .supersede(let commits, let revert): try await records.supersede(commits, by: revert)
    case .withdraw: try await records.write(records.removal(of: records.current))
    case .start where host.options.plansAhead: await planRollout(of: queue)
    case .start:
      try await records.deleteRefusals(of: queue.entries)
      try await candidates.startRollout(of: queue)
    case .skip(let count): try await records.skip(Array(queue.entries.prefix(count)), of: queue)
    case .retry(let commits): try await records.liftHolds(of: commits, in: queue)
    case .refuseDecision(let reason):
      try await records.write(records.answering(.refused, because: reason))
    case .wait:
      try await records.deleteRefusals(of: queue.entries)
      try await reportRefusals(queue.refusals, finished)
      try await records.listWaitingCommits(of: queue)
      // A single run does not wait for a rollout of commits that it lacks.
      isRolloutForeign = !host.options.isRepeated && records.rollout != nil && queue.entries.isEmpty
      return false
    }
    return true
  }

  /// Finds out whether commits that the records name, and the queue lacks, are really gone from the branch.
  ///
  /// Only a fetch that begins after the records were read can show that, so a loop makes one in that case.
  private func freshness(of queue: RolloutQueue) async -> RolloutQueue.Freshness {
    guard host.options.staleness == nil else { return .outdated }
    guard host.options.isRepeated else { return host.options.acceptsRewrite ? .current : .unknown }
    var named: [CommitID] = records.rollout?.commits.map(\.commit) ?? []
    named += [records.current, records.failed].compactMap { $0.content?.failure?.commit }
    if let request = records.request { named.append(request.commit) }
    guard queue.isComplete, named.contains(where: { queue.positions[$0] == nil }) else {
      return .current
    }
    do {
      try await host.source.refresh()
      return try await host.source.tip() == host.tip ? .current : .outdated
    } catch {
      // The loop's next fetch reports the error.
      return .outdated
    }
  }

  private func situation(of queue: RolloutQueue, _ freshness: RolloutQueue.Freshness)
    async throws
    -> RolloutQueue.Situation
  {
    var situation = RolloutQueue.Situation(
      rollout: records.rollout, freshness: freshness, decision: records.request)
    if let rollout = records.rollout {
      situation.isIntact = try await candidates.isIntact(rollout)
      if situation.isIntact {
        situation.isIntact = try await !candidates.hasOutdatedSecrets(rollout, in: queue)
      }
    }
    guard let request = records.request, request.action == .skip else { return situation }
    situation.laterRejections = Set(
      host.actual.rejectionRevisions.filter { $0.value > records.decision.modRevision }.keys)
    if let entry = queue.entries.first(where: { $0.commit == request.commit }) {
      situation.carriesRefused = try await builder.carriesRefusedChanges(entry)
    } else if let hold = queue.holds.first(where: { $0.commit == request.commit }) {
      let proposal = RolloutQueue.Proposal(
        state: hold.state, keys: hold.state.keys, settings: Settings(),
        changes: hold.state.changes(since: queue.baseState))
      situation.carriesRefused = try await builder.carriesRefusedChanges(
        queue.entry(for: host.source.facts(of: hold.commit), proposal))
    }
    return situation
  }

  /// Notes the next rollout in a plan, and continues as if it had passed.
  private func planRollout(of queue: RolloutQueue) async {
    let batch: [RolloutRecord.Commit] = await candidates.batch(of: queue)
    plannedRollouts.append(
      PlannedRollout(
        commits: batch, settings: queue.settings.resolved(for: batch.flatMap(\.folders))))
    release = Release(.planned, count: batch.count, of: queue)
  }
}
