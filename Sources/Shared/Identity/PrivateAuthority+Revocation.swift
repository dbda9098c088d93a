package import Foundation
import SwiftASN1
import TextCoding
import X509

/// The serial number of a certificate.
package struct CertificateSerial: Hashable, Sendable, CustomStringConvertible {
  /// The longest serial number that RFC 5280 allows.
  private static let maxBytes: Int = 20

  /// The content of the DER integer.
  let bytes: [UInt8]

  init(bytes: some Sequence<UInt8>) { self.bytes = Array(bytes) }

  /// Parses hexadecimal digits as OpenSSL prints them: `0A1B`, `serial=0A1B`, `0a:1b` or `0x0a1b`.
  package init?(hex text: String) {
    let digits: [Character] = text.trimmingPrefix("serial=").trimmingPrefix("0x").filter {
      $0 != ":"
    }
    let values: [UInt8] = digits.compactMap { UInt8(String($0), radix: 16) }
    guard !digits.isEmpty, values.count == digits.count else { return nil }
    let padded: [UInt8] = (values.count.isMultiple(of: 2) ? [] : [0]) + values
    var number: [UInt8] = []
    for index in stride(from: 0, to: padded.count, by: 2) {
      let byte: UInt8 = padded[index] * 16 + padded[index + 1]
      if byte != 0 || !number.isEmpty { number.append(byte) }
    }
    guard number.count <= CertificateSerial.maxBytes else { return nil }
    bytes = (number.first ?? 0x80) >= 0x80 ? [0] + number : number
  }

  /// The digits as `openssl x509 -serial` prints them.
  package var description: String {
    let number: ArraySlice<UInt8> = bytes.dropFirst(bytes.count > 1 && bytes[0] == 0 ? 1 : 0)
    return number.hexadecimal.uppercased()
  }
}

extension PrivateAuthority {
  /// A CRL file after an update.
  package struct Revocation: Sendable {
    /// The new content of the file; nil if it needs no change.
    package var file: [UInt8]?
    /// The number of this CA's list in the file.
    package var number: CRLNumber
    /// The serial numbers that were not in the list before.
    package var added: [CertificateSerial]
    /// The number of entries in this CA's list.
    package var entryCount: Int
  }

  /// Returns the serial number of the first certificate in a PEM or DER file.
  ///
  /// - Throws: `TLSSettingsError` if there is no certificate, or this CA has not issued it.
  package func serial(ofCertificate file: [UInt8]) throws -> CertificateSerial {
    let blocks: [PEMDocument]? = try? PEMDocument.parseMultiple(
      pemString: String(decoding: file, as: UTF8.self))
    let der: [UInt8] = blocks?.first { $0.discriminator == "CERTIFICATE" }?.derBytes ?? file
    guard let signed: SignedStructure = try? SignedStructure(der),
      let serial: ASN1Node = signed.fields.first(where: { $0.identifier == .integer }),
      signed.fields.contains(where: \.isValidity)
    else { throw TLSSettingsError("it is not a certificate") }
    guard signed.isSigned(by: certificate.publicKey) else {
      throw TLSSettingsError("it was not issued by the CA '\(name)'")
    }
    guard signed.body.encodedBytes != (try ownStructure().body.encodedBytes) else {
      throw TLSSettingsError(
        "it is the CA's own certificate; to distrust a CA, remove it from the trusted CA files")
    }
    return CertificateSerial(bytes: try serial.bytes())
  }

  /// Returns true if this CA's list in a CRL file has the serial number.
  package func hasRevoked(_ serial: CertificateSerial, in file: [UInt8]) throws -> Bool {
    try revokedSerials(in: file).contains(serial)
  }

  /// Returns the serial numbers in this CA's list in a CRL file.
  package func revokedSerials(in file: [UInt8]) throws -> Set<CertificateSerial> {
    Set(try CRLFile(updating: file).lists.filter(isOwn).flatMap(\.serials))
  }

  /// Returns a CRL file without the lists of other CAs.
  package func ownLists(in file: [UInt8]) throws -> [UInt8] {
    var content = try CRLFile(updating: file)
    content.lists.removeAll { !isOwn($0) }
    return content.bytes
  }

