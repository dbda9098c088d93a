// An item of the key tree, as the bytes of the field `kvs` in etcd's `RangeResponse`:
//
//   0x12 length | 0x0a length key | 0x10 create revision | 0x18 mod revision | 0x20 version
//               | 0x30 lease | 0x2a length value
//
// Lengths and numbers are varints. As in every protobuf message, a lease of 0 and an empty value have no
// field. The value comes last, which protobuf allows, because a long or archived value is
// stored elsewhere. The item then ends after the value's length, and the first length still counts the
// value.

import Foundation

/// The positions of an item's parts in the bytes of a leaf.
struct ItemField {
  /// Longest value that a leaf stores beside its key. A longer one would be copied at each change of
  /// a neighbour.
  static let inlineValueBytes = 4 << 10

  /// The tag of the field `kvs`.
  static let tag: UInt8 = 0x12

  private(set) var key = 0..<0
  private(set) var createRevision: Int64 = 0
  private(set) var modRevision: Int64 = 0
  private(set) var version: Int64 = 0
  private(set) var lease: Int64 = 0
  private(set) var value = 0
  private(set) var valueCount = 0
  private(set) var hasInlineValue: Bool = true

  /// Finds the key of the item that begins at `start`.
  @inline(__always)
  static func key(in bytes: UnsafeRawBufferPointer, at start: Int) -> UnsafeRawBufferPointer {
    var position = start + 1
    while bytes[position] >= 0x80 { position += 1 }
    position += 2
    let count = Int(readNumber(bytes, &position))
    return UnsafeRawBufferPointer(rebasing: bytes[position..<position + count])
  }

  /// Returns the end of the field with a length, in a response, that begins at `start`.
  static func end(in bytes: UnsafeRawBufferPointer, at start: Int) -> Int {
    var position: Int = start + 1
    let count: Int = Int(readNumber(bytes, &position))
    return position + count
  }

  /// Reads the item that begins at `start` and ends before `end`.
  init(in bytes: UnsafeRawBufferPointer, at start: Int, end: Int) {
    var position = start + 1
    _ = ItemField.readNumber(bytes, &position)
    while position < end {
      let tag = bytes[position]
      position += 1
      let number = ItemField.readNumber(bytes, &position)
      switch tag {
      case 0x0a:
        key = position..<position + Int(number)
        position = key.upperBound
      case 0x10: createRevision = Int64(bitPattern: number)
      case 0x18: modRevision = Int64(bitPattern: number)
      case 0x20: version = Int64(bitPattern: number)
      case 0x30: lease = Int64(bitPattern: number)
      default:
        (value, valueCount) = (position, Int(number))
        hasInlineValue = position < end
        return
      }
    }
  }

  /// Returns the item's numbers with its key and value.
  func item(key: Key, value: [UInt8]) -> KeyValue {
    KeyValue(
      key: key, value: value, createRevision: Revision(createRevision),
      modRevision: Revision(modRevision), version: version, lease: lease)
  }

  // MARK: - Numbers

  @inline(__always)
  private static func readNumber(_ bytes: UnsafeRawBufferPointer, _ position: inout Int) -> UInt64 {
    var number: UInt64 = 0
    var shift: UInt64 = 0
    while true {
      let byte = bytes[position]
      position += 1
      number |= UInt64(byte & 0x7f) << shift
      if byte < 0x80 { return number }
      shift += 7
    }
  }

  /// The number of bytes of a varint.
  @inline(__always)
  static func size(ofNumber number: UInt64) -> Int { (70 - (number | 1).leadingZeroBitCount) / 7 }
}

/// An item whose bytes are elsewhere, to be written without a copy of its own. It is valid as long as those
/// bytes are.
struct ItemView {
  var key: UnsafeRawBufferPointer
  var value: UnsafeRawBufferPointer
  var createRevision: Int64
  var modRevision: Int64
  var version: Int64
  var lease: Int64

  /// The prefix of the reconciler's records, which grow by one with every commit.
  static let recordPrefix: [UInt8] = Array("/.configsync/sources/".utf8)
  /// Longest record that is not worth archiving.
  private static let shortRecordBytes: Int = 256

  /// True if the value is not stored in the leaf.
  var hasLongValue: Bool { value.count > ItemField.inlineValueBytes || isArchived }

