import NIOCore
import NIOHTTP1

/// An HTTP/2 request that is not a gRPC call, while it is received and answered.
struct PlainRequest {
  /// Nil if the header fields are malformed.
  var head: HTTPRequestHead?
  var body: [UInt8] = []
}

/// The raw header fields of one request. A connection reuses its block, so gRPC calls, which don't need
/// it, cause no allocation.
struct HeaderBlock {
  /// Fields of one request. A request with more is malformed.
  private static let maxFields: Int = 256

  private var bytes: ByteBuffer = ByteBuffer()
  private var lengths: [(name: Int, value: Int)] = []

  mutating func removeAll() {
    bytes.clear()
    lengths.removeAll(keepingCapacity: true)
  }

  mutating func append(name: UnsafeBufferPointer<UInt8>, value: UnsafeBufferPointer<UInt8>) {
    guard lengths.count <= HeaderBlock.maxFields else { return }
    let size: Int = name.count + value.count
    bytes.writeWithUnsafeMutableBytes(minimumWritableBytes: size) { target in
      target.copyMemory(from: UnsafeRawBufferPointer(name))
      UnsafeMutableRawBufferPointer(rebasing: target[name.count...])
        .copyMemory(from: UnsafeRawBufferPointer(value))
      return size
    }
    lengths.append((name.count, value.count))
  }

  /// Returns the head that an HTTP/1.1 request would have; nil if the fields are malformed (RFC 9113,
  /// sections 8.2 and 8.3). The session doesn't check them.
  func requestHead() -> HTTPRequestHead? {
    guard lengths.count <= HeaderBlock.maxFields,
      !bytes.readableBytesView.contains(where: { $0 < 0x20 && $0 != 0x09 })
    else { return nil }
    var fields: HTTPHeaders = HTTPHeaders()
    var pseudo: [String: String] = [:]
    var rest: ByteBufferView = bytes.readableBytesView
    for length in lengths {
      let name: String = String(decoding: rest.prefix(length.name), as: UTF8.self)
      rest = rest.dropFirst(length.name)
      let value: String = String(decoding: rest.prefix(length.value), as: UTF8.self)
      rest = rest.dropFirst(length.value)
      if name.isEmpty || !name.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7f }) { return nil }
      if !name.hasPrefix(":") {
        fields.add(name: name, value: value)
      } else if pseudo.updateValue(value, forKey: name) != nil {
        return nil
      }
    }
    guard let method = pseudo[":method"], let path = pseudo[":path"] else { return nil }
    if let authority = pseudo[":authority"] { fields.replaceOrAdd(name: "host", value: authority) }
    return HTTPRequestHead(
      version: .http2, method: HTTPMethod(rawValue: method), uri: path, headers: fields)
  }
}