  /// Adds serial numbers to this CA's list in a CRL file. Earlier entries, the lists of other CAs
  /// and the file's encoding are kept. Without serial numbers, the list is created or signed again.
  ///
  /// - Parameters:
  ///   - file: the current content; empty for a new file.
  ///   - days: the time until the list's next update; nil for the expiry of the CA.
  /// - Throws: `TLSSettingsError` if the file is corrupt, or the CA may not sign CRLs.
  package func revoke(
    _ serials: [CertificateSerial], in file: [UInt8], days: Int?, now: Date
  ) throws -> Revocation {
    guard try certificate.extensions.keyUsage?.cRLSign != false else {
      throw TLSSettingsError("the CA's certificate lacks the key usage cRLSign")
    }
    var content = try CRLFile(updating: file)
    let own: [SignedCRL] = content.lists.filter(isOwn)
    var known: Set<CertificateSerial> = []
    var entries: [[UInt8]] = own.flatMap { zip($0.serials, $0.entries) }
      .filter { known.insert($0.0).inserted }.map { Array($0.1.encodedBytes) }
    let added: [CertificateSerial] = serials.filter { known.insert($0).inserted }
    let number: CRLNumber = own.map(\.number).max() ?? .zero
    guard serials.isEmpty || !added.isEmpty else {
      return Revocation(file: nil, number: number, added: [], entryCount: entries.count)
    }
    guard let next: CRLNumber = number.next else {
      throw TLSSettingsError("the CRL number can't be incremented")
    }
    entries += added.map {
      DERBytes.sequence([DERBytes.node(.integer, $0.bytes), DERBytes.time(now)])
    }
    let nextUpdate: Date =
      days.map { now + Double($0) * PrivateAuthority.day } ?? certificate.notValidAfter
    guard nextUpdate > now else { throw TLSSettingsError("the CA's certificate has expired") }
    let extensions: [[UInt8]] = try crlExtensions(number: next, after: own.last)
    let list: SignedCRL = try SignedCRL(
      DER.parse(
        signList(entries: entries, extensions: extensions, now: now, nextUpdate: nextUpdate)))
    let position: Int = content.lists.firstIndex(where: isOwn) ?? content.lists.count
    content.lists.removeAll(where: isOwn)
    content.lists.insert(list, at: position)
    return Revocation(
      file: content.bytes, number: next, added: added, entryCount: entries.count)
  }

  /// A CA that replaces another may have the same name, so the signature decides.
  private func isOwn(_ list: SignedCRL) -> Bool {
    !list.isDelta && list.isSigned(by: certificate.publicKey)
  }

  private func ownStructure() throws -> SignedStructure {
    try SignedStructure(DERBytes.of(certificate))
  }

  private func crlExtensions(number: CRLNumber, after previous: SignedCRL?) throws -> [[UInt8]] {
    var values: [(id: ASN1ObjectIdentifier, value: [UInt8])] = []
    if let key: SubjectKeyIdentifier = try certificate.extensions.subjectKeyIdentifier {
      let identifier: [UInt8] = DERBytes.node(
        ASN1Identifier(tagWithNumber: 0, tagClass: .contextSpecific), Array(key.keyIdentifier))
      values.append((.X509ExtensionID.authorityKeyIdentifier, DERBytes.sequence([identifier])))
    }
    values.append((SignedCRL.numberID, number.der))
    let kept: [[UInt8]] = (previous?.extensions ?? [])
      .filter { old in !values.contains { $0.id.description == old.id } }.map {
        Array($0.node.encodedBytes)
      }
    return try values.map {
      DERBytes.sequence([try DERBytes.of($0.id), DERBytes.node(.octetString, $0.value)])
    } + kept
  }

  /// Returns a CertificateList of RFC 5280, section 5.1.
  private func signList(
    entries: [[UInt8]], extensions: [[UInt8]], now: Date, nextUpdate: Date
  ) throws -> [UInt8] {
    let scheme: SignatureScheme = try signatureScheme()
    // The subject is copied byte for byte, since verifiers compare it that way.
    let fields: [ASN1Node] = try ownStructure().fields
    guard let subject: ASN1Node = fields.drop(while: { !$0.isValidity }).dropFirst().first
    else { throw TLSSettingsError("the CA's certificate has no subject") }
    let algorithm: [UInt8] = DERBytes.sequence([try DERBytes.of(scheme.id), scheme.parameters])
    let body: [UInt8] = DERBytes.sequence([
      DERBytes.node(.integer, [1]), algorithm, Array(subject.encodedBytes),
      DERBytes.time(now - PrivateAuthority.skew), DERBytes.time(nextUpdate),
      entries.isEmpty ? [] : DERBytes.sequence(entries),
      DERBytes.sequence([DERBytes.sequence(extensions)], tag: SignedCRL.extensionsTag),
    ])
    let signature: [UInt8] = try key.sign(bytes: body, signatureAlgorithm: scheme.algorithm)
      .rawRepresentation
    return DERBytes.sequence([body, algorithm, DERBytes.node(.bitString, [0] + signature)])
  }
}
