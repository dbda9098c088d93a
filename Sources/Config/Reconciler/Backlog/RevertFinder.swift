import Compiler
import RecordModel

/// Finds the waiting reverts that could go first. It writes nothing.
struct RevertFinder {
  struct Result {
    /// The valid rollbacks, by the commit that brings each to the branch.
    var valid: [CommitID: IsolatedRevert] = [:]
    /// The rollbacks that fail the check of signatures or owners.
    var unauthorized: [RolloutQueue.Refusal] = []
  }

  let host: any GateHost
  let memory: GateMemory

  /// Returns the claims of a waiting commit.
  func claims(in commit: CommitID, after head: CommitID) async throws -> [RevertClaim] {
    if let known: [RevertClaim] = memory.claims[commit] { return known }
    let found: [RevertClaim] = try await RevertClaim.all(
      in: host.source.facts(of: commit), after: head, of: host.source)
    if memory.claims.count >= QueueLimits.examinations { memory.claims = [:] }
    memory.claims[commit] = found
    return found
  }

  /// Returns the rollbacks that are not live yet.
  ///
  /// - Parameter settings: a rollback of staged keys must be within their `revertWindow`.
  func reverts(among commits: ArraySlice<CommitID>, under settings: RolloutSettings?) async throws
    -> Result
  {
    guard let files: LiveFiles = host.actual.liveFiles, host.directoryMismatch == nil else {
      return Result()
    }
    var found = Result()
    for commit in commits
    where host.actual.rejections[commit] == nil && memory.unconfirmed[commit] != files {
      var isConfirmed: Bool = false
      let claims: [RevertClaim] = try await claims(in: commit, after: files.commit)
      for claim in claims
      where found.valid[commit] == nil && !files.reverts.contains(claim.facts.commit)
        && host.actual.rejections[claim.facts.commit] == nil
      {
        let judge: CommitJudge = host.makeJudge()
        guard let revert: IsolatedRevert = try await judge.isolate(claim, on: files) else {
          continue
        }
        isConfirmed = true
        if claim.facts.commit == commit, claim.facts.parents.count == 1,
          revert.verdict.isUnauthorized
        {
          found.unauthorized.append(
            RolloutQueue.Refusal(
              facts: claim.facts, diagnostics: revert.verdict.compilation.diagnostics))
        }
        guard revert.keys != nil, isRecent(revert, under: settings),
          try await !revert.isTakenBack(
            in: judge.knownKeys(of: commits.last { host.actual.rejections[$0] == nil } ?? commit)
              ?? .empty)
        else { continue }
        found.valid[commit] = revert
      }
      if memory.unconfirmed.count >= QueueLimits.examinations { memory.unconfirmed = [:] }
      if !isConfirmed, !claims.isEmpty { memory.unconfirmed[commit] = files }
    }
    return found
  }

  /// Returns true if a commit merges a rejected one into a revert, as `git revert` and `git pull` do.
  func joinsRevertWithRejected(_ commit: CommitID) async throws -> Bool {
    guard !host.actual.rejections.isEmpty,
      case let parents = try await host.summary(of: commit, by: host.makeJudge()).facts.parents,
      parents.count == 2, try await host.source.facts(of: parents[0]).claimsRevert
    else { return false }
    return try await host.source.commits(reachableFrom: parents[1], butNotFrom: parents[0]).contains
    { host.actual.rejections[$0] != nil }
  }

  private func isRecent(_ revert: IsolatedRevert, under settings: RolloutSettings?) -> Bool {
    guard let settings, !revert.stagedFolders(under: settings).isEmpty else { return true }
    return revert.undoing.isWithinWindow(of: settings, now: host.clock.now())
  }
}

extension IsolatedRevert {
  func stagedFolders(under settings: RolloutSettings) -> [String] {
    Set(changes.compactMap { settings.stagedFolder(of: Array($0.key.text.utf8)) }).sorted()
  }
}
