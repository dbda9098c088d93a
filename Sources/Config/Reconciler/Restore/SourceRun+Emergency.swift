import Compiler
import HostSystem
import RecordModel

/// After an emergency restore, the keys are older than the source's head. No withdrawn value may
/// return on the way to the commit that reverts it, so the source gets there in one revision.
extension SourceRun {
  /// Resumes the source if a commit can end its hold, and suspends it again if that commit is gone.
  ///
  /// - Returns: that commit; nil if there is none, or no hold.
  func reviewHold(at gate: RolloutGate) async throws -> CatchUp? {
    guard let hold: EmergencyHold = actual.hold, var record = actual.suspension else { return nil }
    // The restore changed keys without moving the head.
    actual.forgetItems()
    guard hold.release != .afterResume else { return nil }
    if record.isSuspended { try await gate.suspend() }
    let found: CatchUp? = try await commit(ending: hold, failed: failedRollout(in: gate.records))
    let mustWait: Bool = found == nil && hold.release == .onAgreement
    guard record.isSuspended != mustWait else { return found }
    record.isSuspended = mustWait
    record.by = "configsync"
    record.time = now
    record.reason = "the branch \(mustWait ? "no longer " : "")agrees with the emergency restore"
    actual.suspensionRevision = try await write(record)
    actual.suspension = record
    return found
  }

  /// Undoes an emergency restore that an operator has overridden, if the branch has no new valid commit.
  func reapplyHead(_ finished: Observer) async throws {
    guard let head = actual.head, let compilation = await compileHead() else { return }
    let facts: CommitFacts = try await source.facts(of: head)
    let result: CommitResult = try await settle(
      CommitTurn(
        facts: facts, verdict: CommitJudge.Verdict(compilation: compilation, signatures: [])),
      by: makeJudge())
    report.count(result, of: head)
    finished(facts, result)
  }

  /// Returns the first valid commit with the restored values or, for a forced hold, the last valid one.
  private func commit(ending hold: EmergencyHold, failed: CommitID?) async throws -> CatchUp? {
    // A commit whose rollout has failed since the resumption must still hold the later ones.
    let commits: [CommitID] = try await commits().filter {
      actual.rejections[$0] == nil || $0 == failed
    }
    let wanted: [CommitID] =
      hold.release == .forced ? commits : try await agreeing(commits, with: hold)
    guard !wanted.isEmpty else { return nil }
    var judge: CommitJudge = makeJudge()
    var found: CatchUp?
    for commit in commits {
      try Task.checkCancellation()
      Watchdog.noteProgress()
      let verdict = try await judge.verdict(
        on: source.facts(of: commit), after: found?.commit ?? actual.head)
      guard verdict.compilation.keySpace != nil else { continue }
      found = CatchUp(commit: commit, verdict: verdict)
      judge.live.add(commit)
      if hold.release == .onAgreement, wanted.contains(commit),
        case .valid = try await validate(verdict)
      {
        return found
      }
    }
    return hold.release == .forced ? found : nil
  }

  private func failedRollout(in records: GateRecords) async throws -> CommitID? {
    try await records.read()
    return [records.current, records.failed].compactMap { $0.content?.failure?.commit }
      .first { actual.rejectionRevisions[$0] ?? 0 > actual.suspensionRevision }
  }

  private func agreeing(_ commits: [CommitID], with hold: EmergencyHold) async throws -> [CommitID]
  {
    guard !commits.isEmpty, try await source.holds(hold.commit),
      let restored: KeySpace = try await compileState(of: hold.commit)?.keys,
      let withdrawn: KeySpace = await compileHead()?.keySpace
    else { return [] }
    let changes: [KeySpaceDiff.Change] = KeySpaceDiff(from: withdrawn, to: restored).changes
      .filter { !actual.delegated.contains($0.key) }
    var found: [CommitID] = []
    for commit in commits {
      guard let keys: KeySpace = try await compileState(of: commit)?.keys else { continue }
      if changes.allSatisfy({ keys[$0.key].hasValue(of: $0.new) }) { found.append(commit) }
    }
    return found
  }
}
