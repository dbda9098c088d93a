import Compiler
import HostSystem
import RecordModel

/// A backup lacks the suspensions and rejections that came after it, and the commits since then include
/// those that were rolled back. So a restored source waits for an operator, and then catches up in one step.
extension SourceRun {
  /// Suspends the source if the store was restored since the source's last commit or resumption.
  func suspendIfRestored() async throws {
    if actual.head != nil, actual.suspension?.isSuspended != true, try await wasRestored() {
      var record: SuspensionRecord = .afterRestore(of: actual.source, at: now)
      record.emergency = actual.hold
      record.emergency?.release = .afterResume
      actual.suspensionRevision = try await write(record)
      actual.suspension = record
    }
    noteWatermark()
  }

  /// Remembers the state for the next run of a daemon. Call it only after `suspendIfRestored`.
  func noteWatermark() {
    if options.isRepeated { memory.watermark = Watermark(of: actual, at: now) }
  }

  private func wasRestored() async throws -> Bool {
    if memory.watermark?.isAhead(of: actual) == true { return true }
    do {
      return try await target.restoredRevision() ?? 0 >= actual.decidedRevision
    } catch let failure as StoreFailure {
      throw ReconcileError.target(failure)
    }
  }

  func write(_ record: SuspensionRecord) async throws -> Int64 {
    let key: [UInt8] = Array(ReservedKeys.suspension(of: actual.source).utf8)
    let transaction: StoreTransaction = StoreTransaction(
      fences: actual.fences, puts: [(key, try ReservedKeys.encode(record))], deletes: [])
    do {
      guard case .applied(let revision) = try await target.commit(transaction) else {
        throw ReconcileError.fenced(source: actual.source)
      }
      return revision
    } catch let failure as StoreFailure {
      throw ReconcileError.target(failure)
    }
  }

  /// The commit that a restored source catches up to.
  struct CatchUp {
    var commit: CommitID
    var verdict: CommitJudge.Verdict
  }

  /// Validates the commits that were made before a restored source was resumed, in order and without
  /// applying them.
  ///
  /// - Parameter isGated: true if the source has rollout settings. A commit that was rejected since the
  ///   resumption is then still returned: its rollout has failed, and it must hold the later ones.
  /// - Returns: the last valid one; nil if there is none, or if the source is not catching up.
  func catchUp(through commits: [CommitID], isGated: Bool) async throws -> CatchUp? {
    guard let resumption = actual.suspension, resumption.isAfterRestore == true,
      !resumption.isSuspended,
      actual.suspensionRevision > actual.headRevision, let head = actual.head
    else { return nil }
    var judge: CommitJudge = makeJudge()
    var found: CatchUp?
    for commit in commits {
      try Task.checkCancellation()
      Watchdog.noteProgress()
      let facts: CommitFacts = try await source.facts(of: commit)
      if facts.isNewer(than: resumption.time) { break }
      let isRefused: Bool = found == nil && refusalCache.diagnostics(of: commit) != nil
      let rejection: Int64? = actual.rejectionRevisions[commit]
      if rejection.map({ isGated && $0 > actual.suspensionRevision }) ?? true, !isRefused {
        let verdict = try await judge.verdict(on: facts, after: found?.commit ?? head)
        if verdict.compilation.keySpace != nil {
          found = CatchUp(commit: commit, verdict: verdict)
          judge.live.add(commit)
        }
      }
    }
    return found
  }
}
