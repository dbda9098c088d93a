/// The id of a watch, unique within its stream.
package typealias WatchID = Int64

/// A client's request for a watch.
package struct WatchRequest: Hashable, Sendable {
  package enum Filter: Hashable, Sendable { case noPut, noDelete }
  /// The way to deliver a revision that is too large for one response: whole, or in fragments.
  package enum Delivery: Hashable, Sendable { case whole, fragments }
  package var range: KeyRange
  /// The first revision to deliver, past or future; nil for the next change.
  package var start: Revision?
  package var wantsPrevious: Bool
  package var filters: Set<Filter>
  package var delivery: Delivery
  /// True if the client wants to hear from time to time that the watch has missed nothing.
  package var wantsProgress: Bool

  package init(
    _ range: KeyRange, from start: Revision? = nil, wantsPrevious: Bool = false,
    filters: Set<Filter> = [], delivery: Delivery = .whole, wantsProgress: Bool = false
  ) {
    self.range = range
    self.start = start
    self.wantsPrevious = wantsPrevious
    self.filters = filters
    self.delivery = delivery
    self.wantsProgress = wantsProgress
  }

  /// Returns the events that the client wants.
  func select(_ events: [KeyEvent]) -> [KeyEvent] {
    events.compactMap { range.contains($0.key) ? filter($0) : nil }
  }

  /// Returns an event of the watched range as the client wants it; nil if a filter excludes it.
  func filter(_ event: KeyEvent) -> KeyEvent? {
    switch event.change {
    case .put: if filters.contains(.noPut) { return nil }
    case .delete: if filters.contains(.noDelete) { return nil }
    }
    return wantsPrevious ? event : KeyEvent(event.change, previous: nil)
  }
}

/// A message from a stream to its client.
package enum WatchDelivery: Sendable {
  /// The watch was created at a revision. This comes before all other messages of the watch.
  case created(WatchID, at: Revision)
  /// A watch was refused, for the given reason.
  case refused(String)
  /// The watch was ended by `cancel`: the client asked for that, or may no longer read the range.
  case cancelled(WatchID)
  /// All events of some revisions for the watch: of one revision when it is published, or of
  /// several that the watch had missed.
  case events(WatchID, EventHistory, WatchOrigin)
  /// The watch has ended, because revisions that it had not delivered yet were compacted.
  case compacted(WatchID, oldest: Revision)
  /// Every watch of the stream was sent all its events up to this revision.
  case progress(Revision)
  /// The watch was sent all its events up to this revision.
  case upToDate(WatchID, Revision)
  /// An encoded response for a watch that a relay has forwarded.
  case forwarded([UInt8])
}

/// The watch to which an event belongs. The id is not enough, because a newer watch may have taken
/// it over.
package struct WatchOrigin: Hashable, Sendable {
  package var request: WatchRequest
  /// A number that no other watch of the stream ever has.
  package var number: UInt64
}

package enum WatchLimits {
  /// The maximum number of deliveries that wait on a stream. If a client sends another request
  /// beyond that, its stream ends with an error, because it does not read the answers.
  package static let pendingDeliveries = 100_000
  /// The approximate size of events that may wait on a stream, in bytes. Beyond that, its watches
  /// drop new events and read them from the store later.
  package static let pendingBytes = 8 << 20
  /// The approximate size of events that a watch reads from the store at a time, in bytes.
  package static let catchUpBytes = 1 << 20
  /// The maximum number of missed revisions in one delivery, as in etcd. More revisions take
  /// several deliveries.
  package static let togetherRevisions = 1000
  /// The maximum size of the events in a delivery of several revisions, in bytes. It is about
  /// etcd's request limit, so that clients with gRPC's default limit accept the response. A larger
  /// revision is delivered alone: whole, or in fragments if the client asked for them.
  package static let togetherBytes = 1_500_000
}
