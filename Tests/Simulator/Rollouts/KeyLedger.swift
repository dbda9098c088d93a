import Store
import StoreModel

/// The keys of a store as of its latest revision. The checks of rollouts see every revision here,
/// and the watches of simulated processes are served from it.
// Unchecked: a simulation runs in one thread.
final class KeyLedger: @unchecked Sendable {
  /// A put, or a deletion if `item` is nil.
  struct Change {
    var key: [UInt8]
    var item: StoredItem?
  }

  typealias Event = (revision: Int64, keys: [[UInt8]])

  private struct Watch {
    var number: Int
    var prefixes: [[UInt8]]
    var events: AsyncStream<Event>.Continuation
  }

  private(set) var revision: Int64 = 1
  /// Called after each revision.
  var observe: (([Change]) -> Void)?
  private var sorted: [StoredItem] = []
  private var watches: [Watch] = []
  private var watchCount: Int = 0

  func item(_ key: [UInt8]) -> StoredItem? {
    let index: Int = position(of: key)
    return index < sorted.count && sorted[index].key == key ? sorted[index] : nil
  }

  func item(_ key: String) -> StoredItem? { item(Array(key.utf8)) }

  func items(in span: KeySpan) -> [StoredItem] {
    let start: Int = position(of: span.start)
    return Array(sorted[start..<max(start, span.end.map(position) ?? sorted.count)])
  }

  func items(under prefix: String) -> [StoredItem] { items(in: KeySpan(prefix: prefix.utf8)) }

  func apply(_ changes: [Change], at revision: Int64) {
    self.revision = revision
    for change in changes {
      let index: Int = position(of: change.key)
      let exists: Bool = index < sorted.count && sorted[index].key == change.key
      sorted.replaceSubrange(index..<index + (exists ? 1 : 0), with: change.item.map { [$0] } ?? [])
    }
    observe?(changes)
    for watch in watches {
      let keys: [[UInt8]] = changes.map(\.key).filter { key in
        watch.prefixes.contains { key.starts(with: $0) }
      }
      if !keys.isEmpty { watch.events.yield((revision, keys)) }
    }
  }

  /// Passes each later change under the prefixes to `deliver`, until that throws or the task is
  /// cancelled. The first event has revision 0, as that of a new watch of a `ConfigTarget`.
  func watch(under prefixes: [String], _ deliver: (Event) async throws -> Void) async throws {
    // The length of a seed bounds the buffer.
    let (events, continuation) = AsyncStream.makeStream(of: Event.self, bufferingPolicy: .unbounded)
    watchCount += 1
    let number: Int = watchCount
    watches.append(
      Watch(number: number, prefixes: prefixes.map { Array($0.utf8) }, events: continuation))
    defer { watches.removeAll { $0.number == number } }
    continuation.yield((0, []))
    for await event in events { try await deliver(event) }
    throw CancellationError()
  }

  /// Returns the index of the first key that does not precede `key`.
  private func position(of key: [UInt8]) -> Int {
    var low: Int = 0
    var high: Int = sorted.count
    while low < high {
      let middle: Int = (low + high) / 2
      if sorted[middle].key.lexicographicallyPrecedes(key) {
        low = middle + 1
      } else {
        high = middle
      }
    }
    return low
  }
}

extension KeyLedger.Change {
  init(_ event: KeyEvent) {
    self.init(key: event.key.bytes)
    if case .put(let stored) = event.change { item = StoredItem(stored) }
  }
}
