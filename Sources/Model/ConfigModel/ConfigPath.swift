import Foundation

/// A key of the configuration, or the path of a file: segments joined by `/`.
///
/// The segments of a key are escaped. A key begins with `/`, except for the bare keys of a source
/// with `prefix: ""`. Paths are compared by bytes, so keys that only look alike are different.
public struct ConfigPath: Hashable, Comparable, Sendable, CustomStringConvertible {
  /// The text of the path. A bare key is stored with a NUL and a slash in front, which puts it into
  /// the folder `bareRoot` and outside of all other folders. No file name contains a NUL.
  private let path: String

  public init(escaped text: String) { path = text }

  /// Creates the path of a key from its text in the store.
  public init(key text: String) {
    path = text.utf8.first == UInt8(ascii: "/") ? text : ConfigPath.bareRoot.path + "/" + text
  }

  /// The text of the key in the store, escaped.
  public var text: String {
    isBare ? String(decoding: path.utf8.dropFirst(2), as: UTF8.self) : path
  }

  /// The folder of all keys that begin with a slash.
  public static let root = ConfigPath(escaped: "")

  /// The folder of all bare keys, which have no leading slash.
  public static let bareRoot = ConfigPath(escaped: "\0")

  /// True if the key has no leading slash.
  public var isBare: Bool {
    path.utf8.first == 0
      && (path.utf8.count == 1 || path.utf8.dropFirst().first == UInt8(ascii: "/"))
  }

  /// The top folder of the key: `bareRoot` for a bare key, else `root`.
  public var top: ConfigPath { isBare ? .bareRoot : .root }

  /// The text that all keys inside the folder begin with. It is empty for `bareRoot`, whose keys
  /// begin with any character but a slash.
  public var inside: String { self == .bareRoot ? "" : text + "/" }

  /// The folder of configsync's own records.
  public static let reserved = ConfigPath(escaped: "/.configsync")

  /// True if the key belongs to configsync's own records, type marks or candidates, which no file may write.
  public var isReserved: Bool {
    self == .reserved || isInside(.reserved) || isTypeMark || isCandidate
  }

  /// True if the key is in the range of the rollouts' candidates.
  package var isCandidate: Bool {
    isBare && path.utf8.dropFirst(2).starts(with: CandidateKeys.prefix.utf8)
  }

  /// True if the key is in the range of the type marks.
  package var isTypeMark: Bool {
    isBare && path.utf8.dropFirst(2).starts(with: TypeMark.prefix.utf8)
  }

  public func appending(_ segment: String) -> ConfigPath {
    appending(escaped: ConfigPath.escape(segment))
  }

  /// - Parameter rest: escaped segments, joined by `/`.
  public func appending(escaped rest: String) -> ConfigPath {
    var folder: String = path
    var rest: String = rest
    // Concatenation would allocate twice for each key.
    let joined: String = folder.withUTF8 { first in
      rest.withUTF8 { second in
        String(unsafeUninitializedCapacity: first.count + 1 + second.count) { buffer in
          buffer[buffer.initialize(fromContentsOf: first)] = UInt8(ascii: "/")
          return buffer[(first.count + 1)...].initialize(fromContentsOf: second)
        }
      }
    }
    return ConfigPath(escaped: joined)
  }

  /// Returns a segment with `%` and `/` escaped as `%25` and `%2F`.
  public static func escape(_ segment: String) -> String {
    guard segment.utf8.contains(where: { $0 == UInt8(ascii: "/") || $0 == UInt8(ascii: "%") })
    else { return segment }
    var escaped = String.UnicodeScalarView()
    for scalar in segment.unicodeScalars {
      switch scalar {
      case "/": escaped.append(contentsOf: "%2F".unicodeScalars)
      case "%": escaped.append(contentsOf: "%25".unicodeScalars)
      default: escaped.append(scalar)
      }
    }
    return String(escaped)
  }

  /// Returns a text with each `%XX` replaced by the byte that it encodes; nil if the result is not
  /// valid UTF-8.
  public static func unescape(_ text: String) -> String? {
    guard text.contains(byte: UInt8(ascii: "%")) else { return text }
    var bytes: [UInt8] = []
    var rest = Array(text.utf8)[...]
    while let byte = rest.popFirst() {
      // `UInt8(_:radix:)` would accept a sign as the first digit.
      if byte == UInt8(ascii: "%"), rest.count >= 2, !"+-".utf8.contains(rest[rest.startIndex]),
        let value = UInt8(String(decoding: rest.prefix(2), as: UTF8.self), radix: 16)
      {
        bytes.append(value)
        rest = rest.dropFirst(2)
      } else {
        bytes.append(byte)
      }
    }
    return String(validating: bytes, as: UTF8.self)
  }

  // Paths are cut by bytes: Swift combines a `/` and a combining mark after it into one character.

