/// An immutable map, sorted by key, whose versions share their common parts.
///
/// The elements lie in immutable chunks. `applying` copies only the chunks that change, so two
/// versions can be compared without visiting the chunks that they share. The type is inlinable
/// because the compiler looks up millions of keys, and unspecialized generic code is slow.
@frozen
public struct SortedMap<Key: Comparable & Sendable, Value: Sendable>: Sendable {
  public typealias Element = (key: Key, value: Value)

  @usableFromInline
  final class Chunk: Sendable {
    /// The keys, ascending and never empty.
    @usableFromInline let keys: [Key]
    @usableFromInline let values: [Value]

    @inlinable
    init(keys: [Key], values: [Value]) {
      self.keys = keys
      self.values = values
    }

    @inlinable
    init(_ elements: some Collection<Element>) {
      keys = elements.map(\.key)
      values = elements.map(\.value)
    }
  }

  /// The number of elements in a new chunk. A chunk that reaches twice that size is split.
  /// Every commit copies and compares a few whole chunks, so they are small.
  @inlinable static var chunkSize: Int { 64 }

  @usableFromInline let chunks: [Chunk]
  public let count: Int

  @inlinable
  init(_ chunks: [Chunk], count: Int) {
    self.chunks = chunks
    self.count = count
  }

  /// Creates a map. If several elements have the same key, the first one is kept.
  ///
  /// - Complexity: O(*n* log *n*), or O(*n*) if the elements are already sorted.
  @inlinable
  public init(_ elements: [Element]) {
    var sorted = elements
    if !SortedMap.isAscending(sorted) {
      // Swift's sort is stable, so the first of several elements with one key stays first.
      sorted.sort { $0.key < $1.key }
      if !SortedMap.isAscending(sorted) { sorted = SortedMap.unique(sorted) }
    }
    self.init(SortedMap.cut(sorted), count: sorted.count)
  }

  /// Creates a map without copying each value several times.
  ///
  /// - Parameter value: returns the value for the key at an index.
  /// - Precondition: the keys are strictly ascending.
  @inlinable
  package init(ascending keys: [Key], value: (Int) -> Value) {
    let chunks: [Chunk] = stride(from: 0, to: keys.count, by: Self.chunkSize).map { start in
      let range: Range<Int> = start..<Swift.min(start + Self.chunkSize, keys.count)
      return Chunk(keys: Array(keys[range]), values: range.map(value))
    }
    self.init(chunks, count: keys.count)
  }

  /// Joins maps without copying their elements.
  ///
  /// - Precondition: all keys of each map are less than those of the next.
  @inlinable
  package init(joining parts: [SortedMap]) {
    self.init(parts.flatMap(\.chunks), count: parts.reduce(0) { $0 + $1.count })
  }

  @inlinable
  static func isAscending(_ elements: [Element]) -> Bool {
    elements.indices.dropFirst().allSatisfy { elements[$0 - 1].key < elements[$0].key }
  }

  @inlinable
  static func unique(_ sorted: [Element]) -> [Element] {
    var unique: [Element] = []
    for element in sorted where unique.last?.key != element.key { unique.append(element) }
    return unique
  }

  @inlinable
  public var isEmpty: Bool { count == 0 }

  @inlinable
  static func cut(_ elements: [Element]) -> [Chunk] {
    stride(from: 0, to: elements.count, by: chunkSize).map { start in
      Chunk(elements[start..<Swift.min(start + chunkSize, elements.count)])
    }
  }

  // MARK: - Looking up

  /// - Complexity: O(log *n*).
  @inlinable
  public subscript(_ key: Key) -> Value? {
    let place = place(from: key)
    guard place.chunk < chunks.count, chunks[place.chunk].keys[place.offset] == key else {
      return nil
    }
    return chunks[place.chunk].values[place.offset]
  }

  /// Returns the first element whose key is at least `key`.
  ///
  /// - Complexity: O(log *n*).
  @inlinable
  public func first(from key: Key) -> Element? {
    var elements = elements(from: key)
    return elements.next()
  }

  /// Returns the elements whose keys are at least `key`, in order.
  @inlinable
  public func elements(from key: Key) -> Iterator { Iterator(chunks, place(from: key)) }

  @frozen
  @usableFromInline
  struct Place {
    @usableFromInline var chunk: Int
    @usableFromInline var offset: Int

    @inlinable
    init(chunk: Int, offset: Int) {
      self.chunk = chunk
      self.offset = offset
    }
  }

  @inlinable
  func place(from key: Key) -> Place {
    let chunk = lowest(chunks.count) { chunks[$0].keys[chunks[$0].keys.count - 1] < key }
    guard chunk < chunks.count else { return Place(chunk: chunk, offset: 0) }
    let keys = chunks[chunk].keys
    return Place(chunk: chunk, offset: lowest(keys.count) { keys[$0] < key })
  }

  /// Returns the first index for which `isBelow` is false, by binary search.
  ///
  /// - Precondition: `isBelow` is true for all indices before that one.
  @inlinable
  func lowest(_ count: Int, _ isBelow: (Int) -> Bool) -> Int {
    var (low, high) = (0, count)
    while low < high {
      let middle = (low + high) / 2
      if isBelow(middle) { low = middle + 1 } else { high = middle }
    }
    return low
  }

  // MARK: - Versions

