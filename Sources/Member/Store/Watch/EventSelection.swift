/// An event of a published revision, by its place there, and a watch whose range contains its key.
struct WantedEvent: Comparable {
  var watch: WatchID
  var place: Int

  static func < (one: WantedEvent, other: WantedEvent) -> Bool {
    (one.watch, one.place) < (other.watch, other.place)
  }
}

/// The events of a published revision, as each watch wants them. If successive watches want the
/// same events in the same form, they share one copy, which is then encoded once.
struct EventSelection {
  private struct Last {
    var events: ArraySlice<WantedEvent>
    var request: WatchRequest
    var history: EventHistory?
  }

  private let batch: EventBatch
  private var last: Last?

  init(of batch: EventBatch) { self.batch = batch }

  /// Returns the events without those that the request excludes; nil if none is left.
  mutating func history(
    of events: ArraySlice<WantedEvent>, for request: WatchRequest
  ) -> EventHistory? {
    if let last, last.request.wantsPrevious == request.wantsPrevious,
      last.request.filters == request.filters,
      last.events.elementsEqual(events, by: { $0.place == $1.place })
    {
      return last.history
    }
    let selected = events.compactMap { request.filter(batch.events[$0.place]) }
    let history =
      selected.isEmpty
      ? nil
      : EventHistory(
        batches: [EventBatch(revision: batch.revision, events: selected)],
        next: batch.revision.next)
    last = Last(events: events, request: request, history: history)
    return history
  }
}
