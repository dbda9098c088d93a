import Compiler
import RecordModel

/// The commits that wait on a source's branch, and the decision about what to apply next.
struct Backlog {
  struct Commit {
    enum Standing {
      case valid
      /// The commit failed validation, or carries the change of a failed rollout.
      case refused
      case rejected
      /// The commit was not validated, because of a freeze, a limit or an outage.
      case unknown
    }

    let id: CommitID
    var standing: Standing = .unknown
    /// For a refused commit, the keys that its own change would give, if they count.
    var keys: KeySpace?
    /// False while the branch, up to this commit, lacks a rollback that is live.
    var includesRollbacks: Bool = true
    /// True if the commit is a rollback that has gone first or could do so.
    var isRollback: Bool = false
    /// True if the commit merges a rejected one, as `git pull` does.
    var mergesRejected: Bool = false
    /// True if this reconciler can't open one of its secrets, although another may have.
    var lacksSecret: Bool = false
    /// The keys that would be live if this rollback went first; nil if it can't, or has done so.
    var rollbackKeys: KeySpace?
  }

  enum Step: Equatable, Sendable {
    case wait
    /// Apply these valid commits as one revision, once they have passed any rollout.
    case apply([CommitID])
    /// Apply only the change of this commit to the live files.
    case rollBackFirst(CommitID)
    /// Drop the live rollbacks, as an operator has asked.
    case reapplyHead
  }

  /// The values that the store has.
  var live: KeySpace = .empty
  /// Oldest first.
  var commits: [Commit]
  var policy: RollbackPolicy = .checked
  var isFrozen: Bool = false
  /// The number of commits that must share the next revision, as after a restore.
  var catchUpCount: Int = 0
  /// The number of commits that each get their own revision, whatever follows them.
  var replayCount: Int = 0
  /// The number of commits up to the one that was live before a restore. They need no rollout.
  var provenCount: Int = 0
  /// The keys of the source's head, if an operator has overridden its rollbacks.
  var overridingKeys: KeySpace?

  /// Decides what to apply next.
  ///
  /// - Parameters:
  ///   - revisions: the result of `revisions()`.
  ///   - isDelayed: true if the first of them has yet to pass a rollout.
  func nextStep(among revisions: [[CommitID]], isDelayed: Bool) -> Step {
    if let first: [CommitID] = revisions.first, !isDelayed { return .apply(first) }
    if let index: Int = commits.indices.first(where: mayGoFirst) {
      return .rollBackFirst(commits[index].id)
    }
    if let first: [CommitID] = revisions.first { return .apply(first) }
    guard let overridingKeys, catchUpCount == 0,
      !commits.contains(where: { $0.standing == .unknown }),
      !LaterValues(of: self).takeBack(from: live, to: overridingKeys, after: -1)
    else { return .wait }
    return .reapplyHead
  }

  /// Divides the valid commits into revisions, oldest first. Those after the last revision wait
  /// for a commit that the branch does not have yet.
  func revisions() -> [[CommitID]] {
    guard !isFrozen else { return [] }
    let later = LaterValues(of: self)
    var revisions: [[CommitID]] = []
    var open: [CommitID] = []
    var store: KeySpace = live
    var carriesRejected: Bool = false
    for (index, commit) in commits.enumerated() {
      if commit.standing == .rejected || commit.mergesRejected { carriesRejected = true }
      guard commit.standing == .valid, let keys: KeySpace = commit.keys else { continue }
      open.append(commit.id)
      // The next ordinary commit publishes a rejected one's changes, but a rollback must not.
      carriesRejected =
        carriesRejected && policy == .always && commit.isRollback
        && !KeySpaceDiff(from: commit.rollbackKeys ?? live, to: keys).changes.isEmpty
      guard commit.includesRollbacks, !carriesRejected, index + 1 >= catchUpCount,
        index < replayCount || !later.takeBack(from: store, to: keys, after: index)
      else { continue }
      revisions.append(open)
      open = []
      store = keys
    }
    return revisions
  }

  /// Returns the index of the last refused revert in the catch-up that undoes a value which the commit at `end` would publish.
  func lastRevert(undoingCommitAt end: Int, among reverts: Set<CommitID>) -> Int? {
    guard let keys: KeySpace = commits[end].keys else { return nil }
    return commits[end..<catchUpCount].lastIndex { commit in
      reverts.contains(commit.id)
        && KeySpaceDiff(from: keys, to: commit.keys ?? keys).changes.contains {
          live.part(at: $0.key) != keys.part(at: $0.key)
        }
    }
  }

  private func mayGoFirst(at index: Int) -> Bool {
    guard commits[index].rollbackKeys != nil, commits[index].standing != .rejected else {
      return false
    }
    let isBroken: Bool = commits[...index].suffix(2).contains {
      [.refused, .rejected].contains($0.standing)
    }
    return policy == .always || !isFrozen && !isBroken
  }
}

/// The values that the waiting commits give each key.
private struct LaterValues {
  private var values: [ConfigPath: [(index: Int, value: ValuePart?)]] = [:]

  init(of backlog: Backlog) {
    var previous: KeySpace? = backlog.overridingKeys
    for (index, commit) in backlog.commits.enumerated() {
      guard let keys: KeySpace = commit.keys else { continue }
      for change in previous.map({ KeySpaceDiff(from: $0, to: keys).changes }) ?? [] {
        values[change.key, default: []].append((index, keys.part(at: change.key)))
      }
      if commit.standing == .valid { previous = keys }
    }
  }

  /// Returns true if a commit after `index` returns any part of a change to the store's value.
  func takeBack(from store: KeySpace, to keys: KeySpace, after index: Int) -> Bool {
    !values.isEmpty
      && KeySpaceDiff(from: store, to: keys).changes.contains { change in
        guard let later = values[change.key]?.drop(while: { $0.index <= index }), !later.isEmpty
        else { return false }
        let edit = ValueEdit(change)
        return later.contains { edit.isPartlyUndone(in: $0.value) }
      }
  }
}
