/// A buffer that splits the data of a stream into gRPC messages. Each message is a compression flag
/// (1 byte), its length (4 bytes, big-endian) and its content.
struct GRPCMessageReader {
  /// Size of the compression flag and the length.
  static let prefixBytes = 5
  /// Largest buffer that is kept for the next message; a larger one is freed.
  private static let keptBytes = 64 << 10
  /// The compression of messages that have the flag set, from the header `grpc-encoding`.
  var encoding = "identity"
  private var buffer: [UInt8] = []
  private var start = 0

  /// Appends received data; `take` then returns the messages that are complete.
  mutating func append(_ data: UnsafeBufferPointer<UInt8>) {
    // Moving the remaining bytes pays only once most of the buffer has been taken.
    if start > buffer.count / 2 {
      buffer.removeFirst(start)
      start = 0
    }
    buffer.append(contentsOf: data)
  }

  var isEmpty: Bool { start == buffer.count }

  /// Returns the next complete message, decompressed, and its size on the wire with the prefix; nil
  /// if more data is needed.
  ///
  /// - Throws: `GRPCStatus` if the message is larger than `limit`, which its prefix tells before
  ///   its content has arrived, or if it is compressed with anything but gzip.
  mutating func take(limit: Int) throws(GRPCStatus) -> (message: [UInt8], wireBytes: Int)? {
    let prefix = GRPCMessageReader.prefixBytes
    guard buffer.count - start >= prefix else { return nil }
    let length = buffer[start + 1..<start + prefix].reduce(0) { $0 << 8 | Int($1) }
    guard length <= limit else {
      throw GRPCStatus(
        .resourceExhausted, "grpc: received message larger than max (\(length) vs. \(limit))")
    }
    let isCompressed = buffer[start] != 0
    if isCompressed, encoding != "gzip" || buffer[start] != 1 {
      // A client would take the status "unimplemented" to mean that the method does not exist.
      throw GRPCStatus(
        .internalError, "grpc: Decompressor is not installed for grpc-encoding \"\(encoding)\"")
    }
    guard buffer.count - start >= prefix + length else { return nil }
    if !isCompressed, buffer.count == prefix + length {
      // The buffer has this message alone, as for every unary call, so it needs no copy.
      buffer.removeFirst(prefix)
      defer { buffer = [] }
      return (buffer, prefix + length)
    }
    defer {
      start += prefix + length
      if start == buffer.count {
        // If the buffer of a large message were kept, its call would hold the message twice.
        buffer.removeAll(keepingCapacity: start <= GRPCMessageReader.keptBytes)
        start = 0
      }
    }
    let bytes = buffer[start + prefix..<start + prefix + length]
    return (isCompressed ? try gunzip(bytes, limit: limit) : Array(bytes), prefix + length)
  }

  /// Returns a message with its prefix, uncompressed.
  static func frame(_ message: [UInt8]) -> [UInt8] {
    let size: Int = prefixBytes + message.count
    return [UInt8](unsafeUninitializedCapacity: size) { target, initialized in
      let raw: UnsafeMutableRawBufferPointer = UnsafeMutableRawBufferPointer(target)
      raw[0] = 0
      raw.storeBytes(of: UInt32(message.count).bigEndian, toByteOffset: 1, as: UInt32.self)
      message.withUnsafeBytes {
        UnsafeMutableRawBufferPointer(rebasing: raw[prefixBytes...]).copyMemory(from: $0)
      }
      initialized = size
    }
  }

  /// Returns the prefix of a message that is not compressed.
  static func prefix(of message: [UInt8]) -> [UInt8] {
    [0] + withUnsafeBytes(of: UInt32(message.count).bigEndian) { [UInt8]($0) }
  }

  /// Returns the messages one after the other, each with its prefix, uncompressed.
  static func frame(_ messages: [[UInt8]]) -> [UInt8] {
    var framed: [UInt8] = []
    framed.reserveCapacity(messages.reduce(0) { $0 + $1.count + 5 })
    for message in messages {
      let count = UInt32(message.count).bigEndian
      framed.append(0)
      withUnsafeBytes(of: count) { framed.append(contentsOf: $0) }
      framed.append(contentsOf: message)
    }
    return framed
  }
}

/// Parses the header `grpc-timeout`, at most eight digits and a unit. Returns nil if it is
/// malformed.
package func parseTimeout(_ text: String) -> Duration? {
  guard let unit = text.last, let value = Int64(text.dropLast()), value >= 0,
    text.count <= 9
  else { return nil }
  return switch unit {
  case "H": .seconds(value * 3600)
  case "M": .seconds(value * 60)
  case "S": .seconds(value)
  case "m": .milliseconds(value)
  case "u": .microseconds(value)
  case "n": .nanoseconds(value)
  default: nil
  }
}
