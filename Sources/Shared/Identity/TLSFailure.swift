import Foundation
import NIOSSL
import X509

/// A reason, for people, why a connection could not be secured.
public struct TLSFailure: Error, Hashable, CustomStringConvertible {
  public var description: String

  /// The failure of a listener or connection with TLS for which nobody has named a certificate.
  public static let noCertificate = TLSFailure("there are no files for TLS")

  static let closedAtOnce = TLSFailure(
    "the other side has closed the connection at once: it does not trust this side's certificate, or asks "
      + "for one")

  init(_ description: String) { self.description = description }

  /// - Returns: nil unless the other side has refused this one.
  init?(refusal error: any Error) {
    let text = "\(error)"
    guard let alert = TLSFailure.alerts.first(where: { text.contains($0.name) }) else { return nil }
    description = alert.meaning
  }

  /// - Parameter certificate: the one that the other side has shown.
  init(_ error: any Error, showing certificate: Certificate?) {
    let names = certificate.flatMap { try? PeerCertificate($0) }?.names.joined(separator: ", ")
    let text = "\(error)"
    if error as? NIOSSLExtraError == .failedToValidateHostname {
      description = "the certificate is for \(names ?? "another host")"
    } else if text.contains("CERTIFICATE_VERIFY_FAILED") {
      description = TLSFailure.fault(of: certificate)
    } else if let alert = TLSFailure.alerts.first(where: { text.contains($0.name) }) {
      description = alert.meaning
    } else {
      description = "TLS failed: \(text)"
    }
  }

  /// Returns why a certificate is not trusted.
  private static func fault(of certificate: Certificate?) -> String {
    guard let certificate else {
      return "the certificate is signed by an unknown CA, or has expired"
    }
    let now = Date()
    if certificate.notValidAfter < now {
      return
        "the other side's certificate expired on \(certificate.notValidAfter.formatted(.iso8601))"
    }
    if certificate.notValidBefore > now {
      return
        "the certificate begins on \(certificate.notValidBefore.formatted(.iso8601)): check the clocks"
    }
    return "the certificate is of an authority that is not trusted here: '\(certificate.issuer)'"
  }

  /// The alerts by which the other side refuses, by BoringSSL's names.
  private static let alerts: [(name: String, meaning: String)] = [
    ("CERTIFICATE_REQUIRED", "the other side asks for a certificate"),
    ("PEER_DID_NOT_RETURN_A_CERTIFICATE", "the other side has shown no certificate"),
    ("ALERT_UNKNOWN_CA", "the other side does not trust the authority of this certificate"),
    ("ALERT_CERTIFICATE_EXPIRED", "the other side says that this certificate has expired"),
    ("ALERT_BAD_CERTIFICATE", "the other side refuses this certificate"),
    ("ALERT_CERTIFICATE_UNKNOWN", "the other side refuses this certificate"),
    (
      "ALERT_HANDSHAKE_FAILURE",
      "the two sides have no cipher suite in common, or one needs a certificate"
    ),
    ("ALERT_PROTOCOL_VERSION", "the two sides have no version of TLS in common"),
    ("UNSUPPORTED_PROTOCOL", "the two sides have no version of TLS in common"),
    ("WRONG_VERSION_NUMBER", "the other side does not speak TLS"),
    ("EOF during handshake", "the other side has closed the connection: it may not speak TLS"),
    ("HTTP_REQUEST", "the other side does not speak TLS"),
  ]
}
