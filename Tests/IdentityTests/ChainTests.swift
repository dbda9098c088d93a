import Crypto
import Foundation
import NIOCore
import NIOSSL
import SwiftASN1
import TestSupport
import Testing
import X509

@testable import Identity

/// A certificate and its key, for building hierarchies. `make certificates` compares many more with etcd.
private struct Node {
  let certificate: Certificate
  let key: P256.Signing.PrivateKey

  init(
    _ name: String, under issuer: Node? = nil, isAuthority: Bool = true, hours: Double = 24,
    key: P256.Signing.PrivateKey = P256.Signing.PrivateKey()
  ) throws {
    let subject: DistinguishedName = try DistinguishedName { CommonName(name) }
    self.key = key
    certificate = try Certificate(
      version: .v3, serialNumber: .init(), publicKey: .init(key.publicKey),
      notValidBefore: Date() - 100 * 3_600, notValidAfter: Date() + hours * 3_600,
      issuer: issuer?.certificate.subject ?? subject, subject: subject,
      signatureAlgorithm: .ecdsaWithSHA256,
      extensions: try Certificate.Extensions {
        Critical(
          isAuthority
            ? BasicConstraints.isCertificateAuthority(maxPathLength: nil) : .notCertificateAuthority
        )
      }, issuerPrivateKey: .init(issuer?.key ?? key))
  }

  static func pem(_ nodes: [Node]) throws -> String {
    try nodes.map { try $0.certificate.serializeAsPEM().pemString + "\n" }.joined()
  }
}

struct ChainTests {
  private let files: Certificates
  private let root: Node
  private let branch: Node
  private let leaf: Node

  init() throws {
    files = try Certificates()
    root = try Node("acme")
    branch = try Node("branch", under: root)
    leaf = try Node("app", under: branch, isAuthority: false, hours: 48)
  }

  private func server(trusting anchors: [Node]) throws -> TLSIdentity {
    var settings: TLSSettings = try files.issue(.member, "a")
    try files.write(Node.pem(anchors), "trusted.pem")
    try files.revoke([])
    settings.authorityFile = files.path("trusted.pem")
    settings.revocationFile = files.path("revoked.pem")
    settings.requiresCertificate = true
    return try TLSIdentity(settings)
  }

  private func client(_ chain: [Node]) throws -> TLSIdentity {
    try files.write(Node.pem(chain), "app.pem")
    try files.write(chain[0].key.pemRepresentation, "app.key")
    var settings: TLSSettings = TLSSettings()
    settings.certificateFile = files.path("app.pem")
    settings.keyFile = files.path("app.key")
    settings.authorityFile = files.path("ca.pem")
    return try TLSIdentity(settings)
  }

  /// Revokes a certificate of `root`, which has the name of the CA in `files`.
  private func revoke(_ node: Node) throws {
    try files.write(Node.pem([node]), "lost.pem")
    try files.revoke([files.path("lost.pem")])
  }

  private func verdict(_ presented: [Node], trusting anchors: [Node], revoking: Node? = nil) throws
    -> String
  {
    func parse(_ nodes: [Node]) throws -> [ParsedCertificate] {
      try nodes.map { try ParsedCertificate($0.certificate.serializeAsPEM().derBytes) }
    }
    if let revoking { try revoke(revoking) } else { try files.revoke([]) }
    do {
      return try ChainVerifier.chain(
        for: parse(presented), as: .client, anchors: CertificatePool(parse(anchors)),
        revoked: RevocationList(TLSFiles.read(files.path("revoked.pem"))), at: Date()
      ).map { $0.subject.commonName ?? "" }.joined(separator: " < ")
    } catch {
      return "\(error)"
    }
  }

