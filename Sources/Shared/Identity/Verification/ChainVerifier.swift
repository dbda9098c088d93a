import Foundation

/// Limits on the work that the other side of a connection can cause with its certificates.
enum ChainLimits {
  /// Certificates of a handshake that are read; further ones are ignored.
  static let presented: Int = 64
  /// Presented CAs that are tried as issuers before the chain is refused.
  static let issuersTried: Int = 32
  /// Names times constraints that are compared for one chain before it is refused.
  static let nameComparisons: Int = 250_000
  /// Intermediate CAs that a listener remembers for resumed sessions. A session that needs another
  /// one is refused, and the client's next handshake is a full one.
  static let rememberedIssuers: Int = 1_024
}

/// A search for a valid path from a certificate to a trusted one, by the rules of Go's crypto/x509,
/// which etcd uses. Every certificate in `anchors` is trusted, whether or not it is self-signed.
struct ChainVerifier {
  private let anchors: CertificatePool
  private let revoked: RevocationList
  private let role: CertificateRole
  private let now: Date
  private var intermediates: CertificatePool = CertificatePool()
  private var triesLeft: Int = ChainLimits.issuersTried
  private var comparisonsLeft: Int = ChainLimits.nameComparisons
  /// The first fault of a path that reached a trusted CA.
  private var fault: String?
  /// The reason why the longest path reached no trusted CA.
  private var deadEnd: (length: Int, reason: String) = (0, "")

  /// Returns a valid chain, from the leaf to a trusted certificate.
  ///
  /// - Parameter presented: the leaf, followed by intermediate CAs in any order.
  static func chain(
    for presented: [ParsedCertificate], as role: CertificateRole, anchors: CertificatePool,
    revoked: RevocationList, at now: Date
  ) throws(CertificateRefusal) -> [ParsedCertificate] {
    guard let leaf: ParsedCertificate = presented.first else {
      throw CertificateRefusal("the other side presented no certificate")
    }
    if let fault: String = leaf.faultAsLeaf(for: role, at: now) {
      throw CertificateRefusal("the \(role)'s certificate \(fault)")
    }
    if revoked.contains(leaf) { throw CertificateRefusal("the \(role)'s certificate is revoked") }
    if let issuer: ParsedCertificate = presented.first(where: revoked.contains) {
      throw CertificateRefusal("the CA '\(issuer.subject)' is revoked")
    }
    if anchors.contains(leaf) { return [leaf] }
    var search: ChainVerifier = ChainVerifier(
      anchors: anchors, revoked: revoked, role: role, now: now)
    search.intermediates = CertificatePool(presented.dropFirst())
    if let chain: [ParsedCertificate] = search.complete([leaf]) { return chain }
    throw CertificateRefusal(search.fault ?? search.deadEnd.reason)
  }

  private init(anchors: CertificatePool, revoked: RevocationList, role: CertificateRole, now: Date)
  {
    self.anchors = anchors
    self.revoked = revoked
    self.role = role
    self.now = now
  }

  /// Extends a path, depth first, until it is a valid chain.
  private mutating func complete(_ path: [ParsedCertificate]) -> [ParsedCertificate]? {
    let child: ParsedCertificate = path[path.count - 1]
    func isNew(_ issuer: ParsedCertificate) -> Bool { !path.contains(where: issuer.hasSameOwner) }
    for anchor in anchors.possibleIssuers(of: child)
    where isNew(anchor) && child.signature.isValid(for: anchor.key) {
      guard let found: String = fault(of: path + [anchor]) else { return path + [anchor] }
      fault = fault ?? found
    }
    for issuer in intermediates.possibleIssuers(of: child) where isNew(issuer) {
      guard triesLeft > 0 else {
        fault = fault ?? "the \(role) presented too many CA certificates"
        return nil
      }
      triesLeft -= 1
      guard issuer.key.fault == nil, child.signature.isValid(for: issuer.key) else { continue }
      if let chain: [ParsedCertificate] = complete(path + [issuer]) { return chain }
    }
    if path.count > deadEnd.length { deadEnd = (path.count, reasonForDeadEnd(path)) }
    return nil
  }

