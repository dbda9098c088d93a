import Compiler
import RecordModel

extension Backlog {
  /// Divides the valid commits into revisions, oldest first. Those after the last revision wait for a commit that
  /// the branch does not have yet.
  func revisions() -> [PendingRevision] {
    var previous: PublishedState = live
    return joiningOverwritten(groups()).map { parts in
      let revision: PendingRevision = joined(parts, after: previous)
      previous = revision.state
      return revision
    }
  }

  /// Ends a group at each valid commit that may go live.
  private func groups() -> [[PendingRevision]] {
    let later = LaterValues(of: self)
    let earliest: Int = catchUpEnd ?? 0
    var groups: [[PendingRevision]] = []
    var open: [PendingRevision] = []
    var store: KeySpace = stored
    var carriesRejected: Bool = false
    for (index, commit) in commits.enumerated() {
      if commit.isRejected || commit.mergesRejected { carriesRejected = true }
      guard let revision: PendingRevision = commit.revision, let keys: KeySpace = commit.keys else {
        continue
      }
      open.append(revision)
      // The next ordinary commit publishes a rejected one's changes, but a rollback must not.
      carriesRejected =
        carriesRejected && baseline.policy == .always && commit.isRollback
        && !KeySpaceDiff(from: commit.rollback?.keys ?? stored, to: keys).changes.isEmpty
      guard commit.includesRollbacks, !carriesRejected, index >= earliest,
        index < replayCount || !later.takeBack(from: store, to: keys, after: index)
      else { continue }
      groups.append(open)
      open = []
      store = keys
    }
    return groups
  }

  /// Joins each group with the earlier ones whose staged keys it changes again, so that a value that was corrected
  /// never goes live. Nothing replaces a commit whose rollout has passed.
  private func joiningOverwritten(_ groups: [[PendingRevision]]) -> [[PendingRevision]] {
    let passed: [CommitID] = rollout.hasPassed ? rollout.record?.commits.map(\.commit) ?? [] : []
    var joined: [(parts: [PendingRevision], keys: Set<MarkSubject>)] = []
    for parts in groups {
      let keys = Set(parts.filter { !$0.passesAtOnce }.flatMap(\.staged))
      let first: Int =
        keys.isEmpty
        ? joined.count : joined.firstIndex { !$0.keys.isDisjoint(with: keys) } ?? joined.count
      joined[first...] = [
        (
          joined[first...].flatMap(\.parts) + parts,
          joined[first...].reduce(keys) { $0.union($1.keys) }
        )
      ]
      guard parts.contains(where: { passed.contains($0.commit) }) else { continue }
      for index in joined.indices { joined[index].keys = [] }
    }
    return joined.map(\.parts)
  }

  /// The revision is known by the last commit that affects its candidate. So a rollback or repair behind a staged
  /// commit neither restarts its rollout nor takes the blame for it.
  private func joined(_ parts: [PendingRevision], after previous: PublishedState) -> PendingRevision
  {
    var whole: PendingRevision = parts[parts.count - 1]
    guard parts.count > 1 else { return whole }
    var lead: PendingRevision = whole
    var changed: Set<MarkSubject> = []
    for part in parts {
      if !part.staged.isEmpty || !changed.isDisjoint(with: part.changes) { lead = part }
      changed.formUnion(part.changes)
    }
    whole.facts = lead.facts
    whole.isWayBack = lead.isWayBack
    whole.members = parts.map(\.facts)
    whole.base = parts[0].base
    whole.changes = whole.state.changes(since: previous).filter(changed.contains)
    whole.endsBatch = parts.contains(where: \.endsBatch)
    staging?.mark(&whole, after: previous)
    return whole
  }

  private var provenCount: Int? {
    staging == nil ? nil : commits.firstIndex { $0.id == baseline.provenCommit }.map { $0 + 1 }
  }

  private var replayCount: Int { provenCount ?? baseline.replayCount }

  /// The index of the commit that a catch-up must reach; nil if there is none.
  var catchUpEnd: Int? {
    let range: ArraySlice<WaitingCommit> = commits.prefix(provenCount ?? baseline.catchUpCount)
    // A catch-up ends at its last valid commit. If that has since failed its rollout, no older one may take its place.
    let end: Int? = range.lastIndex {
      $0.revision != nil || baseline.lateRejections.contains($0.id)
    }
    // Nor may it end before the commit that consumers had, even if that can't be applied right now.
    if let proven: Int = range.firstIndex(where: {
      $0.id == baseline.provenCommit && !$0.isRejected
    }) {
      return max(end ?? proven, proven)
    }
    guard let end, baseline.isRestored else { return end }
    let unopened: Int? = range[end...].lastIndex {
      $0.errors?.contains { $0.code == .secretUnopened } == true
    }
    guard unopened == nil, baseline.policy == .always, let keys: KeySpace = commits[end].keys else {
      return unopened ?? end
    }
    // A revert behind a broken commit may have been live, and the value that it undid must not return.
    return range[end...].lastIndex { commit in
      commit.claimsRevert
        && KeySpaceDiff(from: keys, to: commit.keys ?? keys).changes.contains {
          stored.part(at: $0.key) != keys.part(at: $0.key)
        }
    } ?? end
  }
}

/// The values that the waiting commits give each key.
struct LaterValues {
  private var values: [ConfigPath: [(index: Int, value: ValuePart?)]] = [:]

  init(of backlog: Backlog) {
    var previous: KeySpace? = backlog.overridingKeys
    for (index, commit) in backlog.commits.enumerated() {
      guard let keys: KeySpace = commit.keys else { continue }
      for change in previous.map({ KeySpaceDiff(from: $0, to: keys).changes }) ?? [] {
        values[change.key, default: []].append((index, keys.part(at: change.key)))
      }
      if commit.revision != nil { previous = keys }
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
