package import Foundation
import HostSystem
package import Identity
import KeyServices

/// The certificates that the CA of a directory has issued.
///
/// A renewal overwrites a certificate, but the earlier one stays valid for whoever has its key. So a
/// copy of each is kept in `.issued`, and a revocation covers all certificates of a key.
package struct CertificateLedger: Sendable {
  package struct Entry: Sendable {
    package let certificate: IssuedCertificate
    /// The path within the directory; nil if the file was overwritten, moved or deleted.
    package let file: String?
    package let isRevoked: Bool

    /// Returns `valid`, `revoked` or `expired`.
    package func state(at now: Date) -> String {
      isRevoked ? "revoked" : certificate.expiry < now ? "expired" : "valid"
    }
  }

  package static let crlName: String = "ca.crl"
  private static let copies: String = ".issued"
  /// The end of the name of a key's first certificate.
  private static let firstSuffix: String = ".first.pem"

  private let root: String
  private let authority: PrivateAuthority

  package init(in root: String, of authority: PrivateAuthority) {
    self.root = root
    self.authority = authority
  }

  /// Issues a certificate with a new key, and keeps a copy.
  package func issue(_ request: PrivateAuthority.Request, now: Date) throws
    -> PrivateAuthority.Issued
  {
    let issued: PrivateAuthority.Issued = try authority.issue(request, now: now)
    try keep(issued.certificate, suffix: Self.firstSuffix)
    return issued
  }

  /// Returns a new certificate for the same key and names, and keeps copies of both.
  package func renew(
    _ previous: String, issuedBy issuer: PrivateAuthority? = nil, hosts: [String]? = nil, days: Int,
    now: Date
  ) throws -> String {
    let renewed: String = try authority.renew(
      previous, issuedBy: issuer, hosts: hosts, days: days, now: now)
    for certificate in [previous, renewed] { try keep(certificate, suffix: ".pem") }
    return renewed
  }

  /// Returns the certificates in use and the copies of earlier ones, the first to expire first.
  package func entries() throws -> [Entry] {
    let revoked: Set<CertificateSerial> = try revokedSerials()
    return certificates().map {
      Entry(
        certificate: $0.certificate, file: $0.file,
        isRevoked: revoked.contains($0.certificate.serial))
    }.sorted { $0.certificate.expiry < $1.certificate.expiry }
  }

  /// Returns the certificates that are neither revoked nor expired.
  package func validEntries(at now: Date) throws -> [Entry] {
    try entries().filter { !$0.isRevoked && $0.certificate.expiry > now }
  }

  func revokedSerials() throws -> Set<CertificateSerial> {
    let list: Data = FileManager.default.contents(atPath: path(Self.crlName)) ?? Data()
    return try authority.revokedSerials(in: Array(list))
  }

  /// Returns the serial numbers of the other known certificates that share a key with the given ones.
  ///
  /// - Parameter known: those of the given certificates that were read from files elsewhere.
  /// - Returns: also whether every certificate of these keys is known.
  package func siblings(of serials: [CertificateSerial], known: [IssuedCertificate])
    -> (serials: [CertificateSerial], isComplete: Bool)
  {
    let all: [IssuedCertificate] = certificates().map(\.certificate)
    let keys = Set((all + known).filter { serials.contains($0.serial) }.map(\.publicKey))
    let related: [IssuedCertificate] = all.filter { keys.contains($0.publicKey) }
    let traced = Set(related.filter { hasCopy(of: $0, suffix: Self.firstSuffix) }.map(\.publicKey))
    return (
      Set(related.map(\.serial)).subtracting(serials).sorted { "\($0)" < "\($1)" }, traced == keys
    )
  }

  private func certificates() -> [(certificate: IssuedCertificate, file: String?)] {
    let nested: [String] = ["hosts/", "relays/", "services/", "users/"].flatMap(names).map {
      $0 + "/"
    }
    var seen: Set<CertificateSerial> = []
    return ([""] + nested + [Self.copies + "/"]).flatMap(names).compactMap { name in
      // The directory may also hold other CAs' certificates, and other users' files.
      guard name.hasSuffix(".pem"), let text: String = try? PrivateFile.read(path(name)),
        let certificate = IssuedCertificate(pem: text, issuedBy: authority)
      else { return nil }
      let isNew: Bool = seen.insert(certificate.serial).inserted
      return !name.hasPrefix(Self.copies) ? (certificate, name) : isNew ? (certificate, nil) : nil
    }
  }

  private func keep(_ pem: String, suffix: String) throws {
    guard let certificate = IssuedCertificate(pem: pem, issuedBy: authority),
      !hasCopy(of: certificate, suffix: Self.firstSuffix)
    else { return }
    try FileManager.default.createDirectory(
      atPath: path(Self.copies), withIntermediateDirectories: true,
      attributes: [.posixPermissions: 0o700])
    try GitIgnore.ignoreAll(in: path(Self.copies))
    let file: String = path("\(Self.copies)/\(certificate.serial)\(suffix)")
    try StagedFile(Array(certificate.pem.utf8), for: file, .ownerOnly).commit()
  }

  private func hasCopy(of certificate: IssuedCertificate, suffix: String) -> Bool {
    FileStatus(path: path("\(Self.copies)/\(certificate.serial)\(suffix)")) != nil
  }

  private func path(_ name: String) -> String { root + "/" + name }

  /// Returns the entries of a subdirectory, sorted; none if it doesn't exist.
  private func names(in directory: String) -> [String] {
    ((try? FileManager.default.contentsOfDirectory(atPath: path(directory))) ?? []).sorted().map {
      directory + $0
    }
  }
}
