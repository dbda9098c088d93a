/// Revisions that are published together. Their keys are sorted once, so that each of thousands of streams finds its
/// few revisions without looking at the others.
struct RevisionRun: Sendable {
  let batches: [EventBatch]
  /// Each changed key with the place of its revision, ascending by key; empty if sorting does not pay.
  private var changes: [(key: Key, place: Int)] = []

  init(_ batches: [EventBatch], forStreams streams: Int) {
    self.batches = batches
    guard batches.count > 1, streams > 1 else { return }
    for (place, batch) in batches.enumerated() { changes += batch.events.map { ($0.key, place) } }
    changes.sort { $0.key < $1.key }
  }

  /// Returns, in their order, at least all revisions that change a key of the ranges.
  func batches(touching ranges: some Collection<KeyRange>) -> [EventBatch] {
    guard !changes.isEmpty, ranges.count < batches.count else { return batches }
    var places: Set<Int> = []
    for range in ranges {
      let first = changes.partitioningIndex { $0.key >= range.start }
      for change in changes[first...].prefix(while: { range.contains($0.key) }) {
        places.insert(change.place)
      }
    }
    return places.sorted().map { batches[$0] }
  }
}
