import Compiler
import HostSystem
import RecordModel
import Records

/// The states that were recently live, to which a commit may return without a rollout.
struct AppliedHistory {
  let run: SourceRun

  /// Returns true if each staged folder of a commit equals the live state, or one that was recently live.
  func isWayBack(_ entry: RolloutQueue.Entry, in queue: RolloutQueue) async throws -> Bool {
    guard !entry.differingFolders.isEmpty else { return true }
    let window: Int = queue.settings.revertWindowSeconds
    guard window > 0, run.directoryMismatch == nil else { return false }
    // All times of records have one format and are in UTC, so they sort as strings.
    let oldest: String = timestamp(secondsSince1970: max(0, run.clock.now() - Int64(window)))
    try await readHistory(since: oldest, window: window)
    for folder in entry.differingFolders {
      guard try await wasLive(entry, in: folder, since: oldest, now: queue.live) else {
        return false
      }
    }
    return true
  }

  /// Returns the state of an applied commit; nil if the source lacks it, or if it no longer compiles.
  ///
  /// - Throws: `ReconcileError.uncompiled` if a failure of this machine leaves that undecided.
  func state(ofApplied commit: CommitID) async throws -> PublishedState? {
    if let known = run.gateMemory.states[commit] { return known }
    guard try await run.source.holds(commit) else { return nil }
    let state: PublishedState? = try await run.compileState(of: commit)
    run.gateMemory.remember(state, of: commit)
    return state
  }

  /// Searches the earlier states of a folder, latest first. The commit that last left the wanted state
  /// decides: if it was a rollback, the state is suspect. So it is after an unexplained way back, unless
  /// the entry is a rollback. A rollback may also undo one whole commit, and keep later changes.
  private func wasLive(
    _ entry: RolloutQueue.Entry, in folder: ConfigPath, since oldest: String,
    now live: PublishedState
  ) async throws -> Bool {
    let wanted: PublishedState = entry.state
    let isRollback: Bool = entry.facts.isRollback
    let spans: [KeySpan] = [
      KeySpan(prefix: folder.inside.utf8), KeySpan(key: Array(folder.text.utf8)),
    ]
    func changes(from old: PublishedState, to new: PublishedState) -> Set<MarkSubject> {
      Set(
        new.changes(since: old).filter { subject in spans.contains { $0.contains(subject.liveKey) }
        })
    }
    let history: [GateMemory.Application] = run.gateMemory.history
    var later: PublishedState = live
    var statesLeft: Int = QueueLimits.formerStates
    var compilationsLeft: Int = QueueLimits.historyCompilations
    for (change, before) in zip(history, history.dropFirst())
    where spans.contains(where: { change.keys.match($0) != .no }) {
      // A state that can't be compiled may be the suspect one, so the search ends there.
      guard change.time ?? "" >= oldest, statesLeft > 0, compilationsLeft > 0,
        let state = try await state(ofApplied: before.commit)
      else { return false }
      if wanted.agrees(with: state, in: folder) {
        return !change.isRollback && (isRollback || !change.isWayBack)
      }
      if isRollback, case let undone = changes(from: state, to: later),
        undone.isSuperset(of: changes(from: live, to: wanted)),
        undone.allSatisfy({ wanted.agrees(with: state, on: $0) })
      {
        return !change.isRollback
      }
      if !later.agrees(with: state, in: folder) { statesLeft -= 1 }
      compilationsLeft -= 1
      later = state
    }
    return false
  }

  /// Adds the commits that were applied since the history was last read.
  private func readHistory(since oldest: String, window: Int) async throws {
    let known: [GateMemory.Application] =
      run.gateMemory.historyWindow == window ? run.gateMemory.history : []
    if known.first?.revision == run.actual.headRevision, known.first?.commit == run.actual.head {
      return
    }
    var cursor: AuditCursor = run.reader.records.commits(
      .older, than: run.actual.headRevision + 1, of: run.actual.source, pageSize: 4)
    var history: [GateMemory.Application] = []
    while history.count < QueueLimits.history, let entry = try await cursor.next() {
      guard let record = entry.applied else { continue }
      if entry.revision == known.first?.revision, record.facts.commit == known.first?.commit {
        history += known
        break
      }
      // The record of a commit that was applied again describes only the last application.
      let time: String? = entry.isReapplied ? nil : record.appliedAt
      history.append(
        GateMemory.Application(
          commit: record.facts.commit, revision: entry.revision, time: time,
          keys: entry.changedKeys, isWayBack: record.rollout?.result == .reverted,
          isRollback: record.facts.isRollback))
      if time ?? "" < oldest { break }
    }
    let recent: Int = history.prefix { $0.time ?? "" >= oldest }.count
    run.gateMemory.history = Array(history.prefix(min(recent + 1, QueueLimits.history)))
    run.gateMemory.historyWindow = window
  }
}

extension CommitFacts {
  /// True for the messages of `git revert` and `configsync rollback`, and for merges that quote their subjects.
  var isRollback: Bool {
    let message: String = subject + "\n" + (body ?? "")
    return ["Revert \"", "Roll back to \"", "This reverts commit "].contains {
      message.contains($0)
    }
  }
}
