import HostSystem
import NIOSSL
import Synchronization

/// BoringSSL's state for new connections. It verifies no certificate itself: `HandshakeWatch` does.
///
/// Each instance has its own keys for session tickets, so a new one ends all resumable sessions.
final class TLSEngine: Sendable {
  /// Accepts connections; nil without an own certificate.
  let server: NIOSSLContext?
  let client: NIOSSLContext
  /// The intermediate CAs of accepted clients. A resumed session reveals only its leaf.
  private let issuers: Mutex<CertificatePool> = Mutex(CertificatePool())

  /// - Throws: `TLSSettingsError`.
  init(_ settings: TLSSettings, own: OwnCertificate?) throws {
    let suites: CipherSuites = try CipherSuites(named: settings.cipherSuites)
    var client: TLSConfiguration = .makeClientConfiguration()
    client.certificateVerification = settings.skipsVerification ? .none : .noHostnameVerification
    client.applicationProtocols = settings.applicationProtocols ?? ["h2"]
    client.apply(settings, suites)
    guard let own else {
      self.server = nil
      self.client = try NIOSSLContext(configuration: client)
      return
    }
    client.certificateChain = own.sources
    client.privateKey = .privateKey(own.key)
    var server: TLSConfiguration = .makeServerConfiguration(
      certificateChain: own.sources, privateKey: .privateKey(own.key))
    server.certificateVerification = settings.requiresCertificate ? .noHostnameVerification : .none
    if settings.invitesCertificate { server.certificateVerification = .optionalVerification }
    // The first protocol that both sides know is chosen.
    server.applicationProtocols = settings.applicationProtocols ?? ["http/1.1", "h2"]
    server.apply(settings, suites)
    do {
      self.server = try NIOSSLContext(configuration: server)
      self.client = try NIOSSLContext(configuration: client)
    } catch {
      throw TLSEngine.mismatch(of: own.chain[0], settings)
    }
  }

  /// Remembers the intermediate CAs of a verified chain, up to `ChainLimits.rememberedIssuers`.
  func remember(_ chain: [ParsedCertificate]) {
    issuers.withLock { pool in
      for issuer in chain.dropFirst().dropLast()
      where pool.all.count < ChainLimits.rememberedIssuers {
        pool.add(issuer)
      }
    }
  }

  /// Returns the leaf of a resumed session, followed by the remembered CAs that may be above it.
  func chain(resuming leaf: ParsedCertificate) -> [ParsedCertificate] {
    issuers.withLock { pool in
      var found: CertificatePool = CertificatePool([leaf])
      var next: Int = 0
      while next < min(found.all.count, ChainLimits.presented) {
        for issuer in pool.possibleIssuers(of: found.all[next]) { found.add(issuer) }
        next += 1
      }
      return found.all
    }
  }

  private static func mismatch(of leaf: ParsedCertificate, _ settings: TLSSettings)
    -> TLSSettingsError
  {
    let certificate: String = "the certificate in \(SecretPath.display(settings.certificateFile))"
    if let fault: String = leaf.key.fault { return TLSSettingsError("\(certificate) \(fault)") }
    guard leaf.extensions.allows(.digitalSignature) else {
      return TLSSettingsError("\(certificate) lacks the key usage digitalSignature")
    }
    return TLSSettingsError(
      "the key in \(SecretPath.display(settings.keyFile)) does not belong to \(certificate)")
  }
}

extension TLSConfiguration {
  fileprivate mutating func apply(_ settings: TLSSettings, _ suites: CipherSuites) {
    trustRoots = .certificates([])
    let allowsTLS12: Bool = settings.minimumVersion == .tls12 && !suites.forTLS12.isEmpty
    minimumTLSVersion = allowsTLS12 ? .tlsv12 : .tlsv13
    if allowsTLS12 { cipherSuiteValues = suites.forTLS12 }
    // BoringSSL's defaults lack Ed25519 and P-521, and include SHA-1.
    curves = [.x25519_MLKEM768, .x25519, .secp256r1, .secp384r1, .secp521r1]
    verifySignatureAlgorithms = [
      .ecdsaSecp256R1Sha256, .ed25519, .rsaPssRsaeSha256, .rsaPkcs1Sha256, .ecdsaSecp384R1Sha384,
      .rsaPssRsaeSha384, .rsaPkcs1Sha384, .ecdsaSecp521R1Sha512, .rsaPssRsaeSha512, .rsaPkcs1Sha512,
    ]
  }
}
