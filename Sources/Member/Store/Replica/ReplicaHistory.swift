import DequeModule
import Synchronization

/// The recent revisions of a replica, each with its events and its keys.
final class ReplicaHistory: WatchedStore {
  struct Step: Sendable {
    var state: ReplicaState
    var events: [KeyEvent]

    /// The approximate size of the events, and of the tree's nodes that the revision has copied.
    var byteCount: Int {
      let copied: Int = min(events.count * KeyLeaf.fullBytes, state.byteCount)
      return events.reduce(copied + KeyLeaf.fullBytes) { $0 + $1.byteCount }
    }
  }

  private struct State {
    /// The revisions that changed a key, ascending. The events of the first are not served.
    var steps: Deque<Step>
    var revision: Revision
    /// The size of all steps but the first.
    var byteCount: Int = 0
    var compactRevision: Revision = Revision(0)

    var newest: ReplicaState { at(revision, step: steps.count - 1) }

    var oldestEvents: Revision { max(steps[0].state.revision.next, compactRevision) }

    mutating func dropOldest() -> Step {
      let oldest: Step = steps.removeFirst()
      byteCount -= steps[0].byteCount
      return oldest
    }

    func at(_ revision: Revision, step: Int) -> ReplicaState {
      var found: ReplicaState = steps[step].state
      found.revision = revision
      return found
    }

    /// Returns the index of the first step after a revision.
    func step(after revision: Revision) -> Int {
      var bounds: Range<Int> = 0..<steps.count
      while !bounds.isEmpty {
        let middle: Int = (bounds.lowerBound + bounds.upperBound) / 2
        let isLater: Bool = steps[middle].state.revision > revision
        bounds = isLater ? bounds.lowerBound..<middle : middle + 1..<bounds.upperBound
      }
      return bounds.lowerBound
    }
  }

  private let capacity: Int
  private let state: Mutex<State>

  /// - Parameter capacity: the size above which the oldest revisions are dropped.
  init(startingWith first: ReplicaState, capacity: Int) {
    self.capacity = capacity
    state = Mutex(State(steps: [Step(state: first, events: [])], revision: first.revision))
  }

  var revision: Revision { state.withLock { $0.revision } }
  var newest: ReplicaState { state.withLock { $0.newest } }
  var oldestEvents: Revision { state.withLock { $0.oldestEvents } }
  /// A replica has no users. Its relay checks the callers.
  var auth: AuthState { AuthState(version: .initial) }

  /// Returns the keys at a revision; nil if it is not in the history.
  func state(at revision: Revision) -> ReplicaState? {
    state.withLock { state in
      let next: Int = state.step(after: revision)
      guard next > 0, revision >= state.compactRevision, revision <= state.revision else {
        return nil
      }
      return state.at(revision, step: next - 1)
    }
  }

  func append(_ steps: [Step], through revision: Revision) {
    let dropped: [Step] = state.withLock { state in
      state.steps += steps
      state.revision = revision
      state.byteCount += steps.reduce(0) { $0 + $1.byteCount }
      var dropped: [Step] = []
      // The newest events stay whatever their size, since a watch may be about to read them.
      while state.byteCount > capacity, state.steps.count > 2 {
        dropped.append(state.dropOldest())
      }
      return dropped
    }
    // Freeing old keys takes time, so it happens outside the lock.
    withExtendedLifetime(dropped) {}
  }

  /// Replaces the newest keys without a new revision.
  func replaceNewest(with amended: ReplicaState) {
    state.withLock { state in
      let last: Int = state.steps.count - 1
      var step: Step = state.steps[last]
      let before: Int = step.byteCount
      step.state = amended
      step.state.revision = state.steps[last].state.revision
      state.steps[last] = step
      if last > 0 { state.byteCount += step.byteCount - before }
    }
  }

  func compact(at revision: Revision) {
    state.withLock { state in
      state.compactRevision = max(state.compactRevision, revision)
      while state.steps.count > 1, state.steps[1].state.revision < revision {
        _ = state.dropOldest()
      }
    }
  }

  func events(
    in range: KeyRange, from start: Revision, withPrevious: Bool, maximumBytes: Int
  ) throws -> EventHistory {
    let (steps, newest): ([Step], Revision) = try state.withLock { state in
      let oldest: Revision = state.oldestEvents
      // Revision 1 has no events.
      guard max(start, Revision.initial.next) >= oldest, start >= state.compactRevision else {
        throw StoreError.compacted(oldest: oldest)
      }
      let first: Int = max(1, state.step(after: Revision(start.rawValue - 1)))
      let end: Int = min(state.steps.count, first + WatchLimits.togetherRevisions)
      let through: Revision =
        end < state.steps.count ? state.steps[end - 1].state.revision : state.revision
      return (Array(state.steps[first..<end]), through)
    }
    var batches: [EventBatch] = []
    var bytes: Int = 0
    for step in steps {
      if bytes > maximumBytes { return EventHistory(batches: batches, next: step.state.revision) }
      let events: [KeyEvent] = step.events.filter { range.contains($0.key) }
      guard !events.isEmpty else { continue }
      batches.append(EventBatch(revision: step.state.revision, events: events))
      bytes += batches[batches.count - 1].byteCount
    }
    return EventHistory(batches: batches, next: max(start, newest.next))
  }
}
