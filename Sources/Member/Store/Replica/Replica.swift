package import Synchronization

/// A copy of some ranges of a cluster, in memory, with the cluster's revisions.
///
/// A replica has one gapless history. If its relay can't continue that, it retires the replica and creates another.
/// Any thread may read a replica, and one at a time may change it.
package final class Replica: Sendable {
  package let cluster: UInt64
  /// The ranges, ascending. No two overlap or touch.
  package let ranges: [KeyRange]
  package let hub: WatchHub
  /// See `StoreOrigin.secretsEpoch`. It is set before the replica serves a secret.
  package let secretsEpoch = Atomic<UInt64>(0)
  private let covered: KeyRangeSet
  private let history: ReplicaHistory
  private let trees: Trees

  private struct Trees {
    let keys: KeyTree = KeyTree(longValueBytes: .max, records: .held)
    let secrets: KeyTree = KeyTree(longValueBytes: .max, records: .held)

    /// Applies the changes to a state, which must be the newest.
    func write(_ changes: [ReplicaItem], to state: ReplicaState?, at revision: Revision)
      -> ReplicaState
    {
      var byteCount: Int = state?.byteCount ?? 0
      for change in changes {
        let current: ReplicaState = ReplicaState(
          revision: revision, byteCount: 0, keys: keys.current, secrets: secrets.current)
        byteCount -= state == nil ? 0 : current.item(change.item.key)?.byteCount ?? 0
        byteCount += change.isDeletion ? 0 : change.byteCount
        write(change)
      }
      return ReplicaState(
        revision: revision, byteCount: byteCount, keys: keys.snapshot(),
        secrets: secrets.snapshot())
    }

    private func write(_ change: ReplicaItem) {
      var item: KeyValue = change.item
      if change.isDeletion { keys.remove(item.key) } else { keys.put(item) }
      guard change.secret != nil else { return secrets.remove(item.key) }
      item.value = change.value.map { [1] + $0 } ?? []
      secrets.put(item)
    }
  }

  /// - Parameters:
  ///   - items: all keys of the ranges at `revision`, each once.
  ///   - historyBytes: the size above which the oldest revisions are dropped.
  package init(
    of ranges: [KeyRange], cluster: UInt64, revision: Revision, items: [ReplicaItem],
    historyBytes: Int
  ) {
    var covered: KeyRangeSet = KeyRangeSet()
    covered.insert(ranges)
    self.covered = covered
    self.ranges = covered.ranges
    self.cluster = cluster
    trees = Trees()
    history = ReplicaHistory(
      startingWith: trees.write(items, to: nil, at: revision), capacity: historyBytes)
    hub = WatchHub(store: history)
  }

  package var revision: Revision { history.revision }
  package var newest: ReplicaState { history.newest }

  /// The first revision from which a watch can start.
  package var oldestEvents: Revision { history.oldestEvents }

  package func covers(_ range: KeyRange) -> Bool { covered.covers(range) }

  /// Returns the keys at a revision; nil if it is not in the history.
  package func state(at revision: Revision) -> ReplicaState? { history.state(at: revision) }

  /// Applies whole revisions, and publishes them to the watches.
  ///
  /// - Parameter batches: all changes after `revision` and up to `last`, ascending.
  package func apply(_ batches: [ReplicaBatch], through last: Revision) {
    var state: ReplicaState = newest
    precondition(last > state.revision, "a replica only moves forward")
    var steps: [ReplicaHistory.Step] = []
    for batch in batches {
      precondition(batch.revision > state.revision && batch.revision <= last, "revisions ascend")
      let events: [KeyEvent] = batch.changes.map { change in
        let key: Key = change.item.key
        return KeyEvent(
          change.isDeletion ? .delete(key, at: batch.revision) : .put(change.item),
          previous: state.item(key)?.item)
      }
      state = trees.write(batch.changes, to: state, at: batch.revision)
      steps.append(ReplicaHistory.Step(state: state, events: events))
    }
    history.append(steps, through: last)
    var published: [EventBatch] = steps.map {
      EventBatch(revision: $0.state.revision, events: $0.events)
    }
    if state.revision < last { published.append(EventBatch(revision: last, events: [])) }
    hub.publish(batches: published)
  }

  /// Replaces keys without a revision or an event, as when a withheld secret has become known.
  package func amend(_ items: [ReplicaItem]) {
    guard !items.isEmpty else { return }
    let state: ReplicaState = newest
    history.replaceNewest(with: trees.write(items, to: state, at: state.revision))
  }

  /// Drops the revisions that the cluster has compacted.
  package func compact(at revision: Revision) { history.compact(at: revision) }
}
