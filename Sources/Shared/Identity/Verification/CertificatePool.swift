/// A set of certificates, indexed by subject.
struct CertificatePool: Sendable {
  /// The certificates in the order in which they were added.
  private(set) var all: [ParsedCertificate] = []
  private var bySubject: [X509Name: [ParsedCertificate]] = [:]

  init(_ certificates: some Sequence<ParsedCertificate> = []) {
    for certificate in certificates { add(certificate) }
  }

  mutating func add(_ certificate: ParsedCertificate) {
    guard !contains(certificate) else { return }
    all.append(certificate)
    bySubject[certificate.subject, default: []].append(certificate)
  }

  func contains(_ certificate: ParsedCertificate) -> Bool {
    named(certificate.subject).contains { $0.der == certificate.der }
  }

  func named(_ subject: X509Name) -> [ParsedCertificate] { bySubject[subject] ?? [] }

  /// Returns the certificates with the name of `child`'s issuer, those with its key ID first.
  func possibleIssuers(of child: ParsedCertificate) -> [ParsedCertificate] {
    let candidates: [ParsedCertificate] = named(child.issuer)
    let keyID: [UInt8]? = child.extensions.issuerKeyID
    return candidates.filter { $0.extensions.keyID == keyID }
      + candidates.filter { $0.extensions.keyID != keyID }
  }
}
