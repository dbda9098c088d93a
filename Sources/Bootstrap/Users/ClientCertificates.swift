package import Foundation
import Identity
import RecordModel
package import Records

extension CertificateLedger {
  /// Returns a bootstrap directory's certificates of services and people that aren't revoked, the first to expire first.
  func clientCertificates() throws -> [(file: String, certificate: IssuedCertificate)] {
    try entries().compactMap { entry in
      guard let file: String = entry.file, !entry.isRevoked, file != "admin.pem",
        !file.contains("/")
          || ClientCredential.Kind.allCases.contains(where: { file.hasPrefix($0.rawValue + "/") })
      else { return nil }
      return (file, entry.certificate)
    }
  }
}

extension SavedPermissions {
  /// Adds a problem to a report if a certificate of a person, job or service expires soon. No server knows of those
  /// that are not connected. It writes nothing.
  package func checkCertificates(in report: inout HealthReport, now: Date = Date()) {
    do {
      let authority = try PrivateAuthority(
        certificate: String(contentsOfFile: root + "/ca.pem", encoding: .utf8),
        key: String(contentsOfFile: root + "/ca.key", encoding: .utf8))
      let seconds = Int64(now.timeIntervalSince1970)
      let due = try CertificateLedger(in: root, of: authority).clientCertificates().filter {
        // One that has expired was announced, and must not keep the cluster unhealthy.
        $0.certificate.expiry > now
          && $0.certificate.names.reportedExpiry(at: now).map {
            CertificateExpiry.isNear($0.formatted(.iso8601), now: seconds)
          } == true
      }
      guard let first: Date = due.first?.certificate.expiry else { return }
      report.add(
        .expiringCertificates(
          due.map(\.file), from: first.formatted(.iso8601), now: seconds,
          fix:
            "run 'configsync bootstrap --dir \(root.shellWord) --renew', and hand over the new files. "
            + "If one is no longer needed, revoke it with 'configsync cert revoke'"))
    } catch {
      report.noteUnchecked("issued certificates (\(error))")
    }
  }
}
