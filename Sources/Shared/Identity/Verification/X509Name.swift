import Foundation
import SwiftASN1
import TextCoding

/// The subject or issuer of a certificate. Comparison ignores string types, ASCII case and extra
/// spaces (RFC 5280, section 7.1).
struct X509Name: Hashable, Sendable, CustomStringConvertible {
  private struct Attribute: Sendable {
    let type: String
    let value: String
  }

  private static let commonNameType: String = "2.5.4.3"
  private static let labels: [String: String] = [
    commonNameType: "CN", "2.5.4.6": "C", "2.5.4.7": "L", "2.5.4.8": "ST", "2.5.4.10": "O",
    "2.5.4.11": "OU", "0.9.2342.19200300.100.1.25": "DC", "1.2.840.113549.1.9.1": "E",
  ]

  private let attributes: [Attribute]
  /// The normalized attributes of each relative distinguished name.
  private let normalized: [Set<[UInt8]>]

  init(_ node: ASN1Node) throws {
    guard node.identifier == .sequence else { throw MalformedDER() }
    let parts: [[Attribute]] = try node.children().map { part in
      try part.children().map { attribute in
        let fields: [ASN1Node] = try attribute.children(atLeast: 2)
        return Attribute(type: try fields[0].objectID(), value: X509Name.string(fields[1]))
      }
    }
    attributes = parts.flatMap(\.self)
    normalized = parts.map { Set($0.map(X509Name.normalize)) }
  }

  /// The most specific CN, which is the last one. etcd chooses the same.
  var commonName: String? { attributes.last { $0.type == X509Name.commonNameType }?.value }

  var isEmpty: Bool { attributes.isEmpty }

  /// Bytes that are the same for equal names, in any process.
  var canonicalBytes: [UInt8] {
    normalized.flatMap { part -> [UInt8] in
      part.sorted { $0.lexicographicallyPrecedes($1) }.flatMap { Array("\($0.count):".utf8) + $0 }
        + [0]
    }
  }

  /// The name in the order of RFC 4514, safe to print.
  var description: String {
    LogLimiter.printable(
      attributes.reversed().map { "\(X509Name.labels[$0.type] ?? $0.type)=\($0.value)" }
        .joined(separator: ","))
  }

  /// Returns true if this name is `base` or a name below it.
  func isWithin(_ base: X509Name) -> Bool { normalized.starts(with: base.normalized) }

  static func == (left: X509Name, right: X509Name) -> Bool { left.normalized == right.normalized }

  func hash(into hasher: inout Hasher) { hasher.combine(normalized) }

  private static func normalize(_ attribute: Attribute) -> [UInt8] {
    let space: UInt8 = UInt8(ascii: " ")
    let uppercase: ClosedRange<UInt8> = UInt8(ascii: "A")...UInt8(ascii: "Z")
    let words: [ArraySlice<UInt8>] = Array(attribute.value.utf8).split(separator: space)
    return Array(attribute.type.utf8) + [space]
      + words.joined(separator: [space]).map { uppercase.contains($0) ? $0 | 0x20 : $0 }
  }

  private static func string(_ node: ASN1Node) -> String {
    let opaque: () -> String = { "#" + Array(node.encodedBytes).hexadecimal.uppercased() }
    guard case .primitive(let bytes) = node.content else { return opaque() }
    switch node.identifier {
    case .bmpString: return String(bytes: bytes, encoding: .utf16BigEndian) ?? opaque()
    case .universalString: return String(bytes: bytes, encoding: .utf32BigEndian) ?? opaque()
    case .teletexString: return String(bytes: bytes, encoding: .isoLatin1) ?? opaque()
    default: return String(validating: bytes, as: UTF8.self) ?? opaque()
    }
  }
}