  @Test func anyValidPathIsFound() throws {
    let expired: Node = try Node("acme", hours: -1, key: root.key)
    let crossSigned: Node = try Node("branch", under: Node("other"), key: branch.key)
    #expect(try verdict([leaf], trusting: [branch]) == "app < branch")
    #expect(try verdict([leaf], trusting: [leaf]) == "app")
    #expect(
      try verdict([leaf, root, crossSigned, branch], trusting: [expired, root])
        == "app < branch < acme")
    #expect(try verdict([leaf, branch], trusting: [expired]).hasPrefix("the CA 'CN=acme' expired"))
  }

  @Test func neitherANameNorALeafMakesACA() throws {
    let impostor: Node = try Node("acme")
    #expect(try verdict([leaf, branch, root], trusting: [impostor]).contains("unknown CA"))
    let child: Node = try Node("root", under: leaf, isAuthority: false)
    #expect(try verdict([child, leaf, branch], trusting: [root]).contains("CA:TRUE"))
    #expect(try verdict([child], trusting: [leaf]).contains("CA:TRUE"))
  }

  @Test func aRevokedCAIsRefusedWhereverItsCertificateComesFrom() throws {
    let twig: Node = try Node("twig", under: branch)
    let below: Node = try Node("below", under: twig, isAuthority: false)
    let revoked: String = "the CA 'CN=branch' is revoked"
    #expect(try verdict([leaf, branch], trusting: [root], revoking: branch) == revoked)
    #expect(try verdict([leaf], trusting: [root, branch], revoking: branch) == revoked)
    #expect(try verdict([below], trusting: [root, branch, twig], revoking: branch) == revoked)
    #expect(try verdict([below], trusting: [root, branch, twig]) == "below < twig")
  }

  /// Six CAs that all sign each other have too many paths to try.
  @Test func theSearchIsBounded() throws {
    let mesh: [Node] = try (0..<6).map { try Node("ca\($0)") }
    let crossed: [Node] = try mesh.enumerated().flatMap { index, subject in
      try mesh.map { try Node("ca\(index)", under: $0, key: subject.key) }
    }
    let start: Node = try Node("app", under: mesh[0], isAuthority: false)
    #expect(try verdict([start] + crossed, trusting: [root]).contains("too many CA certificates"))
  }

  enum Change: CaseIterable { case caRemoved, caRevoked, caExpired, revokedBesideCorruptKey }

  @Test(.timeLimit(.minutes(5)), arguments: Change.allCases)
  func anOpenConnectionEndsWithItsChain(change: Change) async throws {
    let other: Node = try Node("other", hours: 100)
    let server: TLSIdentity = try server(trusting: [root])
    let outcome = try await Handshake.run(server: server, client: client([leaf, branch])) { open in
      try files.write(Node.pem([other, root]), "trusted.pem")
      _ = server.look()
      #expect(open.isActive, "a new CA changes nothing for the others")
      if change == .caRemoved { try files.write(Node.pem([other]), "trusted.pem") }
      if change == .revokedBesideCorruptKey { try files.write("", "a.key") }
      if [.caRevoked, .revokedBesideCorruptKey].contains(change) { try revoke(branch) }
      _ = server.look(at: Date() + (change == .caExpired ? 30 * 3_600 : 0))
      try await open.closeFuture.get()
    }
    #expect(outcome == .secured(user: nil))
  }

  @Test(arguments: ["trusted.pem", "revoked.pem", "a.pem", "a.key"])
  func aCorruptFileIsReportedAndThePreviousOneStays(name: String) async throws {
    let server: TLSIdentity = try server(trusting: [Node("other"), root])
    let valid: String = try String(contentsOfFile: files.path(name), encoding: .utf8)
    for corrupt in ["", "<html>", String(valid.dropLast(60))] {
      try files.write(corrupt, name)
      guard case .refused(let reason) = server.look() else { throw TLSSettingsError(corrupt) }
      #expect(reason.description.contains(name) && server.isOutdated)
      #expect(
        try await Handshake.run(server: server, client: client([leaf, branch]))
          == .secured(user: nil))
      try files.write(valid, name)
      _ = server.look()
      #expect(!server.isOutdated)
    }
  }

  @Test func aPartlyCorruptBundleStartsWithItsValidCAs() throws {
    var settings: TLSSettings = TLSSettings()
    settings.authorityFile = files.path("bundle.pem")
    try files.write(Node.pem([branch]).dropLast(60) + "\n" + Node.pem([root]), "bundle.pem")
    let identity: TLSIdentity = try TLSIdentity(settings)
    #expect(identity.isOutdated && identity.expiringAuthority()?.name == "CN=acme")
  }

  @Test func aRenewedCAIsNoCauseForAWarning() throws {
    let retired: Node = try Node("retired", hours: -1)
    let renewed: Node = try Node("acme", hours: 1_000, key: root.key)
    #expect(
      try server(trusting: [retired, root, renewed]).expiringAuthority()?.expiry
        == renewed.certificate.notValidAfter)
    #expect(try server(trusting: [branch, renewed]).expiringAuthority()?.name == "CN=branch")
    #expect(try server(trusting: [retired]).expiringAuthority()?.name == "CN=retired")
  }

  @Test func cipherSuitesHaveTheNamesOfEtcd() throws {
    #expect(try CipherSuites(named: []).forTLS12.count == 6)
    #expect(try CipherSuites(named: ["TLS_AES_128_GCM_SHA256"]).forTLS12.isEmpty)
    let mixed: [String] = ["TLS_RSA_WITH_3DES_EDE_CBC_SHA", "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305"]
    #expect(
      try CipherSuites(named: mixed).forTLS12 == [.TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256])
    #expect(throws: TLSSettingsError.self) { try CipherSuites(named: ["AES128-SHA"]) }
  }

  @Test func aServersNameMatchesAsInEtcd() throws {
    let loopback: [UInt8] = [UInt8](repeating: 0, count: 15) + [1]
    let names: [GeneralName] = [
      .dnsName("*.Example.com"), .dnsName("10.0.0.1"), .dnsName("*.0.0.2"),
      .ipAddress(ASN1OctetString(contentBytes: loopback[...])),
    ]
    let peer: PeerCertificate = try #require(TLSIdentity(files.issue("names", names)).own)
    for host in ["a.example.com", "A.EXAMPLE.COM.", "::1", "[0:0::1]"] {
      #expect(peer.isServer(host), "\(host)")
    }
    for host in ["example.com", "a.b.example.com", ".example.com", "10.0.0.1", "10.0.0.2", "names"]
    {
      #expect(!peer.isServer(host), "\(host)")
    }
  }

  @Test func aCertificateWithAnyByteChangedIsRefused() throws {
    let der: [UInt8] = try leaf.certificate.serializeAsPEM().derBytes
    let anchors: CertificatePool = try CertificatePool([
      ParsedCertificate(branch.certificate.serializeAsPEM().derBytes)
    ])
    for index in der.indices {
      var changed: [UInt8] = der
      changed[index] ^= 0x81
      #expect(throws: (any Error).self, "byte \(index)") {
        try ChainVerifier.chain(
          for: [ParsedCertificate(changed)], as: .client, anchors: anchors,
          revoked: RevocationList(), at: Date())
      }
    }
  }
}
