import Glibc

/// A header field of a call that the server uses. Every call brings others, which are dropped.
enum HeaderField: Equatable {
  case path
  case contentType
  case userAgent
  /// A field of the call's metadata.
  case metadata(name: String)

  /// Classifies a name in lower case; nil if the server does not use it.
  init?(name: UnsafeBufferPointer<UInt8>) {
    switch name {
    case ":path": self = .path
    case "content-type": self = .contentType
    case "user-agent": self = .userAgent
    case "grpc-encoding", "grpc-timeout", "token", "authorization", "hasleader", "flagd-selector",
      "configsync-secrets", "configsync-detail", "configsync-progress", "configsync-stale":
      self = .metadata(name: String(decoding: name, as: UTF8.self))
    default: return nil
    }
  }
}

/// Matches bytes against a literal. Once inlined, a mismatch of the length costs one comparison.
@inline(__always)
private func ~= (literal: StaticString, bytes: UnsafeBufferPointer<UInt8>) -> Bool {
  bytes.count == literal.utf8CodeUnitCount && bytes.starts(withLiteral: literal)
}

extension UnsafeBufferPointer<UInt8> {
  /// Returns true if the bytes begin with a literal, which must have at least two characters.
  @inline(__always)
  func starts(withLiteral literal: StaticString) -> Bool {
    guard let baseAddress, count >= literal.utf8CodeUnitCount else { return false }
    return memcmp(baseAddress, literal.utf8Start, literal.utf8CodeUnitCount) == 0
  }
}

/// The path of the last call of a connection. Most calls have the same one, and need no new text for it.
struct LastPath {
  private var bytes: [UInt8] = []
  private var text = ""

  mutating func text(of value: UnsafeBufferPointer<UInt8>) -> String {
    guard let start: UnsafePointer<UInt8> = value.baseAddress, !value.isEmpty else { return "" }
    if bytes.count != value.count || memcmp(bytes, start, value.count) != 0 {
      bytes = Array(value)
      text = String(decoding: value, as: UTF8.self)
    }
    return text
  }
}
