import Crypto
import Foundation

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
    guard let file = try? CRLFile(reading: bytes) else {
      throw TLSSettingsError("it is corrupt, or not a CRL in PEM or DER")
    }
    guard !file.lists.isEmpty else { throw TLSSettingsError("it contains no CRL") }
    for list in file.lists {
      fingerprints.formUnion(
        list.serials.map {
          Self.fingerprint(of: Array($0.bytes.drop { $0 == 0 }), from: list.issuer)
        })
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
}
