import Foundation

/// The rules for the other side's certificate in one handshake.
struct CertificateCheck: Sendable {
  let settings: TLSSettings
  let material: TLSMaterial
  /// The name or address of the server to which this side connects; nil if this side is the server.
  let host: String?
  /// Returns why a certificate is refused beyond `TLSSettings`; nil to accept it.
  let refusal: @Sendable (PeerCertificate) -> String?

  /// The role of the other side.
  var role: CertificateRole { host == nil ? .client : .server }

  /// False if any server is accepted. A client's certificate is always verified.
  var isEnabled: Bool { role == .client || !settings.skipsVerification }

  /// Verifies the chain and the names of the presented certificates.
  func accept(_ presented: [ParsedCertificate]) throws(CertificateRefusal)
    -> OpenConnections.Verified
  {
    let verified = try OpenConnections.Verified(presented, as: role, with: material, at: Date())
    let peer: PeerCertificate = PeerCertificate(verified.chain[0])
    let shown: String = LogLimiter.printable(peer.names.joined(separator: ", "))
    if let host, !peer.isServer(host) {
      throw CertificateRefusal(
        peer.hosts.isEmpty && peer.addresses.isEmpty
          ? "the server's certificate is for \(shown): it has no DNS or IP SAN, and needs one for \(host)"
          : "the server's certificate is for \(shown), not for \(host)")
    }
    let (names, hosts) = (settings.allowedCommonNames, settings.allowedHosts)
    if !names.isEmpty, !names.contains(peer.commonName ?? "") {
      throw CertificateRefusal(
        "the CN '\(LogLimiter.printable(peer.commonName ?? ""))' is not allowed")
    }
    if !hosts.isEmpty, !hosts.contains(where: peer.isFor) {
      throw CertificateRefusal("the certificate is for \(shown), which is not allowed")
    }
    if let reason: String = refusal(peer) { throw CertificateRefusal(LogLimiter.printable(reason)) }
    return verified
  }
}

/// A reason why the other side's certificate is refused.
public struct CertificateRefusal: Error, Hashable, CustomStringConvertible {
  public var description: String
  init(_ description: String) { self.description = description }
}