  /// Returns the map with some values changed. A key whose new value is nil is removed.
  ///
  /// - Precondition: `changes` are sorted by key, and no key occurs twice.
  /// - Complexity: O(*n* / 64 + 64 *m*) for *m* changes.
  @inlinable
  public func applying(_ changes: [(key: Key, value: Value?)]) -> SortedMap {
    guard !chunks.isEmpty else {
      return SortedMap(changes.compactMap { change in change.value.map { (change.key, $0) } })
    }
    var made: [Chunk] = []
    made.reserveCapacity(chunks.count + 1)
    var count = count
    var rest = changes[...]
    var next = 0
    var open: [Element] = []
    while let change = rest.first {
      // A key before the first chunk is added to that chunk.
      let holder = Swift.max(lowest(chunks.count) { chunks[$0].keys[0] <= change.key } - 1, next)
      made += chunks[next..<holder]
      next = holder
      repeat {
        let end = next + 1 < chunks.count ? chunks[next + 1].keys[0] : nil
        let own = rest.prefix { change in end.map { change.key < $0 } ?? true }
        rest = rest.dropFirst(own.count)
        count += SortedMap.merge(chunks[next], own, into: &open)
        next += 1
        // A chunk that is less than a quarter full is joined with the next one.
      } while open.count < SortedMap.chunkSize / 4 && next < chunks.count
      made += SortedMap.close(&open)
    }
    made += chunks[next...]
    return SortedMap(made, count: count)
  }

  /// Appends the elements of a chunk, with the changes applied, to `open`.
  ///
  /// - Returns: the number of elements that the map gains; negative if it loses some.
  @inlinable
  static func merge(
    _ chunk: Chunk, _ changes: ArraySlice<(key: Key, value: Value?)>, into open: inout [Element]
  ) -> Int {
    let before = open.count
    var rest = changes
    for (key, value) in zip(chunk.keys, chunk.values) {
      while let change = rest.first, change.key < key {
        if let value = change.value { open.append((change.key, value)) }
        rest = rest.dropFirst()
      }
      guard let change = rest.first, change.key == key else {
        open.append((key, value))
        continue
      }
      if let value = change.value { open.append((key, value)) }
      rest = rest.dropFirst()
    }
    for case (let key, let value?) in rest { open.append((key, value)) }
    return open.count - before - chunk.keys.count
  }

  @inlinable
  static func close(_ open: inout [Element]) -> [Chunk] {
    defer { open = [] }
    if open.isEmpty { return [] }
    return open.count < 2 * chunkSize ? [Chunk(open)] : cut(open)
  }

  /// Visits, in order, each key whose value may differ between the two maps. Keys in shared chunks
  /// are skipped; other keys are visited even if their values are equal.
  ///
  /// - Complexity: O(*n* / 64) plus O(64) for each difference if one map was made from the other;
  ///   otherwise O(*n*).
  @inlinable
  public func differences(
    from old: SortedMap, _ visit: (_ key: Key, _ old: Value?, _ new: Value?) -> Void
  ) {
    var left = Iterator(old.chunks, Place(chunk: 0, offset: 0))
    var right = Iterator(chunks, Place(chunk: 0, offset: 0))
    while true {
      while let shared = right.chunkAtStart, shared === left.chunkAtStart {
        left.skipChunk()
        right.skipChunk()
      }
      // Only keys are compared here, since copying a value may take many retains.
      switch (left.key, right.key) {
      case (nil, nil): return
      case (let before?, let after?) where before == after:
        visit(after, left.value, right.value)
        left.advance()
        right.advance()
      case (let before?, let after) where after.map({ before < $0 }) ?? true:
        visit(before, left.value, nil)
        left.advance()
      case (_, let after?):
        visit(after, nil, right.value)
        right.advance()
      case (_?, nil): return
      }
    }
  }
}

extension SortedMap: Sequence {
  @frozen
  public struct Iterator: IteratorProtocol {
    @usableFromInline let chunks: [Chunk]
    @usableFromInline var place: Place

    @inlinable
    init(_ chunks: [Chunk], _ place: Place) {
      self.chunks = chunks
      self.place = place
    }

    @inlinable
    public mutating func next() -> Element? {
      defer { advance() }
      return peek
    }

    @inlinable
    var peek: Element? {
      guard place.chunk < chunks.count else { return nil }
      let chunk = chunks[place.chunk]
      return (chunk.keys[place.offset], chunk.values[place.offset])
    }

    @inlinable
    var key: Key? { place.chunk < chunks.count ? chunks[place.chunk].keys[place.offset] : nil }

    /// - Precondition: `key` is not nil.
    @inlinable
    var value: Value { chunks[place.chunk].values[place.offset] }

    @inlinable
    mutating func advance() {
      guard place.chunk < chunks.count else { return }
      place.offset += 1
      if place.offset == chunks[place.chunk].keys.count { skipChunk() }
    }

    @inlinable
    mutating func skipChunk() { place = Place(chunk: place.chunk + 1, offset: 0) }

    @inlinable
    var chunkAtStart: Chunk? {
      place.offset == 0 && place.chunk < chunks.count ? chunks[place.chunk] : nil
    }
  }

  @inlinable
  public func makeIterator() -> Iterator { Iterator(chunks, Place(chunk: 0, offset: 0)) }
  @inlinable
  public var underestimatedCount: Int { count }
}
