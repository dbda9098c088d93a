// An encrypted value, as the log, the database and the key tree have it:
//
//   mark: 16 | data key id: 8 | create revision: 8 | version: 8 | digest: 32 | body | mark: 16
//
// The mark is one word twice, whose last byte is the version of the format. A value with any of the four words
// counts as encrypted, so that damage does not make it a value in clear text. The store has no key: it reads the
// header, and the target `Encryption` the body.

import BinaryCoding
import Foundation

/// The version of a key for which a value was encrypted. The value is valid in no other.
package struct KeyIncarnation: Hashable, Sendable {
  /// The key's create revision; 0 in its first version, which is encrypted before that revision exists.
  package let createRevision: Revision
  package let version: Int64
}

extension KeyIncarnation {
  /// Creates the incarnation that the next put gives a key; `previous` is nil if the key does not exist.
  package init(after previous: KeyValue?) {
    self.init(
      createRevision: previous?.createRevision ?? Revision(0), version: (previous?.version ?? 0) + 1
    )
  }

  package init(of item: KeyValue) {
    self.init(
      createRevision: item.version == 1 ? Revision(0) : item.createRevision, version: item.version)
  }
}

/// A keyed digest of a key and its value, by which the store compares values that it can't read.
public struct ValueDigest: Hashable, Sendable {
  static let byteCount = 32

  package var dataKey: UInt64
  package var bytes: [UInt8]

  package init(dataKey: UInt64, bytes: [UInt8]) { (self.dataKey, self.bytes) = (dataKey, bytes) }
}

package struct EncryptedValue: Sendable {
  private static let word: [UInt8] = [0xf7, 0x63, 0x73, 0x9d, 0x41, 0xe8, 0x2b, 1]
  private static let wordAsNumber: UInt64 = word.withUnsafeBytes {
    $0.loadUnaligned(as: UInt64.self)
  }
  private static let mark = word + word
  private static let headerBytes = 72

  package var incarnation: KeyIncarnation
  package var digest: ValueDigest
  package var body: [UInt8] = []

  package init(_ incarnation: KeyIncarnation, _ digest: ValueDigest) {
    (self.incarnation, self.digest) = (incarnation, digest)
  }

  /// Reads a value; nil if it is in clear text, or damaged.
  package init?(_ value: [UInt8]) {
    let mark = EncryptedValue.mark
    guard value.count >= EncryptedValue.headerBytes + mark.count, value.starts(with: mark),
      value.suffix(mark.count).elementsEqual(mark)
    else { return nil }
    var reader = ByteReader(Array(value[mark.count..<EncryptedValue.headerBytes]))
    guard let dataKey = try? reader.read(UInt64.self), let created = try? reader.read(Int64.self),
      let version = try? reader.read(Int64.self),
      let bytes = try? reader.readRaw(ValueDigest.byteCount)
    else { return nil }
    incarnation = KeyIncarnation(createRevision: Revision(created), version: version)
    digest = ValueDigest(dataKey: dataKey, bytes: bytes)
    body = Array(value.dropFirst(EncryptedValue.headerBytes).dropLast(mark.count))
  }

  /// The bytes before the body.
  package var header: [UInt8] {
    var writer = ByteWriter(reservingCapacity: EncryptedValue.headerBytes)
    writer.write(raw: EncryptedValue.mark)
    writer.write(digest.dataKey)
    writer.write(incarnation.createRevision.rawValue)
    writer.write(incarnation.version)
    writer.write(raw: digest.bytes)
    return writer.bytes
  }

  package var encoded: [UInt8] {
    var writer: ByteWriter = ByteWriter(
      reservingCapacity: EncryptedValue.headerBytes + body.count + EncryptedValue.mark.count)
    writer.write(raw: header)
    writer.write(raw: body)
    writer.write(raw: EncryptedValue.mark)
    return writer.bytes
  }

  /// Returns true if a value is encrypted, damaged or not.
  package static func isMarked(_ value: [UInt8]) -> Bool {
    value.withUnsafeBytes(isMarked(bytes:))
  }

  static func isMarked(bytes value: UnsafeRawBufferPointer) -> Bool {
    let size: Int = MemoryLayout<UInt64>.size
    let number: UInt64 = wordAsNumber
    func hasWord(at offset: Int) -> Bool {
      offset >= 0 && offset + size <= value.count
        && value.loadUnaligned(fromByteOffset: offset, as: UInt64.self) == number
    }
    return hasWord(at: 0) || hasWord(at: size) || hasWord(at: value.count - 2 * size)
      || hasWord(at: value.count - size)
  }

  /// Returns the first bytes of an encrypted value's body, which are random; nil if the value is too short.
  package static func fingerprint(of value: [UInt8]) -> UInt64? {
    guard value.count >= headerBytes + MemoryLayout<UInt64>.size else { return nil }
    return value.withUnsafeBytes { $0.loadUnaligned(fromByteOffset: headerBytes, as: UInt64.self) }
  }

  /// Returns false if an encoded response has no encrypted value.
  ///
  /// - Complexity: O(*n*) at the speed of `memchr`, since no text in UTF-8 has the mark's first byte.
  package static func mayOccur(in bytes: [UInt8]) -> Bool {
    bytes.withUnsafeBytes { bytes in
      guard let start = bytes.baseAddress else { return false }
      var from = 0
      while let found = memchr(start + from, Int32(mark[0]), bytes.count - from) {
        from = UnsafeRawPointer(found) - start
        if bytes[from...].starts(with: word) { return true }
        from += 1
      }
      return false
    }
  }
}

extension KeyValue {
  package var isEncrypted: Bool { EncryptedValue.isMarked(value) }
}
