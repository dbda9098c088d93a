/// The number of a state of the whole store, as in etcd: 1 if the store is empty, and one more
/// after each command that changes keys.
public struct Revision: Hashable, Comparable, Sendable, CustomStringConvertible {
  public var rawValue: Int64
  public init(_ rawValue: Int64) { self.rawValue = rawValue }
  public static let initial = Revision(1)
  public var next: Revision { Revision(rawValue + 1) }
  public var description: String { String(rawValue) }
  public static func < (left: Revision, right: Revision) -> Bool { left.rawValue < right.rawValue }
}

/// A key of the store, ordered by its bytes. A stored key has at least one byte.
public struct Key: Hashable, Comparable, Sendable, ExpressibleByStringLiteral,
  CustomStringConvertible
{
  public var bytes: [UInt8]
  public init(_ bytes: [UInt8]) { self.bytes = bytes }
  public init(_ text: String) { self.bytes = Array(text.utf8) }
  public init(stringLiteral text: String) { self.init(text) }
  public var description: String { String(decoding: bytes, as: UTF8.self) }
  public static func < (left: Key, right: Key) -> Bool {
    left.bytes.withUnsafeBytes { left in
      right.bytes.withUnsafeBytes { right in compare(left, right) < 0 }
    }
  }
  /// Hashes all bytes in one call, because an array hashes them one by one.
  public func hash(into hasher: inout Hasher) {
    bytes.withUnsafeBytes { hasher.combine(bytes: $0) }
  }
}

/// The range of keys that a request names, by etcd's rules for `key` and `range_end`.
public enum KeyRange: Hashable, Sendable {
  case single(Key)
  /// The keys from the first one on and before the second one.
  case between(Key, Key)
  /// The key and all keys after it.
  case from(Key)

  /// Creates a range from etcd's fields. An empty `rangeEnd` means a single key, and one zero byte
  /// means no end.
  public init(key: [UInt8], rangeEnd: [UInt8]) {
    if rangeEnd.isEmpty {
      self = .single(Key(key))
    } else if rangeEnd == [0] {
      self = .from(Key(key))
    } else {
      self = .between(Key(key), Key(rangeEnd))
    }
  }

  /// The range as etcd's fields `key` and `range_end`. The end is empty for a single key, and one
  /// zero byte if the range has no end.
  public var wire: (start: [UInt8], end: [UInt8]) {
    switch self {
    case .single(let key): (key.bytes, [])
    case .between(let start, let end): (start.bytes, end.bytes)
    case .from(let start): (start.bytes, [0])
    }
  }

  public static func prefix(_ prefix: Key) -> KeyRange {
    var end = prefix.bytes
    while let last = end.popLast() {
      if last < 0xff { return .between(prefix, Key(end + [last + 1])) }
    }
    return .from(prefix)
  }

  public func contains(_ key: Key) -> Bool {
    switch self {
    case .single(let only): key == only
    case .between(let start, let end): key >= start && key < end
    case .from(let start): key >= start
    }
  }

  /// Returns the parts of the range that lie before and after `other`. A range inside `other` has none.
  func without(_ other: KeyRange) -> [KeyRange] {
    let (cut, end) = (other.start, other.end)
    if case .single(let key) = self { return other.contains(key) ? [] : [self] }
    var parts: [KeyRange] = []
    // The part before `other` ends where this range does, if that comes first.
    let first = self.end.map { min($0, cut) } ?? cut
    if start < first { parts.append(.between(start, first)) }
    if let end {
      let last = max(start, end)
      if let own = self.end {
        if last < own { parts.append(.between(last, own)) }
      } else {
        parts.append(.from(last))
      }
    }
    return parts
  }

  /// The first key after the range; nil if it has no end.
  var end: Key? {
    switch self {
    case .single(let key): Key(key.bytes + [0])
    case .between(_, let end): end
    case .from: nil
    }
  }

  public var isEmpty: Bool {
    if case .between(let start, let end) = self { start >= end } else { false }
  }

  public var start: Key {
    switch self {
    case .single(let key), .from(let key), .between(let key, _): key
    }
  }
}

/// The state of a key at some revision.
public struct KeyValue: Hashable, Sendable {
  public var key: Key
  public var value: [UInt8]
  /// The revision that created the key. A key that was deleted and put again has a new one.
  public var createRevision: Revision
  public var modRevision: Revision
  /// The number of puts since the key was created, starting at 1.
  public var version: Int64
  public var lease: Int64

  public init(
    key: Key, value: [UInt8], createRevision: Revision, modRevision: Revision, version: Int64,
    lease: Int64
  ) {
    self.key = key
    self.value = value
    self.createRevision = createRevision
    self.modRevision = modRevision
    self.version = version
    self.lease = lease
  }
}

/// A change of a single key.
public struct KeyEvent: Hashable, Sendable {
  public enum Change: Hashable, Sendable {
    case put(KeyValue)
    case delete(Key, at: Revision)

    fileprivate var createsKey: Bool {
      if case .put(let item) = self { item.createRevision == item.modRevision } else { false }
    }
  }

  public var change: Change
  /// The key as it was before the revision of the change. Two changes of a key in one transaction
  /// have the same previous state. It is nil if the put creates the key, if the reader did not ask
  /// for it, or if it was compacted.
  public var previous: KeyValue?

  public init(_ change: Change, previous: KeyValue?) {
    self.change = change
    self.previous = change.createsKey ? nil : previous
  }

  public var key: Key {
    switch change {
    case .put(let item): item.key
    case .delete(let key, _): key
    }
  }

  /// The approximate size of the event in memory and in a message, in bytes.
  package var byteCount: Int {
    let previousBytes = (previous?.value.count ?? 0)
    switch change {
    case .put(let item): return item.key.bytes.count + item.value.count + previousBytes + 64
    case .delete(let key, _): return key.bytes.count + previousBytes + 64
    }
  }
}
