import SwiftASN1
import X509

/// The certificates that authorities have revoked (RFC 5280, section 5).
///
/// The file is as trusted as the server's key beside it, so the lists' signatures are not checked.
struct RevocationList: Sendable {
  private struct Revoked: Hashable {
    var issuer: DistinguishedName
    var serial: ArraySlice<UInt8>
  }

  private var revoked: Set<Revoked> = []

  init() {}

  /// Reads one or more lists in PEM, or one in DER.
  ///
  /// - Throws: `TLSSettingsError` if there is no list, or a damaged one.
  init(_ bytes: [UInt8]) throws {
    do {
      if let text = String(validating: bytes, as: UTF8.self), text.contains("-----BEGIN") {
        let lists = try PEMDocument.parseMultiple(pemString: text)
          .filter { $0.discriminator == "X509 CRL" }
        guard !lists.isEmpty else { throw TLSSettingsError("it holds no 'X509 CRL'") }
        for list in lists { try add(list.derBytes) }
      } else {
        try add(bytes)
      }
    } catch let error as TLSSettingsError {
      throw error
    } catch {
      throw TLSSettingsError("it is no list of revoked certificates")
    }
  }

  func contains(_ certificate: Certificate) -> Bool {
    !revoked.isEmpty
      && revoked.contains(
        Revoked(
          issuer: certificate.issuer,
          serial: RevocationList.digits(certificate.serialNumber.bytes)))
  }

  private mutating func add(_ der: [UInt8]) throws {
    let list = try RevocationList.children(of: DER.parse(der))
    guard let body = list.first else { throw TLSSettingsError("it is cut off") }
    // version, signature, issuer, thisUpdate, nextUpdate, revokedCertificates, extensions; the
    // first, the fifth and the last two may be missing.
    var fields = try RevocationList.children(of: body)[...]
    if fields.first?.identifier == .integer { fields = fields.dropFirst() }
    guard let name = fields.dropFirst().first else { throw TLSSettingsError("it is cut off") }
    let issuer = try DistinguishedName(derEncoded: name)
    fields = fields.dropFirst(3)
    if let time = fields.first?.identifier, time == .utcTime || time == .generalizedTime {
      fields = fields.dropFirst()
    }
    guard let entries = fields.first, entries.identifier == .sequence else { return }
    for entry in try RevocationList.children(of: entries) {
      guard let number = try RevocationList.children(of: entry).first,
        case .primitive(let serial) = number.content
      else { throw TLSSettingsError("it is damaged") }
      revoked.insert(Revoked(issuer: issuer, serial: RevocationList.digits(serial)))
    }
  }

  private static func children(of node: ASN1Node) throws -> [ASN1Node] {
    guard case .constructed(let nodes) = node.content else {
      throw TLSSettingsError("it is damaged")
    }
    return Array(nodes)
  }

  /// Returns a number without the zeros that only keep it positive.
  private static func digits(_ number: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
    ArraySlice(Array(number.drop { $0 == 0 }))
  }
}
