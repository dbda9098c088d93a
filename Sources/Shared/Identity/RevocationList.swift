import Crypto
import Foundation
import SwiftASN1

/// The certificates that CAs have revoked (RFC 5280, section 5), by issuer and serial number.
///
/// The file is as trusted as the server's key beside it, so signatures and dates are not checked.
struct RevocationList: Sendable {
  /// A hash of each issuer and serial number, which is small enough to send to relays.
  private(set) var fingerprints: Set<UInt64> = []

  init(fingerprints: Set<UInt64> = []) { self.fingerprints = fingerprints }

  /// Reads one or more CRLs in PEM or DER.
  ///
  /// - Throws: `TLSSettingsError` if there is no CRL, or a corrupt one.
  init(_ bytes: [UInt8]) throws {
    let file: PEMFile = PEMFile(bytes)
    let lists: [[UInt8]] = file.blocks.filter { $0.label == "X509 CRL" }.map(\.der)
    guard !bytes.isEmpty, file.blocks.isEmpty || !lists.isEmpty else {
      throw TLSSettingsError("it contains no CRL")
    }
    do {
      guard file.corruptCount == 0 else { throw MalformedDER() }
      for list in lists.isEmpty ? [bytes] : lists {
        var rest: ArraySlice<UInt8> = list[...]
        repeat {
          let node: ASN1Node = try .first(in: rest)
          try add(node)
          rest = rest.dropFirst(node.encodedBytes.count)
        } while !rest.isEmpty
      }
    } catch {
      throw TLSSettingsError("it is corrupt, or not a CRL in PEM or DER")
    }
  }

  var isEmpty: Bool { fingerprints.isEmpty }

  func contains(_ certificate: ParsedCertificate) -> Bool {
    !isEmpty
      && fingerprints.contains(Self.fingerprint(of: certificate.serial, from: certificate.issuer))
  }

  private static func fingerprint(of serial: [UInt8], from issuer: X509Name) -> UInt64 {
    SHA256.hash(data: Array(SHA256.hash(data: issuer.canonicalBytes)) + serial).prefix(8).reduce(0)
    { $0 << 8 | UInt64($1) }
  }

  private mutating func add(_ list: ASN1Node) throws {
    // version, signature, issuer, thisUpdate, nextUpdate, revokedCertificates, extensions; the
    // first and the last three may be missing.
    var fields: [ASN1Node] = try list.children(atLeast: 1)[0].children(atLeast: 3)
    if fields[0].identifier == .integer { fields.removeFirst() }
    guard fields.count >= 3 else { throw MalformedDER() }
    let issuer: X509Name = try X509Name(fields[1])
    _ = try fields[2].date()
    let entries: [ASN1Node] =
      try fields.dropFirst(3).first { $0.identifier == .sequence }?.children() ?? []
    let numbers: [[UInt8]] = try entries.map { entry in
      Array(try entry.children(atLeast: 1)[0].bytes(.integer).drop { $0 == 0 })
    }
    fingerprints.formUnion(numbers.map { Self.fingerprint(of: $0, from: issuer) })
  }
}
