import Synchronization

/// A table of results by name, each with the source that it was made from. A result is used again while
/// its source is the same.
final class CacheTable<Name: Hashable & Sendable, Source: Hashable & Sendable, Value: Sendable>:
  Sendable
{
  private struct Made: Sendable {
    var source: Source
    var value: Value
  }

  /// Estimated size of an entry, in addition to the size that the caller gives.
  private static var entryBytes: Int { 512 }

  private let made = Mutex(Generations<Name, Made>())

  var count: Int { made.withLock { $0.count } }

  /// Returns the result of a name and source, or makes it. Without a name or a source it is not kept.
  ///
  /// - Parameter isLasting: returns false for a result that the next attempt may change, as for an
  ///   unreadable file. It is not kept.
  func value(
    _ name: Name?, of source: Source?, bytes: Int = 0, isLasting: (Value) -> Bool = { _ in true },
    _ make: () -> Value
  ) -> Value {
    guard let name, let source else { return make() }
    if let known = find(name, of: source) { return known }
    let value = make()
    if isLasting(value) { insert(value, for: name, of: source, bytes: bytes) }
    return value
  }

  func find(_ name: Name, of source: Source) -> Value? {
    guard let known = made.withLock({ $0.find(name) }), known.source == source else { return nil }
    return known.value
  }

  func insert(_ value: Value, for name: Name, of source: Source, bytes: Int = 0) {
    made.withLock {
      $0.insert(Made(source: source, value: value), for: name, bytes: bytes + Self.entryBytes)
    }
  }

  func removeAll(where isUseless: (Source, Value) -> Bool) {
    made.withLock { $0.removeAll { isUseless($0.source, $0.value) } }
  }
}
