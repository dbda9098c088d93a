/// The watched ranges of all streams, with one entry for each distinct range.
///
/// - Complexity: adding or removing a watch takes O(1), or O(log *n*) for the only watch of one of *n* ranges.
struct Subscriptions<Stream: Identifiable & Sendable>: Sendable where Stream.ID: Sendable {
  private struct Audience: Sendable {
    let range: KeyRange
    var streams: DenseSet<Stream> = DenseSet()
    /// The number of watches that each stream has on the range.
    var shares: [Stream.ID: Int] = [:]
    var watches: Int = 0
  }

  /// The number of watches on all ranges.
  private(set) var watches: Int = 0
  private var index: WatchIndex = WatchIndex()
  private var ids: [KeyRange: WatchID] = [:]
  private var audiences: [WatchID: Audience] = [:]
  private var lastID: WatchID = 0

  /// The number of distinct ranges.
  var ranges: Int { ids.count }

  mutating func add(_ range: KeyRange, of stream: Stream) {
    if ids[range] == nil {
      lastID += 1
      ids[range] = lastID
      audiences[lastID] = Audience(range: range)
      index.insert(range, lastID)
    }
    guard let id: WatchID = ids[range] else { return }
    audiences[id]?.streams.insert(stream)
    audiences[id]?.shares[stream.id, default: 0] += 1
    audiences[id]?.watches += 1
    watches += 1
  }

  /// - Precondition: the stream has a watch on the range.
  mutating func remove(_ range: KeyRange, of stream: Stream.ID) {
    guard let id: WatchID = ids[range], let share: Int = audiences[id]?.shares[stream] else {
      preconditionFailure("the stream does not watch the range")
    }
    audiences[id]?.shares[stream] = share > 1 ? share - 1 : nil
    audiences[id]?.watches -= 1
    watches -= 1
    if share == 1 { audiences[id]?.streams.remove(stream) }
    guard audiences[id]?.watches == 0 else { return }
    ids[range] = nil
    audiences[id] = nil
    index.remove(range, id)
  }

  /// Returns the number of watches whose range contains the key.
  func watches(wanting key: Key) -> Int {
    var count: Int = 0
    index.forEach(wanting: key) { count += audiences[$0]?.watches ?? 0 }
    return count
  }

  /// Returns the ranges that contain a changed key, and their streams. A stream appears once for each range.
  func touched(by batches: [EventBatch]) -> (ranges: Set<KeyRange>, streams: [Stream]) {
    var found: Set<WatchID> = []
    for batch in batches {
      for event in batch.events where found.count < audiences.count {
        index.forEach(wanting: event.key) { found.insert($0) }
      }
    }
    let touched: [Audience] = found.sorted().compactMap { audiences[$0] }
    return (Set(touched.map(\.range)), touched.flatMap(\.streams.elements))
  }
}
