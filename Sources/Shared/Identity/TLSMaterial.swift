import Foundation
import HostSystem

/// The content of the files that `TLSSettings` name, checked and ready for connections.
///
/// The certificate with its key, the CA file and the CRL file are loaded independently, so that a
/// corrupt one never delays a revocation in another.
struct TLSMaterial: Sendable {
  private let settings: TLSSettings
  /// The content of each part's files as they were loaded, to notice changes.
  private var loaded: [Part: [[UInt8]]] = [:]
  private var authorities: CertificatePool?
  private var corruptAuthorities: Int = 0
  private var revoked: RevocationList = RevocationList()
  /// The revocations in the CRL file, sorted.
  private(set) var ownRevocations: [UInt64] = []
  private(set) var inheritedRevocations: [UInt64] = []
  private(set) var own: OwnCertificate?
  private(set) var engine: TLSEngine
  /// A number that changes whenever the CAs or the CRLs do.
  private(set) var trustVersion: Int = 0

  private enum Part: CaseIterable { case own, authorities, revocations }

  /// Reads the files.
  ///
  /// - Throws: `TLSSettingsError` that names the file.
  init(_ settings: TLSSettings) throws {
    guard settings.certificateFile.isEmpty == settings.keyFile.isEmpty else {
      throw TLSSettingsError(
        "a certificate and its key must be given together")
    }
    self.settings = settings
    engine = try TLSEngine(settings, own: nil)
    for part in Part.allCases { _ = try load(part) }
  }

  /// The corrupt blocks that were skipped in the CA file in use; nil if there were none.
  var flaw: TLSSettingsError? {
    corruptAuthorities == 0
      ? nil : TLSFiles.corruption(of: settings.authorityFile, count: corruptAuthorities)
  }

  /// Loads each file that has changed, and keeps the previous content of an invalid one.
  mutating func reload() -> (hasChanged: Bool, problem: TLSSettingsError?) {
    var hasChanged: Bool = false
    var problems: [String] = []
    for part in Part.allCases {
      do { if try load(part) { hasChanged = true } } catch { problems.append("\(error)") }
    }
    if hasChanged { endSessions() }
    return (hasChanged, problems.isEmpty ? nil : TLSSettingsError(problems.joined(separator: "; ")))
  }

  /// Replaces the revocations that come from another process.
  mutating func inherit(revocations: [UInt64]) {
    guard revocations != inheritedRevocations else { return }
    inheritedRevocations = revocations
    revoked = RevocationList(fingerprints: Set(ownRevocations + revocations))
    trustVersion += 1
    endSessions()
  }

  /// Makes the next handshake of every client a full one.
  mutating func endSessions() {
    // The same arguments have worked before, and a resumed session is verified in any case.
    engine = (try? TLSEngine(settings, own: own)) ?? engine
  }

  /// Returns a valid chain for the certificates that the other side presented.
  func verify(_ presented: [ParsedCertificate], as role: CertificateRole, at now: Date)
    throws(CertificateRefusal) -> [ParsedCertificate]
  {
    try ChainVerifier.chain(
      for: presented, as: role,
      anchors: authorities ?? SystemRoots.pool(adding: settings.systemRootsFile), revoked: revoked,
      at: now)
  }

  /// Returns the next CA to expire among those in the CA file and in the own chain.
  ///
  /// A CA that has a renewal of the same name is ignored. So is one that has expired, unless the own
  /// chain needs it or no other is left.
  func expiringAuthority(at now: Date) -> ParsedCertificate? {
    let chain: [ParsedCertificate] = own?.chain ?? []
    let pool: CertificatePool = CertificatePool((authorities?.all ?? []) + chain.dropFirst())
    let latest: [ParsedCertificate] = pool.all.filter { authority in
      authority.der != chain.first?.der
        && !pool.named(authority.subject).contains { $0.notAfter > authority.notAfter }
    }
    let relevant: [ParsedCertificate] = latest.filter {
      $0.notAfter >= now || $0.subject == chain.first?.issuer
    }
    return (relevant.isEmpty ? latest : relevant).min { $0.notAfter < $1.notAfter }
  }

  /// Loads a part, and returns false if its files are unchanged. On an error nothing changes.
  private mutating func load(_ part: Part) throws -> Bool {
    let paths: [String] =
      switch part {
      case .own: [settings.certificateFile, settings.keyFile]
      case .authorities: [settings.authorityFile]
      case .revocations: [settings.revocationFile]
      }
    guard !paths[0].isEmpty else { return false }
    let files: [[UInt8]] = try paths.map(TLSFiles.read)
    guard files != loaded[part] else { return false }
    switch part {
    case .own:
      let fresh: OwnCertificate = try OwnCertificate(certificate: files[0], key: files[1], settings)
      engine = try TLSEngine(settings, own: fresh)
      own = fresh
    case .authorities: try loadAuthorities(files[0])
    case .revocations:
      do {
        ownRevocations = try RevocationList(files[0]).fingerprints.sorted()
        revoked = RevocationList(fingerprints: Set(ownRevocations + inheritedRevocations))
      } catch {
        throw TLSSettingsError("\(SecretPath.display(paths[0])): \(error)")
      }
    }
    if part != .own { trustVersion += 1 }
    loaded[part] = files
    return true
  }

  private mutating func loadAuthorities(_ bytes: [UInt8]) throws {
    let found = try TLSFiles.certificates(in: bytes, path: settings.authorityFile)
    // etcd starts with the valid part of a bundle. Later, a newly corrupt block more likely means an
    // interrupted write, which must not disconnect the clients of the lost CAs.
    guard authorities == nil || found.corruptCount <= corruptAuthorities else {
      throw TLSFiles.corruption(of: settings.authorityFile, count: found.corruptCount)
    }
    authorities = CertificatePool(found.valid)
    corruptAuthorities = found.corruptCount
  }
}
