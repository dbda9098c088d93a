import Store

/// The responses that carry the events of some deliveries on one stream of watches.
///
/// A change often goes to many watches of a stream, whose responses differ in the id alone. So the
/// parts of the last responses are kept.
struct EventResponses {
  private struct Last {
    var history: EventHistory
    var delivery: WatchRequest.Delivery
    var header: [UInt8]
    /// The encoded events of each response.
    var parts: [[UInt8]]
  }

  private let encoder: EventEncoder
  private let header: (_ revision: Int64) -> [UInt8]
  private var last: Last?

  /// - Parameter header: returns the bytes of a response's header.
  init(encoder: EventEncoder, header: @escaping (_ revision: Int64) -> [UInt8]) {
    self.encoder = encoder
    self.header = header
  }

  /// Returns the responses that tell a watch of the events, in order.
  mutating func responses(
    to id: WatchID, with history: EventHistory, _ delivery: WatchRequest.Delivery
  ) throws -> [[UInt8]] {
    let found = try last(history, delivery)
    return found.parts.enumerated().map { number, events in
      [UInt8](
        watch: id, header: found.header, isFragment: number < found.parts.count - 1, events: events)
    }
  }

  private mutating func last(
    _ history: EventHistory, _ delivery: WatchRequest.Delivery
  ) throws -> Last {
    if let last, last.delivery == delivery, last.history == history { return last }
    // With the last part, the client has all events up to this revision and can continue after it.
    // etcd sends the store's current revision, which may lie further ahead.
    let new = Last(
      history: history, delivery: delivery,
      header: header(history.through.rawValue),
      parts: try parts(of: history, delivery))
    last = new
    return new
  }

  private func parts(of history: EventHistory, _ delivery: WatchRequest.Delivery) throws
    -> [[UInt8]]
  {
    var events: [KeyEvent] { history.batches.flatMap(\.events) }
    if delivery == .fragments, history.byteCount > WatchLimits.togetherBytes {
      return try EventResponses.fragments(of: events).map(encoder.encode)
    }
    return [try history.encoding?.bytes { try encoder.encode(events) } ?? encoder.encode(events)]
  }

  /// Splits events into parts of at most `WatchLimits.togetherBytes`; a larger event is a part of
  /// its own. Only the events of a single revision can need several parts.
  private static func fragments(of events: [KeyEvent]) -> [[KeyEvent]] {
    var parts: [[KeyEvent]] = []
    var start = 0
    var bytes = 0
    for (index, event) in events.enumerated() {
      let size = event.byteCount
      if index > start, bytes + size > WatchLimits.togetherBytes {
        parts.append(Array(events[start..<index]))
        start = index
        bytes = 0
      }
      bytes += size
    }
    parts.append(Array(events[start...]))
    return parts
  }
}
