import Foundation

@testable import Identity

/// Parses a certificate in DER or PEM, and runs every check of a handshake on it. The checks that
/// follow a valid signature are called directly, since no mutated input has one.
@Sendable func fuzzCertificate(_ bytes: [UInt8]) {
  _ = try? TLSFiles.certificates(in: bytes, path: "input")
  _ = try? fuzzedAuthority?.serial(ofCertificate: bytes)
  guard let certificate = try? ParsedCertificate(bytes) else { return }
  let peer = PeerCertificate(certificate)
  _ = (peer.isFor(host: "a.example.com"), MemberName(peer), "\(certificate.subject)")
  _ = certificate.signature.isValid(for: certificate.key)
  _ = certificate.extensions.constraints?.forbiddenName(in: certificate)
  _ = CertificatePolicies.areValid(in: Array(repeating: certificate, count: 3))
  for role in [CertificateRole.server, .client] {
    let chain: [ParsedCertificate]? = try? ChainVerifier.chain(
      for: [certificate, certificate], as: role, anchors: CertificatePool(),
      revoked: RevocationList(), at: certificate.notBefore)
    precondition(chain == nil, "no certificate is valid without a trusted CA")
  }
}

/// Reads a CRL file as a member does, and updates it as a CA does.
@Sendable func fuzzCRL(_ bytes: [UInt8]) {
  _ = try? RevocationList(bytes)
  _ = try? CRLFile(updating: bytes).lists.map {
    ($0.number.next?.der, $0.serials.map(\.description))
  }
  let serial = CertificateSerial(bytes: [1])
  guard
    let updated: [UInt8] = try? fuzzedAuthority?.revoke([serial], in: bytes, days: 1, now: Date())
      .file
  else { return }
  precondition(
    (try? fuzzedAuthority?.hasRevoked(serial, in: updated)) == true, "an updated file is readable")
}

private let fuzzedAuthority: PrivateAuthority? = {
  let made = try? PrivateAuthority.create("fuzz", days: 30, now: Date())
  return made.flatMap { try? PrivateAuthority(certificate: $0.certificate, key: $0.key) }
}()
