import Synchronization

/// Revisions that are published together. The events of a range are selected once, and all of its watches share
/// them and their encoding.
final class RevisionRun: Sendable {
  /// The parts of a request that decide which events it gets.
  private struct Interest: Hashable {
    var range: KeyRange
    var wantsPrevious: Bool
    var filters: Set<WatchRequest.Filter>
  }

  private struct Position: Comparable {
    var batch: Int
    var event: Int

    static func < (one: Position, other: Position) -> Bool {
      (one.batch, one.event) < (other.batch, other.event)
    }
  }

  private struct State {
    var selections: [Interest: [EventHistory]] = [:]
    /// The newest selection, which is found without hashing the range.
    var last: (interest: Interest, selection: [EventHistory])?
    /// The positions of all events, ascending by key; nil until they are needed.
    var byKey: [Position]?
  }

  /// Number of ranges above which sorting the events costs less than scanning them for each range.
  private static let scannedRanges: Int = 8

  let batches: [EventBatch]
  /// The watched ranges that contain a changed key.
  let touched: Set<KeyRange>
  private let state: Mutex<State> = Mutex(State())

  init(_ batches: [EventBatch], touching touched: Set<KeyRange>) {
    self.batches = batches
    self.touched = touched
  }

  /// Returns one history for each revision with events that the request wants, ascending.
  func histories(for request: WatchRequest) -> [EventHistory] {
    let interest: Interest = Interest(
      range: request.range, wantsPrevious: request.wantsPrevious, filters: request.filters)
    return state.withLock { state in
      if let last = state.last, last.interest == interest { return last.selection }
      if let known: [EventHistory] = state.selections[interest] { return known }
      let candidates: [EventBatch] =
        touched.count > RevisionRun.scannedRanges ? batches(in: request.range, &state) : batches
      let selection: [EventHistory] = candidates.compactMap { batch in
        let events: [KeyEvent] = request.select(batch.events)
        return events.isEmpty
          ? nil : EventHistory(sharing: EventBatch(revision: batch.revision, events: events))
      }
      state.selections[interest] = selection
      state.last = (interest, selection)
      return selection
    }
  }

  private func batches(in range: KeyRange, _ state: inout State) -> [EventBatch] {
    let byKey: [Position] = state.byKey ?? positionsByKey()
    state.byKey = byKey
    let first: Int = byKey.partitioningIndex { event(at: $0).key >= range.start }
    var found: [EventBatch] = []
    for position in byKey[first...].prefix(while: { range.contains(event(at: $0).key) }).sorted() {
      let revision: Revision = batches[position.batch].revision
      if found.last?.revision != revision {
        found.append(EventBatch(revision: revision, events: []))
      }
      found[found.count - 1].events.append(event(at: position))
    }
    return found
  }

  private func positionsByKey() -> [Position] {
    var keyed: [(key: Key, position: Position)] = []
    for (number, batch) in batches.enumerated() {
      for (index, event) in batch.events.enumerated() {
        keyed.append((event.key, Position(batch: number, event: index)))
      }
    }
    return keyed.sorted { $0.key < $1.key }.map(\.position)
  }

  private func event(at position: Position) -> KeyEvent {
    batches[position.batch].events[position.event]
  }
}
