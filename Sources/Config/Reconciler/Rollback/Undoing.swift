import Compiler
import RecordModel
package import Records

/// The revisions that a change undoes, according to its values.
package struct Undoing: Sendable {
  /// Latest first. Commits without a record are left out.
  package fileprivate(set) var states: [SourceTimeline.State] = []
  /// The way back through those revisions, including the ones without a record.
  fileprivate(set) var steps: [(from: LiveFiles, to: LiveFiles)] = []
  /// True if no record shows that the restored values were live.
  fileprivate(set) var reachesGap: Bool = false
  fileprivate var undoesUnrecordedRevert: Bool = false

  /// True if a value would return that has been rolled back.
  package var undoesRollback: Bool {
    undoesUnrecordedRevert
      || states.contains { $0.isRollback && !states.contains(where: $0.undoes) }
  }

  /// The value of `CommitRecord.undoes`.
  var recorded: [Int64] { undoesRollback ? [] : states.map(\.revision) }
}

extension LiveHistory {
  /// Decides whether a change is a rollback, for the rules, the gate and `rollback` alike.
  ///
  /// - Parameter revert: its message may point at one of several commits that shared a revision.
  /// - Returns: nil if the change is empty, or anything but the undoing of earlier changes.
  func undoing(
    from live: KeySpace, to desired: KeySpace, claimedBy revert: CommitFacts?,
    in files: FileHistory,
    where isInScope: @escaping (ConfigPath) -> Bool = { _ in true }
  ) async throws -> Undoing? {
    var match = RollbackMatch(from: live, to: desired, where: isInScope)
    guard !match.isComplete else { return nil }
    let named: [CommitID] = revert?.claimedReverts ?? []
    var found = Undoing()
    // No record lists a secret that was only encrypted again.
    let hasSecrets: Bool =
      revert != nil
      && KeySpaceDiff(from: live, to: desired).changes.contains { $0.old?.secret != nil }
    try await forEachChange(in: files, gap: revert == nil ? .unknown : .fromAncestry) { state in
      hasSecrets || named.contains(state.commit) || state.mayChange(match.concerns)
    } visit: { change in
      var next: RollbackMatch = match
      let keys: [KeySpaceDiff.Change] = change.keys.filter {
        !change.onlyReseals($0) || match.concerns($0.key)
      }
      guard next.undo(keys) else { return true }
      if !next.isComplete, match.onlyRestores(change.before),
        let part: [KeySpaceDiff.Change] = try await changes(of: named, in: change.commit, files)
      {
        var narrow: RollbackMatch = match
        if narrow.undo(part), narrow.isComplete { next = narrow }
      }
      if next.isComplete, try await !wasLive(before: change, in: files) { return false }
      match = next
      found.reachesGap = change.assumedParent != nil
      found.steps.append((change.files, change.earlierFiles))
      found.states += change.state.map { [$0] } ?? []
      if change.state == nil {
        found.undoesUnrecordedRevert = try await files.source.facts(of: change.commit)
          .hasRevertSubject
      }
      return !match.isComplete
    }
    return match.isComplete ? found : nil
  }

  /// Returns what some ancestors of a commit contribute to its keys; nil if that is unknown.
  private func changes(of named: [CommitID], in commit: CommitID, _ files: FileHistory) async throws
    -> [KeySpaceDiff.Change]?
  {
    var without = LiveFiles(commit)
    for id in named where try await files.source.holds(id) {
      let facts: CommitFacts = try await files.source.facts(of: id)
      guard !facts.hasRevertSubject, let parent: CommitID = facts.parents.first,
        try await files.source.isAncestor(id, of: commit)
      else { continue }
      without = without.adding(LiveFiles.Rollback(commit: parent, parent: id))
    }
    guard without.isAhead, let before: KeySpace = try await files.keys(of: without),
      let after: KeySpace = try await files.keys(of: LiveFiles(commit))
    else { return nil }
    return KeySpaceDiff(from: before, to: after).changes
  }
}

extension LiveHistory.Change {
  fileprivate func onlyReseals(_ change: KeySpaceDiff.Change) -> Bool {
    change.new?.secret != nil && state?.mayChange { $0 == change.key } == false
  }
}
