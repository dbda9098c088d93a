/// A set of keys, made of ranges.
///
/// The ranges are stored in runs. Within a run they are sorted and do not overlap. Runs of similar
/// size are merged, which keeps their number small.
///
/// - Complexity: adding *m* ranges takes O(*m* log *m*), and the same again each time the set
///   doubles in size. Looking up a key takes O(log² *n*).
struct KeyRangeSet {
  private struct Span {
    var start: Key
    /// The first key after the span; nil if the span has no end.
    var end: Key?
  }

  private var runs: [[Span]] = []

  var isEmpty: Bool { runs.isEmpty }

  mutating func insert(_ ranges: [KeyRange]) {
    add(KeyRangeSet.disjoint(ranges.compactMap(KeyRangeSet.span)))
  }

  private static func span(_ range: KeyRange) -> Span? {
    switch range {
    case .single(let key): Span(start: key, end: Key(key.bytes + [0]))
    case .between(let start, let end): start < end ? Span(start: start, end: end) : nil
    case .from(let start): Span(start: start, end: nil)
    }
  }

  mutating func formUnion(_ other: KeyRangeSet) {
    for run in other.runs { add(run) }
  }

  private mutating func add(_ run: [Span]) {
    guard !run.isEmpty else { return }
    var run = run
    while let last = runs.last, last.count <= 2 * run.count {
      runs.removeLast()
      run = KeyRangeSet.disjoint(last + run)
    }
    runs.append(run)
  }

  private static func disjoint(_ spans: [Span]) -> [Span] {
    var result: [Span] = []
    for span in spans.sorted(by: { $0.start < $1.start }) {
      guard let last = result.last, last.end.map({ span.start <= $0 }) ?? true else {
        result.append(span)
        continue
      }
      guard let end = last.end, let other = span.end else {
        result[result.count - 1].end = nil
        continue
      }
      result[result.count - 1].end = max(end, other)
    }
    return result
  }

  func contains(_ key: Key) -> Bool {
    runs.contains { run in
      guard let span = KeyRangeSet.lastSpan(of: run, from: key) else { return false }
      return span.end.map { key < $0 } ?? true
    }
  }

  /// Returns true if the ranges of a single `insert` cover `range` together. If only several
  /// inserts do, the result may be false. For an empty range, returns true if the set contains its
  /// start.
  func covers(_ range: KeyRange) -> Bool {
    guard let wanted = KeyRangeSet.span(range) else { return contains(range.start) }
    return runs.contains { run in
      guard let span = KeyRangeSet.lastSpan(of: run, from: wanted.start) else { return false }
      guard let end = span.end else { return true }
      return wanted.end.map { $0 <= end } ?? false
    }
  }

  /// The ranges, ascending, which must come from a single `insert`.
  var ranges: [KeyRange] {
    (runs.first ?? []).map { span in
      guard let end: Key = span.end else { return .from(span.start) }
      return end.bytes == span.start.bytes + [0] ? .single(span.start) : .between(span.start, end)
    }
  }

  /// The gaps between the ranges, which must come from a single `insert`. A gap goes from `start`
  /// on to before `end`; nil means that it has no end.
  var gaps: [(start: Key, end: Key?)] {
    guard let run = runs.first else { return [(Key([]), nil)] }
    var gaps: [(start: Key, end: Key?)] = []
    var start: Key? = Key([])
    for span in run {
      if let start, start < span.start { gaps.append((start, span.start)) }
      start = span.end
    }
    if let start { gaps.append((start, nil)) }
    return gaps
  }

  /// Returns the last span of a run that begins at or before `key`; nil if there is none.
  private static func lastSpan(of run: [Span], from key: Key) -> Span? {
    var (low, high) = (0, run.count)
    while low < high {
      let middle = (low + high) / 2
      if run[middle].start <= key { low = middle + 1 } else { high = middle }
    }
    return low > 0 ? run[low - 1] : nil
  }
}
