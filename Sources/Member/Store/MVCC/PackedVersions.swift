// The versions that one command has made, side by side. Integers are little-endian:
//
//   size of the rest (u32) | key length (u32) | key | mod revision (i64)
//                          | create revision (i64) | version (i64) | lease (i64) | value length (u32) | value
//
// A deletion ends after its mod revision. The store's digest covers the bytes after each size, so members of
// all releases must agree on them.

import BinaryCoding

/// The versions of one revision in one block of memory, in which they wait for the database. The events of
/// the same versions take four blocks each, and hold the previous values, too.
// Unchecked: only the initializer writes to the memory.
final class PackedVersions: @unchecked Sendable {
  private let memory: UnsafeMutableRawBufferPointer
  let count: Int

  init(_ events: [KeyEvent]) {
    count = events.count
    let size = events.reduce(0) { $0 + 4 + PackedVersions.size(of: $1.change) }
    memory = .allocate(byteCount: size, alignment: 1)
    var cursor = Cursor(memory: memory)
    for event in events {
      cursor.write(UInt32(PackedVersions.size(of: event.change)))
      switch event.change {
      case .delete(let key, let revision):
        cursor.write(key.bytes)
        cursor.write(revision.rawValue)
      case .put(let item):
        cursor.write(item.key.bytes)
        cursor.write(item.modRevision.rawValue)
        cursor.write(item.createRevision.rawValue)
        cursor.write(item.version)
        cursor.write(item.lease)
        cursor.write(item.value)
      }
    }
  }

  deinit { memory.deallocate() }

  private static func size(of change: KeyEvent.Change) -> Int {
    switch change {
    case .delete(let key, _): 4 + key.bytes.count + 8
    case .put(let item): 4 + item.key.bytes.count + 4 * 8 + 4 + item.value.count
    }
  }

  var byteCount: Int { memory.count }

  /// Returns the store's digest after these versions.
  func digest(after previous: UInt64) -> UInt64 {
    var (cursor, digest) = (Cursor(memory: memory), previous)
    while !cursor.isAtEnd { digest = chainHash(raw: .init(cursor.readBytes()), after: digest) }
    return digest
  }

  /// Calls `body` with the position of each version and a view of it, which is valid as long as this object
  /// lives. A deletion has version 0.
  func forEachVersion(_ body: (Int, ItemView) throws -> Void) rethrows {
    var cursor = Cursor(memory: memory)
    for position in 0..<count {
      var fields = Cursor(memory: cursor.readBytes())
      var item = ItemView(
        key: .init(fields.readBytes()), value: .init(start: nil, count: 0), createRevision: 0,
        modRevision: fields.read(), version: 0, lease: 0)
      if !fields.isAtEnd {
        item.createRevision = fields.read()
        item.version = fields.read()
        item.lease = fields.read()
        item.value = .init(fields.readBytes())
      }
      try body(position, item)
    }
  }
}

/// A position in memory, which moves past each field that is read or written.
private struct Cursor {
  let memory: UnsafeMutableRawBufferPointer
  var position = 0

  var isAtEnd: Bool { position == memory.count }

  private mutating func take(_ count: Int) -> UnsafeMutableRawBufferPointer {
    precondition(count <= memory.count - position, "a version is longer than computed")
    defer { position += count }
    return UnsafeMutableRawBufferPointer(rebasing: memory[position..<position + count])
  }

  mutating func write<Number: FixedWidthInteger & BitwiseCopyable>(_ number: Number) {
    take(MemoryLayout<Number>.size).storeBytes(of: number.littleEndian, as: Number.self)
  }

  mutating func write(_ bytes: [UInt8]) {
    write(UInt32(bytes.count))
    bytes.withUnsafeBytes { take($0.count).copyMemory(from: $0) }
  }

  mutating func read<Number: FixedWidthInteger & BitwiseCopyable>() -> Number {
    Number(littleEndian: take(MemoryLayout<Number>.size).loadUnaligned(as: Number.self))
  }

  mutating func readBytes() -> UnsafeMutableRawBufferPointer { take(Int(read() as UInt32)) }
}