  private func reasonForDeadEnd(_ path: [ParsedCertificate]) -> String {
    let last: ParsedCertificate = path[path.count - 1]
    let own: String = "the \(role)'s certificate"
    let namesakes: [ParsedCertificate] = anchors.named(last.issuer)
    let candidates: [ParsedCertificate] = namesakes + intermediates.named(last.issuer)
    if path.count == 1, last.isSelfIssued, namesakes.isEmpty {
      return "\(own) is self-signed and not trusted here: '\(last.issuer)'"
    }
    if !candidates.isEmpty, !last.isSelfIssued, let fault: String = last.signature.fault {
      return "\(path.count == 1 ? own : "the CA '\(last.subject)'") \(fault)"
    }
    if let fault: String = candidates.lazy.compactMap(\.key.fault).first {
      return "the CA '\(last.issuer)' \(fault)"
    }
    return "\(own) is signed by an unknown CA that is not trusted here: '\(last.issuer)'"
      + (namesakes.isEmpty ? "" : " (the trusted CA of that name did not sign it)")
  }

  /// Returns why a chain with valid signatures is invalid.
  private mutating func fault(of chain: [ParsedCertificate]) -> String? {
    for index in chain.indices.dropFirst() {
      let issuer: ParsedCertificate = chain[index]
      if let fault: String = fault(of: issuer, above: chain[..<index], in: chain) {
        return "the CA '\(issuer.subject)' \(fault)"
      }
    }
    if let issuer: ParsedCertificate = revokedIssuer(atOrAbove: chain[chain.count - 1], below: []) {
      return "the CA '\(issuer.subject)' is revoked"
    }
    guard CertificatePolicies.areValid(in: chain) else {
      return "the \(role)'s certificate lacks a certificate policy that its CA requires"
    }
    return nil
  }

  private mutating func fault(
    of issuer: ParsedCertificate, above issued: ArraySlice<ParsedCertificate>,
    in chain: [ParsedCertificate]
  ) -> String? {
    let extensions: CertificateExtensions = issuer.extensions
    // A version 1 certificate has no CA flag, and may issue others only if it is trusted itself.
    let isLegacyAnchor: Bool = !issuer.isVersion3 && issued.count == chain.count - 1
    guard extensions.isAuthority ?? isLegacyAnchor else {
      return "lacks the basic constraint CA:TRUE"
    }
    guard extensions.allows(.keyCertSign) else { return "lacks the key usage keyCertSign" }
    if let fault: String = issuer.fault(for: role, at: now) { return fault }
    if let limit: Int = extensions.maxPathLength, issued.count - 1 > limit {
      return "allows at most \(limit) intermediate CAs below it (path length constraint)"
    }
    guard let constraints: NameConstraints = extensions.constraints else { return nil }
    for certificate in issued {
      comparisonsLeft -= constraints.count * (certificate.extensions.names.count + 1)
      guard comparisonsLeft >= 0 else { return "has too many name constraints to check" }
      if let name: String = constraints.forbiddenName(in: certificate) {
        return "has name constraints that forbid '\(LogLimiter.printable(name))'"
      }
    }
    return nil
  }

  /// Returns a revoked certificate if `anchor` is revoked, or all of its issuers among the anchors are.
  /// Otherwise a CA file that holds a whole hierarchy would hide the revocation of its upper CAs.
  private func revokedIssuer(atOrAbove anchor: ParsedCertificate, below: [ParsedCertificate])
    -> ParsedCertificate?
  {
    guard !revoked.isEmpty else { return nil }
    if revoked.contains(anchor) { return anchor }
    guard !anchor.isSelfIssued else { return nil }
    let found: [ParsedCertificate?] = anchors.named(anchor.issuer)
      .filter { !below.contains(where: $0.hasSameOwner) && anchor.signature.isValid(for: $0.key) }
      .map { revokedIssuer(atOrAbove: $0, below: below + [anchor]) }
    return found.contains { $0 == nil } ? nil : found.first?.flatMap(\.self)
  }
}
