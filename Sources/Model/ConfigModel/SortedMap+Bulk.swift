extension SortedMap {
  /// The elements in consecutive runs, for work that is split among threads or that must not copy the values.
  @inlinable
  public var runs: [(keys: [Key], values: [Value])] { chunks.map { ($0.keys, $0.values) } }
}

extension SortedMap.Iterator {
  /// Moves to the first element whose key is at least `key`, and returns that key; nil if there is none.
  ///
  /// - Precondition: the keys of successive calls don't descend, and the iterator is one of `map`.
  /// - Complexity: O(1) if the element is the current or the next one; otherwise O(log *n*).
  @inlinable
  public mutating func seek(_ key: Key, in map: SortedMap) -> Key? {
    for _ in 0..<2 {
      guard let current: Key = self.key else { return nil }
      if !(current < key) { return current }
      advance()
    }
    place = map.place(from: key)
    return self.key
  }

  /// Returns the value of a key, under the same conditions as `seek`.
  @inlinable
  public mutating func value(seeking key: Key, in map: SortedMap) -> Value? {
    seek(key, in: map) == key ? value : nil
  }
}
