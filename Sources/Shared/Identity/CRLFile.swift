import Foundation
import SwiftASN1
import X509

/// The content of a CRL file, in PEM or DER.
struct CRLFile {
  private static let label: String = "X509 CRL"

  var lists: [SignedCRL] = []
  /// True if the file also has other PEM blocks, such as certificates.
  private var hasOtherBlocks: Bool = false
  private let isDER: Bool

  /// - Throws: if a list is corrupt, or if the file is neither PEM, DER nor blank.
  init(reading bytes: [UInt8]) throws {
    let file = PEMFile(bytes)
    isDER = file.blocks.isEmpty && bytes.first == 0x30
    if bytes.allSatisfy({ Character(Unicode.Scalar($0)).isWhitespace }) { return }
    guard file.corruptCount == 0 else { throw MalformedDER() }
    let blocks: [[UInt8]] = file.blocks.filter { $0.label == Self.label }.map(\.der)
    hasOtherBlocks = blocks.count < file.blocks.count
    for block in file.blocks.isEmpty ? [bytes] : blocks {
      var rest: ArraySlice<UInt8> = block[...]
      repeat {
        let node: ASN1Node = try .first(in: rest)
        lists.append(try SignedCRL(node))
        rest = rest.dropFirst(node.encodedBytes.count)
      } while !rest.isEmpty
    }
  }

  /// - Throws: `TLSSettingsError` if the file holds anything but lists, which an update would destroy.
  init(updating bytes: [UInt8]) throws {
    guard let file = try? CRLFile(reading: bytes), !file.hasOtherBlocks else {
      throw TLSSettingsError("it is corrupt, or contains something other than CRLs")
    }
    self = file
  }

  var bytes: [UInt8] {
    if isDER, lists.count == 1 { return lists[0].der }
    return lists.flatMap {
      (PEMDocument(type: CRLFile.label, derBytes: $0.der).pemString + "\n").utf8
    }
  }
}

/// A CertificateList of RFC 5280, section 5.1. It keeps each entry's bytes, so that an update preserves the dates and
/// reasons that another tool wrote.
struct SignedCRL {
  static let numberID: ASN1ObjectIdentifier = [2, 5, 29, 20]
  static let extensionsTag: ASN1Identifier = .init(tagWithNumber: 0, tagClass: .contextSpecific)
  private static let deltaID: ASN1ObjectIdentifier = [2, 5, 29, 27]

  let der: [UInt8]
  let issuer: X509Name
  let entries: [ASN1Node]
  /// The serial number of each entry.
  let serials: [CertificateSerial]
  /// The identifiers are in dotted form.
  let extensions: [(id: String, node: ASN1Node)]
  /// The CRL number; 0 if the list has none.
  let number: CRLNumber

  var isDelta: Bool { extensions.contains { $0.id == Self.deltaID.description } }

  init(_ list: ASN1Node) throws {
    der = Array(list.encodedBytes)
    // version, signature, issuer, thisUpdate, nextUpdate, revokedCertificates, extensions; the
    // first and the last three may be missing.
    var fields: [ASN1Node] = try list.children(atLeast: 1)[0].children(atLeast: 3)
    if fields[0].identifier == .integer { fields.removeFirst() }
    guard fields.count >= 3 else { throw MalformedDER() }
    issuer = try X509Name(fields[1])
    _ = try fields[2].date()
    let rest: ArraySlice<ASN1Node> = fields.dropFirst(3)
    entries = try rest.first { $0.identifier == .sequence }?.children() ?? []
    serials = try entries.map {
      CertificateSerial(bytes: try $0.children(atLeast: 1)[0].bytes(.integer))
    }
    let wrapper: ASN1Node? = rest.first { $0.identifier == Self.extensionsTag }
    extensions = try (wrapper?.children(atLeast: 1)[0].children() ?? []).map {
      (try $0.children(atLeast: 2)[0].objectID(), $0)
    }
    let value: ASN1Node? = try extensions.first { $0.id == Self.numberID.description }?.node
      .children().last
    number = try value.map { try CRLNumber(der: $0.bytes()[...]) } ?? .zero
  }

