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
    var groups: [[PendingRevision]] = []
    var open: [PendingRevision] = []
    var store: KeySpace = stored
    for (index, commit) in commits.enumerated() {
      guard let revision: PendingRevision = commit.revision, let keys: KeySpace = commit.keys else {
        continue
      }
      open.append(revision)
      guard commit.includesRollbacks || baseline.mode == .overridden,
        index + 1 >= baseline.catchUpCount,
        index < baseline.replayCount || !later.takeBack(from: store, to: keys, after: index)
      else { continue }
      groups.append(open)
      open = []
      store = keys
    }
    return groups
  }

  /// Joins each group with the earlier ones whose keys it changes again, so that an overwritten value never goes live.
  /// That applies to staged keys and, with `overwritten: skip`, to all. Nothing replaces a commit whose rollout has passed.
  private func joiningOverwritten(_ groups: [[PendingRevision]]) -> [[PendingRevision]] {
    let passed: [CommitID] = rollout.hasPassed ? rollout.record?.commits.map(\.commit) ?? [] : []
    var joined: [(parts: [PendingRevision], keys: Set<MarkSubject>)] = []
    let replayed = Set(commits.prefix(baseline.replayCount).map(\.id))
    for parts in groups {
      var keys = Set(parts.filter { !$0.passesAtOnce }.flatMap(\.staged))
      if baseline.skipsOverwritten {
        keys.formUnion(parts.filter { !replayed.contains($0.commit) }.flatMap(\.changes))
      }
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
    whole.claim = parts.compactMap(\.claim).last
    whole.isWayBack = lead.isWayBack
    whole.members = parts.map(\.facts)
    whole.base = parts[0].base
    whole.changes = whole.state.changes(since: previous).filter(changed.contains)
    whole.endsBatch = parts.contains(where: \.endsBatch)
    staging?.mark(&whole, after: previous)
    return whole
  }
}

/// The values that the waiting commits give each key.
private struct LaterValues {
  private var values: [ConfigPath: [(index: Int, value: ValuePart?)]] = [:]

  init(of backlog: Backlog) {
    var previous: KeySpace?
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
        return later.contains { edit.statuses(in: $0.value).contains(.undone) }
      }
  }
}
