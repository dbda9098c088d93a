import Foundation

/// The place of a value that is too long for the bytes of a leaf.
enum OutsideValue: Sendable {
  case inMemory([UInt8])
  /// The tree holds as many long values as it may, so this one is only in the database.
  case inDatabase
  /// The value is only in the database by design; see `ItemView.isArchived`.
  case archived

  var isInMemory: Bool { if case .inMemory = self { true } else { false } }
  var heldBytes: Int { if case .inMemory(let value) = self { value.count } else { 0 } }
}

/// A leaf of the key tree: neighbouring keys with their newest versions, side by side in one buffer
/// and encoded as `ItemField` describes. So a range is copied into an answer leaf by leaf.
///
/// A leaf may change only while the tree's generation is that of the leaf. Then no snapshot has it,
/// and the applying thread is its only user.
final class KeyLeaf: @unchecked Sendable {
  /// Bytes above which a leaf is split.
  static let fullBytes = 8 << 10
  /// Bytes that a new buffer has left for later changes.
  private static let spareBytes = 256

  let generation: UInt64
  private(set) var bytes: [UInt8]
  /// The first byte of each item.
  private(set) var starts: [UInt32]
  /// The values that are not in `bytes`, ascending by the position of their item.
  private var outside: [(item: Int, value: OutsideValue)]
  /// True while another leaf has the same buffer.
  private var sharesBytes = false

  /// - Parameter capacity: the expected number of bytes.
  init(generation: UInt64, capacity: Int = 0) {
    (self.generation, bytes, starts, outside) = (generation, [], [], [])
    bytes.reserveCapacity(capacity)
  }

  private init(generation: UInt64, copying other: KeyLeaf) {
    self.generation = generation
    (bytes, starts, outside) = (other.bytes, other.starts, other.outside)
    sharesBytes = true
  }

  func copy(generation: UInt64) -> KeyLeaf { KeyLeaf(generation: generation, copying: self) }

  var count: Int { starts.count }
  var isFull: Bool { bytes.count > KeyLeaf.fullBytes && count > 1 }
  var isSparse: Bool { bytes.count < KeyLeaf.fullBytes / 4 }

  // MARK: - Reading

  /// Returns the position of the first item whose key is not before `key`.
  @inline(__always)
  func position(of key: [UInt8]) -> (item: Int, isFound: Bool) {
    bytes.withUnsafeBytes { bytes in
      key.withUnsafeBytes { key in
        var (low, high) = (0, starts.count)
        while low < high {
          let middle = (low + high) / 2
          let order = compare(ItemField.key(in: bytes, at: Int(starts[middle])), key)
          if order == 0 { return (middle, true) }
          if order < 0 { low = middle + 1 } else { high = middle }
        }
        return (low, false)
      }
    }
  }

  func has(_ key: [UInt8], at item: Int) -> Bool {
    item < count
      && bytes.withUnsafeBytes { bytes in
        key.withUnsafeBytes { compare(ItemField.key(in: bytes, at: Int(starts[item])), $0) == 0 }
      }
  }

  /// The bytes of consecutive items.
  func byteRange(of items: Range<Int>) -> Range<Int> {
    start(of: items.lowerBound)..<start(of: items.upperBound)
  }

  private func start(of item: Int) -> Int { item < count ? Int(starts[item]) : bytes.count }

  func key(of item: Int) -> [UInt8] {
    bytes.withUnsafeBytes { [UInt8](ItemField.key(in: $0, at: Int(starts[item]))) }
  }

  /// The values outside of `bytes` that belong to `items`, with the position of their item.
  func outsideValues(of items: Range<Int>) -> ArraySlice<(item: Int, value: OutsideValue)> {
    if outside.isEmpty { return [] }
    let first = outside.partitioningIndex { $0.item >= items.lowerBound }
    return outside[first..<outside.partitioningIndex { $0.item >= items.upperBound }]
  }

  /// Calls `body` with the fields of an item and the bytes to which they refer.
  func withField<Value>(
    of item: Int, _ body: (ItemField, UnsafeRawBufferPointer) throws -> Value
  ) rethrows -> Value {
    let range = byteRange(of: item..<item + 1)
    return try bytes.withUnsafeBytes {
      try body(ItemField(in: $0, at: range.lowerBound, end: range.upperBound), $0)
    }
  }

  /// Returns an item; nil if its value is only in the database.
  ///
  /// - Parameter key: the item's key if the caller has it, which saves a copy.
  func item(_ item: Int, key: Key? = nil, withValue: Bool = true) -> KeyValue? {
    withField(of: item) { field, bytes in
      let key = key ?? Key([UInt8](bytes[field.key]))
      guard withValue else { return field.item(key: key, value: []) }
      if field.hasInlineValue {
        let value = bytes[field.value..<field.value + field.valueCount]
        return field.item(key: key, value: [UInt8](value))
      }
      guard case .inMemory(let value)? = outsideValues(of: item..<item + 1).first?.value else {
        return nil
      }
      return field.item(key: key, value: value)
    }
  }

  // MARK: - Changes

