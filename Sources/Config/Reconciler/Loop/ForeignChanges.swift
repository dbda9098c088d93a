import Synchronization

/// Revisions of key changes that are not known to be the reconciler's own.
final class ForeignChanges: Sendable {
  private struct State {
    var seen: Set<Int64> = []
    var own: [Int64] = []
    var unknown: Int64 = 0
  }

  private let state = Mutex(State())
  private let limit: Int

  init(limit: Int) { self.limit = limit }

  /// Adds a change, unless it is the reconciler's own.
  ///
  /// - Parameter revision: 0 if changes may have been missed.
  func add(_ revision: Int64) {
    state.withLock { state in
      // Each missed change gets a mark of its own, so that one noted during a comparison of the
      // keys outlasts it.
      if revision == 0 { state.unknown -= 1 }
      let mark = revision == 0 ? state.unknown : revision
      guard !state.own.contains(mark) else { return }
      // Beyond the limit, only the fact that there are changes matters. One mark stands for all.
      if state.seen.count >= limit {
        state.unknown -= 1
        state.seen = [state.unknown]
      } else {
        state.seen.insert(mark)
      }
    }
  }

  /// Notes that changes may have been missed, and forgets the own revisions. The watch may go on in
  /// a cluster restored from a backup, where the same revisions are the work of other clients.
  func startOver() {
    state.withLock { $0.own = [] }
    add(0)
  }

  /// Removes the revisions that a run of this reconciler created.
  func forget(own: [Int64]) {
    state.withLock { state in
      state.own = (state.own + own).suffix(limit)
      state.seen.subtract(state.own)
    }
  }

  /// Removes the changes that a comparison of the keys has covered.
  func forget(_ revisions: Set<Int64>) { state.withLock { $0.seen.subtract(revisions) } }

  var seen: Set<Int64> { state.withLock { $0.seen } }
}