  /// The folder that contains the path; nil for `root`, `bareRoot` and a file at the top of the
  /// repository.
  public var parent: ConfigPath? {
    let bytes = path.utf8
    guard let slash = bytes.lastIndex(of: UInt8(ascii: "/")) else { return nil }
    return ConfigPath(escaped: String(path[..<slash]))
  }

  /// The path without a `/` at its end.
  public var folder: ConfigPath {
    path.utf8.last == UInt8(ascii: "/")
      ? ConfigPath(escaped: String(decoding: path.utf8.dropLast(), as: UTF8.self)) : self
  }

  /// The last segment, escaped.
  public var lastSegment: String { ConfigPath.segments(of: path).last ?? "" }

  /// Returns true if the key is inside the folder, at any depth.
  public func isInside(_ folder: ConfigPath) -> Bool {
    var text = path
    let count = folder.path.utf8.count
    return begins(with: folder)
      && text.withUTF8 { $0.count > count && $0[count] == UInt8(ascii: "/") }
  }

  /// Returns true if the folders are equal or one contains the other.
  public func overlaps(_ other: ConfigPath) -> Bool {
    self == other || isInside(other) || other.isInside(self)
  }

  /// Returns true if the bytes of the other path are a prefix of this one's. The prefix may end
  /// inside a segment.
  public func begins(with other: ConfigPath) -> Bool {
    var (text, otherText) = (path, other.path)
    return text.withUTF8 { own in
      otherText.withUTF8 { first in
        guard own.count >= first.count else { return false }
        guard let left = own.baseAddress, let right = first.baseAddress else { return true }
        return memcmp(left, right, first.count) == 0
      }
    }
  }

  /// Returns the segments that follow `folder` in the key, escaped.
  ///
  /// - Precondition: the key is inside `folder`, or equal to it.
  public func segments(below folder: ConfigPath) -> [String] {
    Array(
      ConfigPath.segments(
        of: String(decoding: path.utf8.dropFirst(folder.path.utf8.count), as: UTF8.self)
      ).dropFirst())
  }

  /// Returns true if a file name has the given ending, ignoring the case of ASCII letters. Bytes
  /// are compared, so a combining mark before the ending does not hide it.
  ///
  /// - Parameter end: in lower case.
  public static func name(_ name: String, endsIn end: String) -> Bool {
    name.utf8.count >= end.utf8.count
      && name.utf8.suffix(end.utf8.count)
        .elementsEqual(end.utf8) { $0 == $1 || (0x41...0x5a).contains($0) && $0 | 0x20 == $1 }
  }

  /// Returns a file name without its last extension.
  public static func stem(of name: String) -> String {
    name.utf8.lastIndex(of: UInt8(ascii: ".")).map { dot in
      String(decoding: name.utf8[..<dot], as: UTF8.self)
    } ?? name
  }

  /// Returns the segments of a path, which is cut at each `/`. Empty segments are kept.
  public static func segments(of path: String) -> [String] {
    path.utf8.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false)
      .map { String(decoding: $0, as: UTF8.self) }
  }

  public var description: String { text }

  // Swift compares strings by canonical equivalence, but keys are bytes. `memcmp` is fast, which
  // matters because every commit compares and hashes all of its paths.
  public static func == (left: ConfigPath, right: ConfigPath) -> Bool { left.compare(right) == 0 }

  public static func < (left: ConfigPath, right: ConfigPath) -> Bool { left.compare(right) < 0 }

  public func hash(into hasher: inout Hasher) {
    var text = path
    text.withUTF8 { hasher.combine(bytes: UnsafeRawBufferPointer($0)) }
  }

  private func compare(_ other: ConfigPath) -> Int {
    // Unlike `withUTF8`, this needs no copy of the strings, and so no retain.
    let order: Int?? = path.utf8.withContiguousStorageIfAvailable { left in
      other.path.utf8.withContiguousStorageIfAvailable { right in
        let count: Int = min(left.count, right.count)
        if let first = left.baseAddress, let second = right.baseAddress, count > 0 {
          let order: Int32 = memcmp(first, second, count)
          if order != 0 { return Int(order) }
        }
        return left.count - right.count
      }
    }
    if case let order?? = order { return order }
    return path.utf8.elementsEqual(other.path.utf8)
      ? 0 : path.utf8.lexicographicallyPrecedes(other.path.utf8) ? -1 : 1
  }
}

extension String {
  /// Returns true if the UTF-8 of the string contains the byte.
  ///
  /// - Complexity: O(*n*). `memchr` checks many bytes at once, since the compiler calls this for
  ///   every value of every file.
  public func contains(byte: UInt8) -> Bool {
    var text = self
    return text.withUTF8 { bytes in
      bytes.baseAddress.map { memchr($0, Int32(byte), bytes.count) != nil } ?? false
    }
  }
}