  /// Puts an item in place of the item at a position, or before it.
  ///
  /// - Parameter value: the place of the value, if that is too long for the leaf.
  /// - Returns: the place of the former value, if that was too long.
  func put(
    _ item: KeyValue, at position: (item: Int, isFound: Bool), value: OutsideValue?
  ) -> OutsideValue? {
    let index = position.item
    let former = byteRange(of: index..<index + (position.isFound ? 1 : 0))
    let size = item.withView { item in
      let size = item.fieldBytes
      replace(former, bytes: size) { target in
        var writer = FieldWriter(target)
        item.writeField(to: &writer)
      }
      return size
    }
    let shift = size - former.count
    if position.isFound {
      shiftStarts(from: index + 1, by: shift)
    } else {
      starts.insert(UInt32(former.lowerBound), at: index)
      shiftStarts(from: index + 1, by: size)
    }
    return setOutside(value, at: index, isNew: !position.isFound)
  }

  /// Removes an item; returns the place of its value, if that was too long for the leaf.
  func remove(_ item: Int) -> OutsideValue? {
    let former = byteRange(of: item..<item + 1)
    replace(former, bytes: 0) { _ in }
    starts.remove(at: item)
    shiftStarts(from: item, by: -former.count)
    let value = setOutside(nil, at: item, isNew: false)
    for index in outside.indices where outside[index].item > item { outside[index].item -= 1 }
    return value
  }

  private func setOutside(_ value: OutsideValue?, at item: Int, isNew: Bool) -> OutsideValue? {
    if outside.isEmpty, value == nil { return nil }
    let index = outside.partitioningIndex { $0.item >= item }
    if isNew {
      for later in index..<outside.count { outside[later].item += 1 }
    }
    let isThere = !isNew && index < outside.count && outside[index].item == item
    let former = isThere ? outside.remove(at: index).value : nil
    if let value { outside.insert((item, value), at: index) }
    return former
  }

  private func shiftStarts(from item: Int, by shift: Int) {
    guard shift != 0, item < starts.count else { return }
    for index in item..<starts.count {
      starts[index] = UInt32(Int(starts[index]) + shift)
    }
  }

  /// Replaces a part of the buffer by `count` bytes, which `fill` writes.
  private func replace(
    _ part: Range<Int>, bytes count: Int, _ fill: (UnsafeMutableRawBufferPointer) -> Void
  ) {
    let (length, total) = (bytes.count, bytes.count + count - part.count)
    if sharesBytes || total > bytes.capacity {
      bytes = bytes.withUnsafeBytes { old in
        [UInt8](unsafeUninitializedCapacity: total + KeyLeaf.spareBytes) { new, initialized in
          let new = UnsafeMutableRawBufferPointer(new)
          new.copyMemory(from: UnsafeRawBufferPointer(rebasing: old[..<part.lowerBound]))
          fill(new.part(part.lowerBound..<part.lowerBound + count))
          new.part((part.lowerBound + count)..<total)
            .copyMemory(from: UnsafeRawBufferPointer(rebasing: old[part.upperBound...]))
          initialized = total
        }
      }
      sharesBytes = false
      return
    }
    if total > length { bytes.append(contentsOf: repeatElement(0, count: total - length)) }
    bytes.withUnsafeMutableBytes { bytes in
      if total != length, let base = bytes.baseAddress {
        memmove(
          base + part.lowerBound + count, base + part.upperBound, length - part.upperBound)
      }
      fill(bytes.part(part.lowerBound..<part.lowerBound + count))
    }
    if total < length { bytes.removeLast(length - total) }
  }

  /// Moves the items from `item` on to a new leaf.
  func split(at item: Int) -> KeyLeaf {
    let right = KeyLeaf(generation: generation)
    let cut = Int(starts[item])
    right.bytes = [UInt8](bytes[cut...])
    right.starts = starts[item...].map { $0 - UInt32(cut) }
    right.outside = outsideValues(of: item..<count).map { ($0.item - item, $0.value) }
    outside.removeLast(right.outside.count)
    starts.removeSubrange(item...)
    bytes = [UInt8](bytes[..<cut])
    sharesBytes = false
    return right
  }

  /// The item at which to split a full leaf after a change of the item at `changed`. Keys often
  /// arrive in their order, so a leaf that grows at its end stays full.
  func splitPosition(after changed: Int) -> Int {
    if changed == count - 1 { return changed }
    let half = starts.partitioningIndex { Int($0) >= bytes.count / 2 }
    return min(max(1, half), count - 1)
  }

  /// Adds an item whose key is after all others.
  func append(_ field: UnsafeRawBufferPointer, value: OutsideValue?) {
    starts.append(UInt32(bytes.count))
    bytes.append(contentsOf: field)
    if let value { outside.append((count - 1, value)) }
  }

  /// Adds the items of the next leaf.
  func append(_ next: KeyLeaf) {
    let (end, items) = (bytes.count, count)
    replace(end..<end, bytes: next.bytes.count) { target in
      next.bytes.withUnsafeBytes { target.copyMemory(from: $0) }
    }
    starts += next.starts.map { $0 + UInt32(end) }
    outside += next.outside.map { ($0.item + items, $0.value) }
  }
}

extension UnsafeMutableRawBufferPointer {
  fileprivate func part(_ range: Range<Int>) -> UnsafeMutableRawBufferPointer {
    UnsafeMutableRawBufferPointer(rebasing: self[range])
  }
}

/// Compares two keys by their bytes; returns a negative number if the left one is first.
@inline(__always)
func compare(_ left: UnsafeRawBufferPointer, _ right: UnsafeRawBufferPointer) -> Int {
  let count = min(left.count, right.count)
  if count > 0, let one = left.baseAddress, let other = right.baseAddress {
    let order = memcmp(one, other, count)
    if order != 0 { return Int(order) }
  }
  return left.count - right.count
}
