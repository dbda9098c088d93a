import Compiler
import RecordModel

extension BacklogReader {
  /// Lists the waiting commits, with the rollbacks among them that could go first.
  func findRollbacks(
    among waiting: ArraySlice<CommitID>, on files: LiveFiles, _ baseline: Baseline,
    _ history: LiveHistory
  ) async throws -> [WaitingCommit] {
    var judge = CommitJudge(inputs: inputs, live: history)
    let latest: CommitID? = waiting.last { baseline.rejections[$0] == nil }
    var commits: [WaitingCommit] = []
    for (index, id) in zip(waiting.indices, waiting) {
      let (facts, claim) = try await claim(of: id, after: files.commit)
      var commit = WaitingCommit(facts: facts)
      commit.claimedReverts = claim?.named ?? []
      judge.excuse = baseline.excuse(ofCommitAt: commits.count)
      if let claim, !files.reverts.contains(id), baseline.rejections[id] == nil,
        validator?.store.directoryMismatch == nil,
        let revert: IsolatedRevert = try await isolate(claim, on: files, by: judge)
      {
        if facts.parents.count == 1, revert.verdict.isUnauthorized {
          commit.denial = revert.verdict.compilation.diagnostics
        }
        commit.doubt = revert.verdict.doubt
        if let doubt: ReviewDoubt = commit.doubt,
          refuses(doubt, at: commits.count, after: baseline),
          try await judge.pullRequest(of: id, within: inputs.tip) == nil
        {
          commit.denial = doubt.errors
        }
        if revert.keys != nil, isRecent(revert, under: baseline.staging, in: history),
          try await !revert.isTakenBack(in: judge.knownKeys(of: latest ?? id) ?? .empty),
          try await !isOverwritten(revert, by: waiting[(index + 1)...], on: files, under: baseline)
        {
          commit.rollback = revert
        }
      }
      commit.isRollback = commit.rollback != nil || files.isAhead && claim != nil
      commits.append(commit)
    }
    return commits
  }

  /// Notes that a rollback can't go first, as long as some premises hold.
  func discard(_ revert: IsolatedRevert, given premises: [Premise]) {
    cache.rollbacks[revert.claim.facts.commit] = (nil, premises + revert.verdict.premises)
  }

  func claim(of commit: CommitID, after head: CommitID) async throws -> (
    facts: CommitFacts, claim: RevertClaim?
  ) {
    if let known = cache.claims[commit] { return known }
    let facts: CommitFacts = try await inputs.source.facts(of: commit)
    let found = (facts, try await RevertClaim(facts, after: head, of: inputs.source))
    if cache.claims.count < BacklogLimits.examinations { cache.claims[commit] = found }
    return found
  }

  private func isolate(_ claim: RevertClaim, on files: LiveFiles, by judge: CommitJudge)
    async throws -> IsolatedRevert?
  {
    if let known = cache.rollbacks[claim.facts.commit] { return known.revert }
    let revert: IsolatedRevert? = try await judge.isolate(claim, on: files)
    if cache.rollbacks.count < BacklogLimits.examinations {
      cache.rollbacks[claim.facts.commit] = (revert, revert?.verdict.premises ?? [])
    }
    return revert
  }

  /// Returns true if a later commit changes the same part of a value, and has gone first or will replace the revert.
  private func isOverwritten(
    _ revert: IsolatedRevert, by later: ArraySlice<CommitID>, on files: LiveFiles,
    under baseline: Baseline
  ) async throws -> Bool {
    if files.reverts.contains(where: later.contains),
      let live: PublishedState = try await state(of: files)
    {
      for first in try await liveRollbacks(of: files, giving: live)
      where first.rollback.commit.map(later.contains) == true {
        if revert.overlaps(first.changes ?? []) { return true }
      }
    }
    guard baseline.skipsOverwritten, !later.isEmpty,
      var previous: KeySpace = try await keys(of: revert.claim.facts.commit) ?? revert.keys
    else { return false }
    for commit in later {
      guard let current: KeySpace = try await keys(of: commit) else { continue }
      if baseline.rejections[commit] == nil,
        revert.overlaps(KeySpaceDiff(from: previous, to: current).changes)
      {
        return true
      }
      previous = current
    }
    return false
  }

  /// Returns nil if a commit does not compile or can't be read. Neither may hold up a rollback.
  private func keys(of commit: CommitID) async throws -> KeySpace? {
    let state: PublishedState? = try? await state(of: LiveFiles(commit))
    try Task.checkCancellation()
    return state?.keys
  }

  /// A rollback of staged keys must be within their `revertWindow`, as far as the records tell.
  private func isRecent(
    _ revert: IsolatedRevert, under settings: RolloutSettings?, in history: LiveHistory
  ) -> Bool {
    guard let settings, history.timeline != nil, !revert.stagedFolders(under: settings).isEmpty
    else { return true }
    return revert.undoing.isWithinWindow(of: settings, now: inputs.clock.now())
  }
}

extension IsolatedRevert {
  func stagedFolders(under settings: RolloutSettings) -> [String] {
    Set(changes.compactMap { settings.stagedFolder(of: Array($0.key.text.utf8)) }).sorted()
  }
}
