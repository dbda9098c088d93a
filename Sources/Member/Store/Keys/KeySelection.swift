import Foundation

/// The keys that a range request has found in memory, before they are copied into an answer.
struct KeySelection: Sendable {
  /// Neighbouring items of one leaf.
  fileprivate struct Piece: Sendable {
    var leaf: KeyLeaf
    var items: Range<Int>
  }

  private var pieces: [Piece] = []
  /// The number of keys in the range, even if fewer are returned.
  private let count: Int
  private let hasMore: Bool
  /// The size of the selected items in the answer.
  private var byteCount = 0

  /// Returns nil if the items exceed `maximumBytes`, or if the request needs more than the bytes of
  /// consecutive items: a filter, an order, items without values, or a value that is only in the
  /// database.
  init?(_ query: RangeQuery, in keys: KeySnapshot, maximumBytes: Int = .max) {
    guard query.isPlain, query.content != .keysOnly else { return nil }
    count = keys.count(in: query.range)
    let wanted = query.content == .countOnly ? 0 : min(count, query.limit ?? count)
    hasMore = query.content != .countOnly && wanted < count
    var (left, isInMemory) = (wanted, true)
    guard left > 0 else { return }
    keys.forEachLeaf(in: query.range) { leaf, items in
      let items = items.prefix(left)
      pieces.append(Piece(leaf: leaf, items: items))
      byteCount += leaf.byteRange(of: items).count
      for outside in leaf.outsideValues(of: items) {
        byteCount += outside.value.heldBytes
        if !outside.value.isInMemory { isInMemory = false }
      }
      left -= items.count
      return isInMemory && left > 0 && byteCount <= maximumBytes
    }
    guard isInMemory, byteCount <= maximumBytes else { return nil }
  }

  /// Returns the bytes of etcd's `RangeResponse`.
  ///
  /// - Parameter header: the bytes of its `ResponseHeader`.
  func response(header: [UInt8]) -> [UInt8] {
    RangeResponse(header: header, itemBytes: byteCount, count: count, hasMore: hasMore)
      .encoded { writer in for piece in pieces { piece.write(to: &writer) } }
  }
}

extension KeySelection.Piece {
  fileprivate func write(to writer: inout FieldWriter) {
    leaf.bytes.withUnsafeBytes { bytes in
      let range = leaf.byteRange(of: items)
      var written = range.lowerBound
      for outside in leaf.outsideValues(of: items) {
        // The item ends with the length of its value, which follows here.
        let end = leaf.byteRange(of: outside.item..<outside.item + 1).upperBound
        writer.write(UnsafeRawBufferPointer(rebasing: bytes[written..<end]))
        if case .inMemory(let value) = outside.value { writer.write(value) }
        written = end
      }
      writer.write(UnsafeRawBufferPointer(rebasing: bytes[written..<range.upperBound]))
    }
  }
}

extension KeySnapshot {
  /// Returns a key with its newest version.
  func item(_ key: Key) -> FoundItem {
    guard let (leaf, item) = find(key) else { return .absent }
    return leaf.found(key, at: item)
  }

  /// Returns the newest versions that a query asks for; nil if a value is only in the database.
  func range(_ query: RangeQuery) -> RangeResult? {
    let count = count(in: query.range)
    if query.content == .countOnly { return RangeResult(items: [], count: count, hasMore: false) }
    if query.isFiltered { return filteredRange(query, count: count) }
    // The key after the limit tells that there are more.
    let limit = query.isPlain ? query.limit.flatMap { $0 < .max ? $0 + 1 : nil } : nil
    let wanted = min(count, limit ?? count)
    let needsValues = query.content == .full || query.sort?.target == .value
    var items: [KeyValue] = []
    items.reserveCapacity(wanted)
    var isInMemory = true
    if wanted > 0 {
      forEachLeaf(in: query.range) { leaf, found in
        for position in found.prefix(wanted - items.count) {
          guard let item = leaf.item(position, withValue: needsValues) else {
            isInMemory = false
            return false
          }
          items.append(item)
        }
        return items.count < wanted
      }
    }
    return isInMemory ? RangeResult(of: items, count: count, as: query) : nil
  }
}

extension KeyLeaf {
  func found(_ key: Key, at position: Int) -> FoundItem {
    guard let item = item(position, key: key) else { return .inDatabase }
    return .item(item)
  }
}

/// The result of a search for a key in memory.
enum FoundItem {
  case absent
  case item(KeyValue)
  /// The key exists, and its value is only in the database.
  case inDatabase
}
