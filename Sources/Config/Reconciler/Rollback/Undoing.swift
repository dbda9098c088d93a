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
  /// The oldest of the undone changes that have no record.
  fileprivate var unrecorded: LiveHistory.Change?
  fileprivate var undoesUnrecordedRevert: Bool = false

  /// True if a value would return that has been rolled back.
  package var undoesRollback: Bool {
    undoesUnrecordedRevert
      || states.contains { $0.isRollback && !states.contains(where: $0.undoes) }
  }

  /// The value of `CommitRecord.undoes`.
  var recorded: [Int64] { undoesRollback ? [] : states.map(\.revision) }

  fileprivate mutating func add(_ change: LiveHistory.Change) {
    reachesGap = change.assumedParent != nil
    steps.append((change.files, change.earlierFiles))
    if let state: SourceTimeline.State = change.state {
      states.append(state)
    } else {
      unrecorded = change
    }
  }
}

extension LiveHistory {
  /// Decides whether a change is a rollback: whether undoing earlier revisions in the live files gives its keys.
  ///
  /// - Returns: nil if the change is empty, does anything else, or undoes other commits than its claim names.
  func undoing(
    from tree: SourceTree, to desired: KeySpace, claimedBy claim: RevertClaim?,
    in files: FileHistory,
    where isInScope: @escaping (ConfigPath) -> Bool = { _ in true }
  ) async throws -> Undoing? {
    guard let live: KeySpace = try files.compile(tree).keySpace else { return nil }
    var match = RollbackMatch(from: live, to: desired, where: isInScope)
    guard !match.isComplete else { return nil }
    let named: [CommitID] = claim?.named ?? []
    // Undoing the keys is cheap, and enough unless other keys have come to depend on them.
    var byKeys = Undoing()
    var byFiles: (undoing: Undoing, tree: SourceTree?) = (Undoing(), claim == nil ? nil : tree)
    var found: Undoing?
    // No record lists a secret that was only encrypted again.
    let hasSecrets: Bool =
      claim != nil
      && KeySpaceDiff(from: live, to: desired).changes.contains { $0.old?.secret != nil }
    try await forEachChange(in: files, gap: claim == nil ? .unknown : .fromAncestry) { state in
      hasSecrets || named.contains(state.commit) || state.mayChange(match.concerns)
    } visit: { change in
      var next: RollbackMatch = match
      guard next.undo(change.keys.filter { !change.onlyReseals($0) || match.concerns($0.key) })
      else { return true }
      if !next.isComplete, match.onlyRestores(change.before) {
        for part in try await parts(of: named, in: change, files) {
          var narrow: RollbackMatch = match
          if narrow.undo(part), narrow.isComplete { next = narrow }
        }
      }
      match = next
      byKeys.add(change)
      if match.isComplete {
        found = byKeys
      } else if let current: SourceTree = byFiles.tree, change.isPartlyUndone(in: desired) {
        byFiles.tree = try await files.applying(
          LiveFiles.Rollback(emergencyFrom: change.files, to: change.earlierFiles), to: current)
        byFiles.undoing.add(change)
        guard let keys: KeySpace = try byFiles.tree.flatMap({ try files.compile($0).keySpace })
        else { return true }
        if RollbackMatch(from: keys, to: desired, where: isInScope).isComplete {
          found = byFiles.undoing
        }
      }
      guard found != nil else { return true }
      if try await !wasLive(before: change, in: files) { found = nil }
      return false
    }
    if let change: Change = found?.unrecorded {
      found?.undoesUnrecordedRevert = try await change.isRollback(in: files)
    }
    guard let found, claim?.isInTitle == false else { return found }
    for commit in named where try await files.source.holds(commit) {
      for step in found.steps
      where try await files.source.isAncestor(commit, of: step.from.latestCommit) {
        if try await !files.source.isAncestor(commit, of: step.to.latestCommit) { return found }
      }
    }
    return nil
  }

  /// Returns what some commits contribute to a revision: as `git revert` takes them out, and as `rollback` takes out
  /// one of them.
  private func parts(of named: [CommitID], in change: Change, _ files: FileHistory) async throws
    -> [[KeySpaceDiff.Change]]
  {
    let commit: CommitID = change.files.commit
    var without = LiveFiles(commit)
    var candidates: [LiveFiles] = []
    for id in named where try await files.source.holds(id) {
      let facts: CommitFacts = try await files.source.facts(of: id)
      guard !facts.hasRevertTitle, let parent: CommitID = facts.parents.first,
        try await files.source.isAncestor(id, of: commit)
      else { continue }
      without = without.adding(LiveFiles.Rollback(commit: parent, parent: id))
      guard candidates.isEmpty,
        let own = try await files.files(undoing: id, in: change.files, after: change.earlierFiles)
      else { continue }
      candidates.append(own)
    }
    guard without.isAhead, let after: KeySpace = try await files.keys(of: LiveFiles(commit)) else {
      return []
    }
    var found: [[KeySpaceDiff.Change]] = []
    for candidate in [without] + candidates {
      guard let before: KeySpace = try await files.keys(of: candidate) else { continue }
      found.append(KeySpaceDiff(from: before, to: after).changes)
    }
    return found
  }
}

extension LiveHistory.Change {
  /// Returns what the change's record would say, if it had one.
  fileprivate func isRollback(in history: FileHistory) async throws -> Bool {
    if files.rollbacks.last.map({ $0.commit == nil }) == true { return true }
    guard
      let claim = try await RevertClaim(
        history.source.facts(of: files.latestCommit), after: earlierFiles.commit, of: history.source
      ),
      let tree: SourceTree = try await history.tree(of: earlierFiles),
      let keys: KeySpace = try await history.keys(of: files)
    else { return false }
    return try await LiveHistory(assuming: earlierFiles).undoing(
      from: tree, to: keys, claimedBy: claim, in: history)?.undoesRollback == false
  }

  fileprivate func isPartlyUndone(in desired: KeySpace) -> Bool {
    keys.contains { ValueEdit($0).statuses(in: desired.part(at: $0.key)).contains(.undone) }
  }

  fileprivate func onlyReseals(_ change: KeySpaceDiff.Change) -> Bool {
    change.new?.secret != nil && state?.mayChange { $0 == change.key } == false
  }
}
