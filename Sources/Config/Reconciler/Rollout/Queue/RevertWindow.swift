import Compiler
package import RecordModel
import Records

/// The states that were recently live, to which a commit may return without a rollout.
struct RevertWindow {
  let host: any GateHost
  let memory: GateMemory

  /// Returns true if each staged folder of a commit is as it is live, as it recently was, or
  /// without a recent change that the commit reverts.
  func admits(_ entry: RolloutQueue.Entry, in queue: RolloutQueue) async throws -> Bool {
    guard !entry.differingFolders.isEmpty else { return true }
    guard queue.settings.revertWindowSeconds > 0, host.directoryMismatch == nil else {
      return false
    }
    let judge: CommitJudge = host.makeJudge()
    for folder in entry.differingFolders {
      if try await wasLive(entry, in: folder, of: queue) { continue }
      guard let revert: CommitFacts = entry.proposal.revert,
        entry.state.publishesTypes == queue.live.publishesTypes,
        let undoing: Undoing = try await judge.live.undoing(
          from: queue.live.keys, to: entry.state.keys, claimedBy: revert, in: judge.files,
          where: { $0 == folder || $0.isInside(folder) }),
        undoing.isWithinWindow(of: queue.settings, now: host.clock.now())
      else { return false }
    }
    return true
  }

  /// Returns the state of some files; nil if the source lacks them, or if they no longer compile.
  ///
  /// - Throws: `ReconcileError.uncompiled` if a failure of this machine leaves that undecided.
  func state(of files: LiveFiles) async throws -> PublishedState? {
    if let known = memory.states[files] { return known }
    guard try await host.source.holds(files.commit) else { return nil }
    var state: PublishedState? = try await host.compileState(of: files.commit)
    if files.isAhead {
      guard let keys: KeySpace = try await host.makeJudge().files.keys(of: files) else {
        return nil
      }
      state?.keys = keys
    }
    memory.remember(state, of: files)
    return state
  }

  /// Searches the earlier states of a folder, latest first. The revision that last left the wanted
  /// state decides: if it was a rollback, the state is suspect. So it is after an unexplained way
  /// back, or if consumers had rejected it, unless the entry is a revert.
  private func wasLive(_ entry: RolloutQueue.Entry, in folder: ConfigPath, of queue: RolloutQueue)
    async throws -> Bool
  {
    let oldest: String = queue.settings.windowStart(now: host.clock.now())
    let spans: [KeySpan] = [
      KeySpan(prefix: folder.inside.utf8), KeySpan(key: Array(folder.text.utf8)),
    ]
    var later: PublishedState = queue.live
    var statesLeft: Int = QueueLimits.formerStates
    var compilationsLeft: Int = QueueLimits.historyCompilations
    for age in 0..<QueueLimits.history {
      guard statesLeft > 0, compilationsLeft > 0,
        let change: SourceTimeline.State = try await host.timeline.state(age: age),
        change.time ?? "" >= oldest
      else { break }
      guard spans.contains(where: { change.keys.match($0) != .no }) else { continue }
      // A state that can't be compiled may be the suspect one, so the search ends there.
      guard let before: LiveFiles = try await host.timeline.state(age: age + 1)?.files,
        let state: PublishedState = try await state(of: before)
      else { break }
      if entry.state.agrees(with: state, in: folder) {
        return !change.isRollback
          && (entry.proposal.revert != nil || !change.isWayBack && !change.replacesRejected)
      }
      if !later.agrees(with: state, in: folder) { statesLeft -= 1 }
      compilationsLeft -= 1
      later = state
    }
    return false
  }
}

extension Undoing {
  /// Returns true if the rollback may skip the rollout of staged keys.
  package func isWithinWindow(of settings: RolloutSettings, now: Int64) -> Bool {
    settings.revertWindowSeconds > 0 && !undoesRollback && !reachesGap
      && states.count <= QueueLimits.formerStates
      && states.allSatisfy { $0.time ?? "" >= settings.windowStart(now: now) }
  }
}

extension RolloutSettings {
  /// All times of records have one format and are in UTC, so they sort as strings.
  fileprivate func windowStart(now: Int64) -> String {
    timestamp(secondsSince1970: max(0, now - Int64(revertWindowSeconds)))
  }
}
