import Foundation
import SwiftASN1
import TextCoding

/// A certificate, key or CRL that does not have the structure of its standard.
struct MalformedDER: Error {}

extension ASN1Node {
  private static let calendar: Calendar = {
    var calendar: Calendar = Calendar(identifier: .gregorian)
    calendar.timeZone = .gmt
    return calendar
  }()

  /// Parses the first value of `bytes`. The value's `encodedBytes` show where the rest begins.
  static func first(in bytes: ArraySlice<UInt8>) throws -> ASN1Node {
    guard let lengthByte: UInt8 = bytes.dropFirst().first else { throw MalformedDER() }
    let digits: Int = lengthByte < 0x80 ? 0 : Int(lengthByte & 0x7f)
    guard digits <= 4 else { throw MalformedDER() }
    let length: Int =
      digits == 0
      ? Int(lengthByte) : bytes.dropFirst(2).prefix(digits).reduce(0) { $0 << 8 | Int($1) }
    return try DER.parse(bytes.prefix(2 + digits + length))
  }

  /// The number of a context-specific tag; nil for any other tag.
  var contextTag: UInt? { identifier.tagClass == .contextSpecific ? identifier.tagNumber : nil }

  /// Returns the children of a constructed value, and throws if there are fewer than `minimum`.
  func children(atLeast minimum: Int = 0) throws -> [ASN1Node] {
    guard case .constructed(let nodes) = content else { throw MalformedDER() }
    let children: [ASN1Node] = Array(nodes)
    guard children.count >= minimum else { throw MalformedDER() }
    return children
  }

  /// Returns the content of a primitive value, and throws if its type is not `expected`.
  func bytes(_ expected: ASN1Identifier? = nil) throws -> [UInt8] {
    guard case .primitive(let bytes) = content, identifier == expected ?? identifier else {
      throw MalformedDER()
    }
    return Array(bytes)
  }

  /// Returns the content of a BIT STRING that consists of whole bytes.
  func wholeBytes() throws -> [UInt8] {
    let bits: [UInt8] = try bytes(.bitString)
    guard bits.first == 0 else { throw MalformedDER() }
    return Array(bits.dropFirst())
  }

  /// Returns a non-negative integer of up to four bytes, whatever its tag.
  func count() throws -> Int {
    let digits: [UInt8] = try bytes()
    guard let first: UInt8 = digits.first, first < 0x80, digits.count <= 4 else {
      throw MalformedDER()
    }
    return digits.reduce(0) { $0 << 8 | Int($1) }
  }

  /// Returns an IA5String, whatever its tag.
  func ascii() throws -> String {
    let characters: [UInt8] = try bytes()
    guard characters.allSatisfy({ $0 < 0x80 }) else { throw MalformedDER() }
    return String(decoding: characters, as: UTF8.self)
  }

  /// Returns an object identifier in dotted form. An arc that exceeds 64 bits, such as a UUID, makes
  /// it hexadecimal instead.
  func objectID() throws -> String {
    let encoded: [UInt8] = try bytes(.objectIdentifier)
    guard let last: UInt8 = encoded.last, last < 0x80 else { throw MalformedDER() }
    var arcs: [UInt64] = []
    var arc: UInt64 = 0
    for byte in encoded {
      guard arc >> 57 == 0 else { return "0x" + encoded.hexadecimal.uppercased() }
      arc = arc << 7 | UInt64(byte & 0x7f)
      guard byte < 0x80 else { continue }
      let root: UInt64 = min(arc / 40, 2)
      arcs += arcs.isEmpty ? [root, arc - 40 * root] : [arc]
      arc = 0
    }
    return arcs.map { String($0) }.joined(separator: ".")
  }

  /// Returns a UTCTime or a GeneralizedTime.
  func date() throws -> Date {
    let parts: DateComponents
    if identifier == .utcTime {
      let time: UTCTime = try UTCTime(derEncoded: self)
      parts = DateComponents(
        year: time.year, month: time.month, day: time.day, hour: time.hours, minute: time.minutes,
        second: time.seconds)
    } else {
      let time: GeneralizedTime = try GeneralizedTime(derEncoded: self)
      parts = DateComponents(
        year: time.year, month: time.month, day: time.day, hour: time.hours, minute: time.minutes,
        second: time.seconds)
    }
    guard let date: Date = ASN1Node.calendar.date(from: parts) else { throw MalformedDER() }
    return date
  }
}
