/// The keys from `start` up to but not including `end`; an `end` of nil means all further keys.
public struct KeySpan: Hashable, Comparable, Sendable {
  public let start: [UInt8]
  public let end: [UInt8]?
  /// True if the span was given as one key. etcd keeps a permission on one key apart from a
  /// permission on the range that holds only that key.
  private let isGivenAsKey: Bool

  /// All keys. The empty key does not exist.
  public static let all: KeySpan = KeySpan(from: [0], to: nil)

  public init(from start: [UInt8], to end: [UInt8]?) {
    self.start = start
    self.end = end
    isGivenAsKey = false
  }

  public init(key: [UInt8]) {
    start = key
    end = key + [0]
    isGivenAsKey = true
  }

  /// Creates the span of all keys that begin with `prefix`.
  public init(prefix: some Sequence<UInt8>) {
    let start: [UInt8] = Array(prefix)
    let last: Int? = start.lastIndex { $0 < 0xff }
    self.init(from: start, to: last.map { Array(start[..<$0]) + [start[$0] + 1] })
  }

  /// Decodes etcd's form: an empty `rangeEnd` means the single key, and a zero byte means no end.
  public init(key: [UInt8], rangeEnd: [UInt8]) {
    if rangeEnd.isEmpty {
      self.init(key: key)
    } else {
      self.init(from: key, to: rangeEnd == [0] ? nil : rangeEnd)
    }
  }

  /// The field `key` of an etcd request, which must not be empty for a range.
  public var wireKey: [UInt8] { start.isEmpty && !isGivenAsKey ? [0] : start }

  /// The field `range_end` of an etcd request.
  public var wireEnd: [UInt8] { isGivenAsKey ? [] : end ?? [0] }

  /// True if the span holds no key but `start`.
  public var isSingleKey: Bool { end == start + [0] }

  public func endsAfter(_ key: [UInt8]) -> Bool { end.map(key.lexicographicallyPrecedes) ?? true }

  public func contains(_ key: [UInt8]) -> Bool {
    !key.lexicographicallyPrecedes(start) && endsAfter(key)
  }

  /// Returns the keys that are in both spans; nil if there are none.
  public func within(_ other: KeySpan) -> KeySpan? {
    let common: KeySpan = KeySpan(
      from: start.lexicographicallyPrecedes(other.start) ? other.start : start,
      to: end.map(other.endsAfter) == true ? end : other.end)
    return common.endsAfter(common.start) ? common : nil
  }

  /// Orders spans as etcd lists permissions: by key, then by `range_end`.
  public static func < (left: KeySpan, right: KeySpan) -> Bool {
    left.start == right.start
      ? left.wireEnd.lexicographicallyPrecedes(right.wireEnd)
      : left.start.lexicographicallyPrecedes(right.start)
  }
}
