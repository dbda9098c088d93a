/// A header field of a call that the server uses. Every call brings others, which are dropped.
struct HeaderField: Sendable {
  /// The name in lower case.
  let name: String
  private let bytes: [UInt8]

  private init(_ name: String) { (self.name, bytes) = (name, Array(name.utf8)) }

  static let path = HeaderField(":path")
  static let contentType = HeaderField("content-type")
  static let userAgent = HeaderField("user-agent")
  /// The fields that a call's metadata has.
  private static let metadata = [
    "grpc-encoding", "grpc-timeout", "token", "authorization", "hasleader", "configsync-secrets",
    "configsync-detail", "configsync-progress", "configsync-stale",
  ].map(HeaderField.init)

  /// Returns the field of the metadata with a name; nil if the server does not use it.
  static func metadata(named name: UnsafeBufferPointer<UInt8>) -> HeaderField? {
    metadata.first { $0.matches(name) }
  }

  func matches(_ name: UnsafeBufferPointer<UInt8>) -> Bool { HeaderField.equal(bytes, name) }

  /// Returns true if the bytes are the same. Each call is asked about a few names, so this compares the
  /// lengths first.
  static func equal(_ known: [UInt8], _ bytes: UnsafeBufferPointer<UInt8>) -> Bool {
    known.count == bytes.count && known.withUnsafeBufferPointer { $0.elementsEqual(bytes) }
  }
}

/// The path of the last call of a connection. Most calls have the same one, and need no new text for it.
struct LastPath {
  private var bytes: [UInt8] = []
  private var text = ""

  mutating func text(of value: UnsafeBufferPointer<UInt8>) -> String {
    if !HeaderField.equal(bytes, value) {
      bytes = Array(value)
      text = String(decoding: value, as: UTF8.self)
    }
    return text
  }
}