  func isSigned(by key: Certificate.PublicKey) -> Bool {
    (try? SignedStructure(der))?.isSigned(by: key) == true
  }
}

/// The three parts that a certificate and a CRL share: body, algorithm and signature.
struct SignedStructure {
  let body: ASN1Node
  let fields: [ASN1Node]
  private let algorithm: ASN1ObjectIdentifier
  private let signature: ArraySlice<UInt8>

  init(_ der: [UInt8]) throws {
    let parts: [ASN1Node] = try DER.parse(der).children()
    guard parts.count == 3 else { throw TLSSettingsError("it is not signed") }
    body = parts[0]
    fields = try parts[0].children()
    algorithm = try ASN1ObjectIdentifier(derEncoded: parts[1].children(atLeast: 1)[0])
    signature = try ASN1BitString(derEncoded: parts[2]).bytes
  }

  func isSigned(by key: Certificate.PublicKey) -> Bool {
    guard let scheme: SignatureScheme = .all.first(where: { $0.id == algorithm }) else {
      return false
    }
    return key.isValidSignature(
      signature, for: body.encodedBytes, signatureAlgorithm: scheme.algorithm)
  }
}

/// A signature algorithm with its identifier, which swift-certificates doesn't expose.
struct SignatureScheme {
  let algorithm: Certificate.SignatureAlgorithm
  let id: ASN1ObjectIdentifier
  /// The encoded parameters: NULL for RSA, and none otherwise.
  var parameters: [UInt8] = []

  /// The schemes in the order of preference.
  static let all: [SignatureScheme] = [
    SignatureScheme(algorithm: .ecdsaWithSHA256, id: [1, 2, 840, 10045, 4, 3, 2]),
    SignatureScheme(algorithm: .ecdsaWithSHA384, id: [1, 2, 840, 10045, 4, 3, 3]),
    SignatureScheme(algorithm: .ecdsaWithSHA512, id: [1, 2, 840, 10045, 4, 3, 4]),
    SignatureScheme(algorithm: .ed25519, id: [1, 3, 101, 112]),
    rsa(.sha256WithRSAEncryption, arc: 11), rsa(.sha384WithRSAEncryption, arc: 12),
    rsa(.sha512WithRSAEncryption, arc: 13), rsa(.sha1WithRSAEncryption, arc: 5),
  ]

  private static func rsa(_ algorithm: Certificate.SignatureAlgorithm, arc: UInt) -> SignatureScheme
  {
    SignatureScheme(
      algorithm: algorithm, id: [1, 2, 840, 113_549, 1, 1, arc],
      parameters: DERBytes.node(.null, []))
  }
}

/// Builds DER from parts that are already encoded.
enum DERBytes {
  static func of(_ value: some DERSerializable) throws -> [UInt8] {
    var serializer: DER.Serializer = DER.Serializer()
    try serializer.serialize(value)
    return serializer.serializedBytes
  }

  static func node(_ identifier: ASN1Identifier, _ content: [UInt8]) -> [UInt8] {
    var serializer: DER.Serializer = DER.Serializer()
    serializer.appendPrimitiveNode(identifier: identifier) { $0 += content }
    return serializer.serializedBytes
  }

  static func sequence(_ parts: [[UInt8]], tag: ASN1Identifier = .sequence) -> [UInt8] {
    var serializer: DER.Serializer = DER.Serializer()
    serializer.appendConstructedNode(identifier: tag) { $0.serializeRawBytes(parts.joined()) }
    return serializer.serializedBytes
  }

  /// Returns a UTCTime before 2050 and a GeneralizedTime from then on, as RFC 5280 requires.
  static func time(_ date: Date) -> [UInt8] {
    let text: [UInt8] = Array(date.formatted(.iso8601).filter { $0.isNumber || $0 == "Z" }.utf8)
    return text.lexicographicallyPrecedes("2050".utf8)
      ? node(.utcTime, Array(text.dropFirst(2))) : node(.generalizedTime, text)
  }
}

extension ASN1Node {
  var isTime: Bool { identifier == .utcTime || identifier == .generalizedTime }

  /// True for the pair of times in a certificate.
  var isValidity: Bool { (try? children(atLeast: 1))?.allSatisfy(\.isTime) == true }
}
