import Compiler
import ConfigModel
import HostSystem
import Records

extension SourceRun {
  /// Returns true if each staged folder of a commit equals the live state, or one that was recently live.
  mutating func isWayBack(_ entry: RolloutQueue.Entry, in queue: RolloutQueue) async throws -> Bool
  {
    guard !entry.differingFolders.isEmpty else { return true }
    let window: Int = queue.settings.revertWindowSeconds
    guard window > 0, directoryMismatch == nil else { return false }
    // All times of records have one format and are in UTC, so they sort as strings.
    let oldest: String = timestamp(secondsSince1970: max(0, clock.now() - Int64(window)))
    try await readHistory(since: oldest, window: window)
    for folder in entry.differingFolders {
      guard try await wasLive(entry.state, in: folder, since: oldest, now: queue.live) else {
        return false
      }
    }
    return true
  }

  /// Returns the state of an applied commit; nil if the source lacks it, or if it no longer compiles.
  ///
  /// - Throws: `ReconcileError.uncompiled` if a failure of this machine leaves that undecided.
  mutating func state(ofApplied commit: CommitID) async throws -> PublishedState? {
    if let known = gate.memory.states[commit] { return known }
    guard try await source.holds(commit) else { return nil }
    let state: PublishedState? = try await compileState(of: commit)
    gate.memory.remember(state, of: commit)
    return state
  }

  /// Compiles a commit without validating it; nil if it has errors.
  func compileState(of commit: CommitID) async throws -> PublishedState? {
    try Task.checkCancellation()
    Watchdog.noteProgress()
    let compilation: Compilation = compileValues(try await source.tree(of: commit), cache: cache)
    if let failure = compilation.unknown { throw ReconcileError.uncompiled(failure.message) }
    return compilation.keySpace.map { PublishedState($0, compilation.settings) }
  }

  /// Searches the earlier states of a folder, latest first. The commit that last left the wanted state
  /// decides: if it was a way back, the state is suspect.
  private mutating func wasLive(
    _ wanted: PublishedState, in folder: ConfigPath, since oldest: String, now live: PublishedState
  ) async throws -> Bool {
    let span: KeySpan = KeySpan(prefix: folder.inside.utf8)
    let history: [GateMemory.Application] = gate.memory.history
    var later: PublishedState = live
    var statesLeft: Int = QueueLimits.formerStates
    var compilationsLeft: Int = QueueLimits.historyCompilations
    for (change, before) in zip(history, history.dropFirst()) where change.keys.match(span) != .no {
      // A state that can't be compiled may be the suspect one, so the search ends there.
      guard change.time ?? "" >= oldest, statesLeft > 0, compilationsLeft > 0,
        let state = try await state(ofApplied: before.commit)
      else { return false }
      if wanted.agrees(with: state, in: folder) { return !change.isWayBack }
      if !later.agrees(with: state, in: folder) { statesLeft -= 1 }
      compilationsLeft -= 1
      later = state
    }
    return false
  }

  /// Adds the commits that were applied since the history was last read.
  private mutating func readHistory(since oldest: String, window: Int) async throws {
    let known: [GateMemory.Application] =
      gate.memory.historyWindow == window ? gate.memory.history : []
    if known.first?.revision == actual.headRevision, known.first?.commit == actual.head { return }
    var cursor: AuditCursor = reader.records.commits(
      .older, than: actual.headRevision + 1, of: actual.source, pageSize: 4)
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
          keys: entry.changedKeys, isWayBack: record.rollout?.result == .reverted))
      if time ?? "" < oldest { break }
    }
    let recent: Int = history.prefix { $0.time ?? "" >= oldest }.count
    gate.memory.history = Array(history.prefix(min(recent + 1, QueueLimits.history)))
    gate.memory.historyWindow = window
  }
}
