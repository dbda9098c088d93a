import Compiler
import RecordModel

/// A rollback that is live although the source's head lacks it.
struct LiveRollback {
  let rollback: LiveFiles.Rollback
  /// The changes that it has undone; nil if they are unknown.
  let changes: [KeySpaceDiff.Change]?
  /// The keys with all live rollbacks.
  let live: KeySpace

  /// Returns true if a commit's keys have the old content in every part that was rolled back.
  ///
  /// - Parameter storedSecrets: the keys whose secrets the commit has encrypted anew, with the plaintext in the store.
  func isIncluded(in keys: KeySpace, storedSecrets: Set<ConfigPath> = []) -> Bool {
    // A manual fix has the keys, but would bring back the permissions that the revert undid.
    guard let changes, rollback.restoresRules != true else { return false }
    return changes.allSatisfy { change in
      if storedSecrets.contains(change.key), !keys[change.key].hasValue(of: change.new) {
        return true
      }
      let edit = ValueEdit(change)
      // If a later rollback has gone back further, that one decides.
      return zip(
        edit.statuses(in: keys.part(at: change.key)), edit.statuses(in: live.part(at: change.key))
      )
      .allSatisfy { $0 == .undone || $0 == .conflicting && $1 == .conflicting }
    }
  }

  /// Returns the keys in which a commit has a third value for a part that was rolled back.
  func conflicts(in keys: KeySpace) -> [ConfigPath] {
    (changes ?? []).filter { change in
      let edit = ValueEdit(change)
      return zip(
        edit.statuses(in: keys.part(at: change.key)), edit.statuses(in: live.part(at: change.key))
      )
      .contains { $0 == .conflicting && $1 != .conflicting }
    }.map(\.key)
  }

  /// Returns true if a commit's keys still have all that was rolled back.
  func isIgnored(by keys: KeySpace) -> Bool {
    (changes ?? []).allSatisfy {
      Set(ValueEdit($0).statuses(in: keys.part(at: $0.key))).isSubset(of: [.present])
    }
  }
}

extension [LiveRollback] {
  /// Returns the keys that a commit would have if it included these rollbacks.
  func applied(to keys: KeySpace) -> KeySpace { reduce(keys) { $0.undoing($1.changes ?? []) } }
}

extension BacklogReader {
  func liveRollbacks(of files: LiveFiles, giving live: PublishedState) async throws
    -> [LiveRollback]
  {
    var keys: [KeySpace?] = []
    for stage in files.isAhead ? files.stages : [] { keys.append(try await state(of: stage)?.keys) }
    return files.rollbacks.enumerated().map { index, rollback in
      let undone: KeySpaceDiff? = keys[index + 1].flatMap { good in
        keys[index].map { KeySpaceDiff(from: good, to: $0) }
      }
      return LiveRollback(
        rollback: rollback, changes: undone?.changes.filter { !live.delegated.contains($0.key) },
        live: live.keys)
    }
  }

  /// Returns the live rollbacks from the first one on that a commit neither descends from nor has the values of.
  func missing(
    _ rollbacks: [LiveRollback], in commit: CommitID, keys: KeySpace,
    storedSecrets: Set<ConfigPath> = []
  ) async throws -> [LiveRollback] {
    for (index, live) in rollbacks.enumerated()
    where !live.isIncluded(in: keys, storedSecrets: storedSecrets) {
      if try await !descends(commit, from: live) { return Array(rollbacks[index...]) }
    }
    return []
  }

  /// Returns the files that a commit is compared with; nil for those of the chain's base.
  ///
  /// They have the live rollbacks, apart from those that the commit knows nothing of. It does not answer for their
  /// values, and can't go live without them.
  func rolledBackTree(for commit: CommitID, after chain: Chain) async throws -> SourceTree? {
    guard let base: CommitID = chain.base, !chain.missing.isEmpty,
      let keys: KeySpace = try await chain.judge.knownKeys(of: commit)
    else { return nil }
    var files = LiveFiles(base)
    for live in chain.missing
    where try await descends(commit, from: live) || !live.isIgnored(by: keys) {
      files = files.adding(live.rollback)
    }
    // The base may have changed the same lines since, and then stands for itself.
    let tree: SourceTree? = try await inputs.files.tree(of: files)
    return try tree.flatMap { try inputs.files.compile($0).keySpace == nil ? nil : $0 }
  }

  private func descends(_ commit: CommitID, from live: LiveRollback) async throws -> Bool {
    guard let revert: CommitID = live.rollback.commit else { return false }
    return try await inputs.source.isAncestor(revert, of: commit)
  }
}
