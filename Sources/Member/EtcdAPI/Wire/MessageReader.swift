/// A reader of protobuf fields for the requests that arrive most often. It returns nil for whatever is
/// unusual, and swift-protobuf then reads the whole request. So only the usual form is written down here.
struct MessageReader {
  private let bytes: UnsafeRawBufferPointer
  private var position: Int
  private let end: Int

  init(_ bytes: UnsafeRawBufferPointer) { self.init(bytes, 0..<bytes.count) }

  private init(_ bytes: UnsafeRawBufferPointer, _ range: Range<Int>) {
    (self.bytes, position, end) = (bytes, range.lowerBound, range.upperBound)
  }

  var isAtEnd: Bool { position == end }

  /// Reads a tag. It is nil if it takes more than one byte, as that of an unknown field may.
  mutating func tag() -> UInt8? {
    guard position < end, bytes[position] < 0x80 else { return nil }
    defer { position += 1 }
    return bytes[position]
  }

  mutating func number() -> UInt64? {
    var (number, shift) = (UInt64(0), UInt64(0))
    while position < end, shift < 63 {
      let byte = bytes[position]
      position += 1
      number |= UInt64(byte & 0x7f) << shift
      if byte < 0x80 { return number }
      shift += 7
    }
    // The tenth byte has the last bit of a number.
    guard position < end, bytes[position] <= 1 else { return nil }
    defer { position += 1 }
    return number | UInt64(bytes[position]) << 63
  }

  /// Reads a length and the message behind it.
  mutating func message() -> MessageReader? { part().map { MessageReader(bytes, $0) } }

  /// Reads a length and the bytes behind it.
  mutating func data() -> [UInt8]? { part().map { [UInt8](bytes[$0]) } }

  private mutating func part() -> Range<Int>? {
    guard let count = number(), count <= UInt64(end - position) else { return nil }
    defer { position += Int(count) }
    return position..<position + Int(count)
  }

  /// The bytes that were not read yet.
  var rest: [UInt8] { [UInt8](bytes[position..<end]) }
}
