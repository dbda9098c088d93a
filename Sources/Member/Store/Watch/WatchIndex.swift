/// An index that finds the watches for a key.
///
/// - Complexity: a lookup takes O(log *n* + *m*) for *m* watches if no range lies inside another.
///   If a long range contains the key, the lookup also examines all ranges that begin between the
///   start of that range and the key. Adding or removing a watch takes O(*n*), and so does the
///   first lookup after it.
struct WatchIndex: Sendable {
  private struct Span: Sendable {
    var start: Key
    /// The first key after the span; nil if the span has no end.
    var end: Key?
    var id: WatchID
  }

  private var single: [Key: [WatchID]] = [:]
  /// The ranges of more than one key, ascending by start and id.
  private var spans: [Span] = []
  /// The largest end among each span and those before it; nil if one of them has no end. It may be
  /// shorter than `spans`: a lookup computes what is missing.
  private var reach: [Key?] = []

  mutating func insert(_ range: KeyRange, _ id: WatchID) {
    if case .single(let key) = range { return single[key, default: []].append(id) }
    let span = WatchIndex.span(range, id)
    let place = position(of: span)
    spans.insert(span, at: place)
    // The next lookup computes the removed part again.
    reach.removeSubrange(min(place, reach.count)...)
  }

  mutating func remove(_ range: KeyRange, _ id: WatchID) {
    if case .single(let key) = range {
      single[key]?.removeAll { $0 == id }
      if single[key]?.isEmpty == true { single[key] = nil }
      return
    }
    let place = position(of: WatchIndex.span(range, id))
    guard place < spans.count, spans[place].id == id else { return }
    spans.remove(at: place)
    reach.removeSubrange(min(place, reach.count)...)
  }

  mutating func removeAll() { self = WatchIndex() }

  /// Calls `body` with each watch whose range contains the key, in any order.
  mutating func forEach(wanting key: Key, _ body: (WatchID) -> Void) {
    for id in single[key] ?? [] { body(id) }
    extendReach()
    // Only spans that begin at or before the key can contain it.
    var place = spans.partitioningIndex { $0.start > key }
    while place > 0 {
      place -= 1
      if let furthest = reach[place], furthest <= key { return }
      if spans[place].end.map({ key < $0 }) ?? true { body(spans[place].id) }
    }
  }

  private mutating func extendReach() {
    while reach.count < spans.count {
      let end = spans[reach.count].end
      guard let last = reach.last else {
        reach.append(end)
        continue
      }
      if let last, let end { reach.append(max(last, end)) } else { reach.append(nil) }
    }
  }

  private func position(of span: Span) -> Int {
    spans.partitioningIndex { ($0.start, $0.id) >= (span.start, span.id) }
  }

  private static func span(_ range: KeyRange, _ id: WatchID) -> Span {
    switch range {
    case .single(let key): Span(start: key, end: Key(key.bytes + [0]), id: id)
    case .between(let start, let end): Span(start: start, end: end, id: id)
    case .from(let start): Span(start: start, end: nil, id: id)
    }
  }
}

extension Array {
  /// Returns the index of the first element that satisfies `isAfter`, or `count` if there is none.
  /// If an element satisfies it, all later ones must satisfy it, too.
  func partitioningIndex(where isAfter: (Element) -> Bool) -> Int {
    var (low, high) = (0, count)
    while low < high {
      let middle = (low + high) / 2
      if isAfter(self[middle]) { high = middle } else { low = middle + 1 }
    }
    return low
  }
}
