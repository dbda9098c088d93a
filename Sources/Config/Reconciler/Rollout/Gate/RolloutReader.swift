import Compiler
import RecordModel

/// Reads the facts about a source's rollout that `Backlog` decides on. It writes nothing.
struct RolloutReader {
  let inputs: RunInputs
  let store: SourceStore
  let reader: BacklogReader
  let records: GateRecords
  let candidates: CandidateWriter

  func situation(of backlog: Backlog) async throws -> RolloutSituation {
    var situation = RolloutSituation(
      record: records.rollout, failures: records.failures, decision: records.request)
    situation.rewrite = try await rewrite(in: backlog)
    guard let staging: Staging = backlog.staging else { return situation }
    let revisions: [PendingRevision] = backlog.revisions()
    situation.freshness = await freshness(of: backlog)
    if situation.freshness != .current { situation.staleTip = inputs.tip }
    if let rollout: RolloutRecord = records.rollout {
      situation.isIntact = try await candidates.isIntact(rollout)
      if situation.isIntact {
        situation.isIntact = try await !candidates.hasOutdatedSecrets(rollout, in: revisions)
      }
    }
    guard let request: RolloutDecision = records.request, request.action == .skip else {
      return situation
    }
    situation.laterRejections = Set(
      store.actual.rejectionRevisions.filter { $0.value > records.decision.modRevision }.keys)
    if let revision: PendingRevision = revisions.first(where: { $0.commit == request.commit }) {
      situation.carriesRefused = try await carriesRefused(
        request.commit, with: revision.state, staging: Array(revision.staged), after: revision.base)
    } else if let hold: HoldList.Hold = backlog.holds.all.first(where: {
      $0.commit == request.commit
    }) {
      let base: PublishedState = revisions.last?.state ?? backlog.live
      situation.carriesRefused = try await carriesRefused(
        request.commit, with: hold.state,
        staging: staging.staged(hold.state.changes(since: base), after: base).flatMap(\.value),
        after: revisions.last?.target.commit ?? store.actual.head)
    }
    return situation
  }

  /// Returns true if a commit has staged changes that a refused commit before it made.
  private func carriesRefused(
    _ commit: CommitID, with state: PublishedState, staging changes: [MarkSubject],
    after base: CommitID?
  ) async throws -> Bool {
    guard let parent: CommitID = try await inputs.source.facts(of: commit).parents.first,
      parent != base, !changes.isEmpty
    else { return false }
    guard let before: PublishedState = try await reader.state(of: LiveFiles(parent)) else {
      return true
    }
    return changes.contains { before.agrees(with: state, on: $0) }
  }

  /// Finds out whether commits that the records name, and the backlog lacks, are really gone from the branch.
  ///
  /// Only a fetch that begins after the records were read can show that, so a loop makes one in that case.
  private func freshness(of backlog: Backlog) async -> RolloutSituation.Freshness {
    guard inputs.options.staleness == nil else { return .outdated }
    guard inputs.options.isRepeated else {
      return inputs.options.acceptsRewrite ? .current : .unknown
    }
    var named: [CommitID] = records.rollout?.commits.map(\.commit) ?? []
    named += records.failures.compactMap { $0?.failure?.commit }
    if let request: RolloutDecision = records.request { named.append(request.commit) }
    guard backlog.isComplete, named.contains(where: { backlog.position(of: $0) == nil }) else {
      return .current
    }
    do {
      try await inputs.source.refresh()
      return try await inputs.source.tip() == inputs.tip ? .current : .outdated
    } catch {
      // The loop's next fetch reports the error.
      return .outdated
    }
  }

  private func rewrite(in backlog: Backlog) async throws
    -> (aborted: CommitID, heir: PendingRevision)?
  {
    guard backlog.commits.contains(where: { $0.revision != nil }) else { return nil }
    let failed: [CommitID] = records.failures.compactMap { $0?.failure?.commit }
    let recent: [CommitID: Int64] = store.actual.rejectionRevisions.filter {
      $0.value > store.actual.headRevision || failed.contains($0.key)
    }
    for (commit, _) in recent.sorted(by: { ($0.value, $0.key.text) > ($1.value, $1.key.text) })
      .prefix(BacklogLimits.batch)
    {
      guard backlog.position(of: commit) == nil,
        let rejection: RejectionRecord = store.actual.rejections[commit],
        rejection.isByOperator, rejection.retriedFrom == nil,
        let heir: PendingRevision = try await heir(of: commit, rejection, in: backlog)
      else { continue }
      return (commit, heir)
    }
    return nil
  }

  /// Returns the first revision that has a change which a commit outside the branch introduced.
  private func heir(of commit: CommitID, _ rejection: RejectionRecord, in backlog: Backlog)
    async throws -> PendingRevision?
  {
    guard try await inputs.source.hasFetched(commit),
      try await !inputs.source.isAncestor(commit, of: inputs.tip),
      let hold: HoldList.Hold = try await reader.ownChange(of: commit, rejection, live: backlog)
    else { return nil }
    // A rollout is known by its revision's last commit. Any other change is held from the commit that makes it.
    let staged: [PendingRevision] = backlog.revisions().filter { !$0.isWayBack }
    var heirs: [PendingRevision] =
      staged.filter { !$0.staged.isDisjoint(with: hold.remaining(in: $0.state)) }
      + backlog.commits.compactMap(\.revision).filter {
        !Set($0.changes).subtracting($0.staged).isDisjoint(with: hold.remaining(in: $0.state))
      }
    for revision in backlog.commits.compactMap(\.revision) where !hold.edits.isEmpty {
      let texts: HoldList.Texts = try await reader.texts(
        of: Set(hold.edits.keys), in: revision.commit)
      if !hold.remaining(in: texts).isEmpty { heirs.append(revision) }
    }
    for revision in heirs where try await !inputs.source.isAncestor(revision.commit, of: commit) {
      return revision
    }
    return nil
  }
}
