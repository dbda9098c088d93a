/// Encoder that appends little-endian integers and length-prefixed bytes to a buffer.
///
/// Each format that uses it (log records, commands, peer frames) fixes the order of its fields.
/// `ByteReader` must read them in the same order.
public struct ByteWriter: Sendable {
  public internal(set) var bytes: [UInt8]

  public init(reservingCapacity capacity: Int = 64) {
    bytes = []
    bytes.reserveCapacity(capacity)
  }

  public var count: Int { bytes.count }

  public mutating func write(_ value: UInt8) { bytes.append(value) }

  @inlinable
  public mutating func write(_ value: some FixedWidthInteger) {
    withUnsafeBytes(of: value.littleEndian) { append($0) }
  }

  @usableFromInline
  mutating func append(_ raw: UnsafeRawBufferPointer) { bytes.append(contentsOf: raw) }

  public mutating func write(_ value: Bool) { bytes.append(value ? 1 : 0) }

  /// Appends bytes without a length before them.
  public mutating func write(raw: some Sequence<UInt8>) { bytes.append(contentsOf: raw) }
  public mutating func write(raw: [UInt8]) { bytes.append(contentsOf: raw) }

  /// Appends a 32-bit length, then the bytes.
  public mutating func write(_ value: [UInt8]) {
    write(UInt32(value.count))
    value.withUnsafeBytes { append($0) }
  }

  public mutating func write(_ value: String) { write(Array(value.utf8)) }

  public mutating func pad(to alignment: Int) {
    while bytes.count % alignment != 0 { bytes.append(0) }
  }

  /// Overwrites the four bytes at `offset`, for a checksum or length that is known only later.
  public mutating func patch(_ value: UInt32, at offset: Int) {
    for byte in 0..<4 { bytes[offset + byte] = UInt8(truncatingIfNeeded: value >> (8 * byte)) }
  }
}
