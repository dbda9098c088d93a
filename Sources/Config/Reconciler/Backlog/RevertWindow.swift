import Compiler
import RecordModel
import Records

/// The states that were recently live, to which a commit may return without a rollout.
struct RevertWindow {
  let reader: BacklogReader
  let history: LiveHistory
  let settings: RolloutSettings
  let live: PublishedState
  let files: LiveFiles

  /// Returns true if each of some staged prefixes is as it recently was, or without a recent change that the commit
  /// reverts.
  func admits(_ revision: PendingRevision, in folders: [ConfigPath]) async throws -> Bool {
    guard !folders.isEmpty else { return true }
    guard settings.revertWindowSeconds > 0, reader.validator?.store.directoryMismatch == nil else {
      return false
    }
    for folder in folders {
      if try await wasLive(revision, in: folder) { continue }
      guard let revert: RevertClaim = revision.verdict.revert,
        let tree: SourceTree = try await reader.inputs.files.tree(of: files),
        revision.state.publishesTypes == live.publishesTypes,
        let undoing: Undoing = try await history.undoing(
          from: tree, to: revision.state.keys, claimedBy: revert, in: reader.inputs.files,
          where: { $0 == folder || $0.isInside(folder) }),
        undoing.isWithinWindow(of: settings, now: reader.inputs.clock.now())
      else { return false }
    }
    return true
  }

  /// Searches the earlier states of a folder, latest first. The revision that last left the wanted
  /// state decides: if it was a rollback, the state is suspect. So it is after an unexplained way
  /// back, or if consumers had rejected it, unless the commit is a revert.
  private func wasLive(_ revision: PendingRevision, in folder: ConfigPath) async throws -> Bool {
    let oldest: String = settings.windowStart(now: reader.inputs.clock.now())
    let spans: [KeySpan] = [
      KeySpan(prefix: folder.inside.utf8), KeySpan(key: Array(folder.text.utf8)),
    ]
    var later: PublishedState = live
    var statesLeft: Int = BacklogLimits.formerStates
    var compilationsLeft: Int = BacklogLimits.historyCompilations
    for age in 0..<BacklogLimits.history {
      guard statesLeft > 0, compilationsLeft > 0,
        let change: SourceTimeline.State = try await history.timeline?.state(age: age),
        change.time ?? "" >= oldest
      else { break }
      guard spans.contains(where: { change.keys.match($0) != .no }) else { continue }
      // A state that can't be compiled may be the suspect one, so the search ends there.
      guard let before: LiveFiles = try await history.timeline?.state(age: age + 1)?.files,
        let state: PublishedState = try await reader.state(of: before)
      else { break }
      if revision.state.agrees(with: state, in: folder) {
        return !change.isRollback
          && (revision.verdict.revert != nil || !change.isWayBack && !change.replacesRejected)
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
  func isWithinWindow(of settings: RolloutSettings, now: Int64) -> Bool {
    settings.revertWindowSeconds > 0 && !undoesRollback && !reachesGap
      && states.count <= BacklogLimits.formerStates
      && states.allSatisfy { $0.time ?? "" >= settings.windowStart(now: now) }
  }
}

extension RolloutSettings {
  /// All times of records have one format and are in UTC, so they sort as strings.
  fileprivate func windowStart(now: Int64) -> String {
    timestamp(secondsSince1970: max(0, now - Int64(revertWindowSeconds)))
  }
}
