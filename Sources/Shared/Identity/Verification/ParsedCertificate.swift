import Foundation
import SwiftASN1

/// The fields of a certificate that verification needs (RFC 5280, section 4.1).
///
/// `X509.Certificate` can't stand in for it: that type refuses RSA-PSS signatures, RSA keys below 2048
/// bits and other certificates that etcd accepts.
struct ParsedCertificate: Sendable {
  let der: [UInt8]
  let isVersion3: Bool
  /// The serial number without leading zeros.
  let serial: [UInt8]
  let issuer: X509Name
  let subject: X509Name
  let notBefore: Date
  let notAfter: Date
  let key: CertificateKey
  let signature: CertificateSignature
  let extensions: CertificateExtensions

  init(_ der: [UInt8]) throws {
    let root: ASN1Node = try DER.parse(der)
    let outer: [ASN1Node] = try root.children()
    guard root.identifier == .sequence, outer.count == 3 else { throw MalformedDER() }
    var fields: [ASN1Node] = try outer[0].children(atLeast: 6)
    var version: Int = 0
    if fields[0].contextTag == 0 {
      version = try fields.removeFirst().children(atLeast: 1)[0].count()
    }
    // The algorithm appears twice, and only the inner one is signed.
    guard version <= 2, fields.count >= 6, fields[1].encodedBytes == outer[1].encodedBytes else {
      throw MalformedDER()
    }
    let validity: [ASN1Node] = try fields[3].children(atLeast: 2)
    self.der = der
    isVersion3 = version == 2
    serial = Array(try fields[0].bytes(.integer).drop { $0 == 0 })
    issuer = try X509Name(fields[2])
    subject = try X509Name(fields[4])
    notBefore = try validity[0].date()
    notAfter = try validity[1].date()
    key = try CertificateKey(fields[5])
    signature = try CertificateSignature(outer[2], algorithm: outer[1], over: outer[0])
    let list: ASN1Node? = fields.dropFirst(6).first { $0.contextTag == 3 }
    extensions = try CertificateExtensions(list?.children(atLeast: 1)[0].children() ?? [])
  }

  var isSelfIssued: Bool { subject == issuer }

  /// Returns true if both certificates are for the same names and key, as a renewal is.
  func hasSameOwner(as other: ParsedCertificate) -> Bool {
    subject == other.subject && key == other.key && extensions.names == other.extensions.names
  }

  /// Returns why the certificate can't be part of a chain, as a predicate such as "expired on …".
  func fault(for role: CertificateRole, at now: Date) -> String? {
    if notAfter < now { return "expired on \(notAfter.formatted(.iso8601))" }
    if notBefore > now {
      return "is not valid before \(notBefore.formatted(.iso8601)): check the clocks"
    }
    if let unknown: String = extensions.unsupportedCritical {
      return "has an unsupported critical extension (\(LogLimiter.printable(unknown)))"
    }
    guard extensions.allows(role) else { return "lacks the extended key usage \(role.usageName)" }
    return nil
  }

  /// Returns why the certificate can't identify a side of a connection, as a predicate.
  func faultAsLeaf(for role: CertificateRole, at now: Date) -> String? {
    if let fault: String = fault(for: role, at: now) { return fault }
    if role == .client, extensions.isAuthority == true {
      return "is a CA certificate (CA:TRUE), which can't identify a client"
    }
    return extensions.allows(.digitalSignature) ? key.fault : "lacks the key usage digitalSignature"
  }
}

/// The side of a connection that a certificate identifies.
enum CertificateRole: Hashable, Sendable {
  case client, server

  var usageName: String { self == .client ? "clientAuth" : "serverAuth" }
  var usageID: String { self == .client ? "1.3.6.1.5.5.7.3.2" : "1.3.6.1.5.5.7.3.1" }
}