  /// True for a value that is kept only in the database: a record that was written once and has no
  /// lease. Such records are never removed and seldom read.
  var isArchived: Bool {
    value.count > ItemView.shortRecordBytes && version == 1 && lease == 0
      && key.starts(with: ItemView.recordPrefix)
  }

  /// Returns the place of a value that is not stored in the leaf; nil if it is.
  ///
  /// - Parameter copy: the bytes of the value.
  func outsideValue(copy: @autoclosure () -> [UInt8]) -> OutsideValue? {
    isArchived ? .archived : hasLongValue ? .inMemory(copy()) : nil
  }

  /// The size of the item's message, with its value.
  private var messageBytes: Int {
    // Four fields are always there, each with a tag of one byte.
    var count = 4
    count += ItemField.size(ofNumber: UInt64(key.count)) + key.count
    count += ItemField.size(ofNumber: UInt64(bitPattern: createRevision))
    count += ItemField.size(ofNumber: UInt64(bitPattern: modRevision))
    count += ItemField.size(ofNumber: UInt64(bitPattern: version))
    if lease != 0 { count += 1 + ItemField.size(ofNumber: UInt64(bitPattern: lease)) }
    if !value.isEmpty { count += 1 + ItemField.size(ofNumber: UInt64(value.count)) + value.count }
    return count
  }

  /// The size of the item in an answer.
  var answerBytes: Int {
    let message = messageBytes
    return 1 + ItemField.size(ofNumber: UInt64(message)) + message
  }

  /// The size of the item in a leaf.
  var fieldBytes: Int { answerBytes - (hasLongValue ? value.count : 0) }

  /// Writes the item as a leaf stores it, `fieldBytes` long.
  ///
  /// - Parameter extraBytes: the size of further fields that the caller appends to the item.
  func writeField(to writer: inout FieldWriter, extraBytes: Int = 0) {
    writer.write(ItemField.tag, UInt64(messageBytes + extraBytes))
    writer.write(0x0a, UInt64(key.count))
    writer.write(key)
    writer.write(0x10, UInt64(bitPattern: createRevision))
    writer.write(0x18, UInt64(bitPattern: modRevision))
    writer.write(0x20, UInt64(bitPattern: version))
    if lease != 0 { writer.write(0x30, UInt64(bitPattern: lease)) }
    if !value.isEmpty {
      writer.write(0x2a, UInt64(value.count))
      if !hasLongValue { writer.write(value) }
    }
  }

  /// Writes the item as an answer has it, `answerBytes` long.
  func write(to writer: inout FieldWriter) {
    writeField(to: &writer)
    if hasLongValue { writer.write(value) }
  }

  /// Writes the item as an answer has it, with further encoded fields.
  func write(to writer: inout FieldWriter, followedBy fields: [UInt8]) {
    writeField(to: &writer, extraBytes: fields.count)
    if hasLongValue { writer.write(value) }
    writer.write(fields)
  }
}

extension KeyValue {
  func withView<Value>(_ body: (ItemView) throws -> Value) rethrows -> Value {
    try key.bytes.withUnsafeBytes { key in
      try value.withUnsafeBytes { value in
        try body(
          ItemView(
            key: key, value: value, createRevision: createRevision.rawValue,
            modRevision: modRevision.rawValue, version: version, lease: lease))
      }
    }
  }
}

/// A writer of protobuf fields into memory whose size the caller has computed.
struct FieldWriter {
  private let target: UnsafeMutableRawBufferPointer
  private(set) var position = 0

  init(_ target: UnsafeMutableRawBufferPointer) { self.target = target }

  /// Writes a tag of one byte and a number, which is a length if bytes follow.
  @inline(__always)
  mutating func write(_ tag: UInt8, _ number: UInt64) {
    target[position] = tag
    position += 1
    var rest = number
    while rest >= 0x80 {
      target[position] = UInt8(truncatingIfNeeded: rest) | 0x80
      position += 1
      rest >>= 7
    }
    target[position] = UInt8(rest)
    position += 1
  }

  @inline(__always)
  mutating func write(_ bytes: [UInt8]) { bytes.withUnsafeBytes { write($0) } }

  @inline(__always)
  mutating func write(_ bytes: UnsafeRawBufferPointer) {
    guard let source = bytes.baseAddress, let start = target.baseAddress else { return }
    precondition(position + bytes.count <= target.count, "an answer is longer than computed")
    memcpy(start + position, source, bytes.count)
    position += bytes.count
  }
}
