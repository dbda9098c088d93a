public import Foundation
public import NIOCore
import NIOSSL
import Synchronization
import X509

/// The identity of one side in TLS: its certificate and key, and whom it trusts. The files are read again
/// when they change, and new connections use the new ones.
public final class TLSIdentity: Sendable {
  /// The result of a look at the files.
  public enum Look: Sendable {
    case unchanged, reloaded
    /// A new file can't be used. The former ones stay in force.
    case refused(TLSSettingsError)
  }

  /// Time between two looks at the files.
  public static let lookInterval = Duration.seconds(10)

  public let settings: TLSSettings
  private let material: Mutex<TLSMaterial>
  private let problem = Mutex<TLSSettingsError?>(nil)
  private let handshakes = HandshakeLimits()
  private let open = OpenConnections()

  /// - Throws: `TLSSettingsError` if a file can't be used.
  public init(_ settings: TLSSettings) throws {
    self.settings = settings
    material = Mutex(try TLSMaterial(settings))
  }

  /// Reads the files again if they have changed, and closes connections if the other side's certificate
  /// has ended or was revoked by `now`.
  public func look(at now: Date = Date()) -> Look {
    defer { open.closeInvalid(by: material.withLock { $0.revoked }, at: now) }
    do {
      let files = try TLSMaterial.read(settings)
      if files == material.withLock({ $0.files }) {
        problem.withLock { $0 = nil }
        return .unchanged
      }
      let fresh = try TLSMaterial(settings)
      material.withLock { $0 = fresh }
      problem.withLock { $0 = nil }
      return .reloaded
    } catch {
      let known = error as? TLSSettingsError ?? TLSSettingsError("\(error)")
      let isNews = problem.withLock { last in
        defer { last = known }
        return last != known
      }
      return isNews ? .refused(known) : .unchanged
    }
  }

  /// True if the files in force are older than those on the disk, which can't be used.
  public var isOutdated: Bool { problem.withLock { $0 != nil } }

  /// The end of the own certificate; nil if there is none.
  public var expiry: Date? { material.withLock { $0.certificate?.notValidAfter } }

  /// The names in the own certificate; nil if there is none.
  public var own: PeerCertificate? {
    material.withLock { $0.certificate }.flatMap { try? PeerCertificate($0) }
  }

  /// Adds the handlers that secure a connection which was accepted, before all others.
  ///
  /// - Parameter refusal: returns why a client's certificate is refused beyond `TLSSettings`; nil to
  ///   accept it.
  public func secure(
    accepted channel: any Channel,
    unless refusal: @escaping @Sendable (PeerCertificate) -> String? = { _ in nil }
  ) throws {
    let material = material.withLock { $0 }
    guard let server = material.server else {
      throw TLSSettingsError("a listener with TLS needs a certificate")
    }
    guard handshakes.begin(from: channel.remoteAddress) else { throw HandshakeLimits.Reached() }
    let watch = HandshakeWatch(
      check: CertificateCheck(settings, material.revoked, refusal), limits: handshakes,
      open: settings.skipsVerification ? nil : open)
    do {
      try channel.pipeline.syncOperations.addHandlers(
        [NIOSSLServerHandler(context: server), watch], position: .first)
    } catch {
      handshakes.end(from: channel.remoteAddress)
      throw error
    }
  }

  /// Adds the handlers that secure a connection to a server, before all others.
  ///
  /// - Parameters:
  ///   - host: the server's name or address, which its certificate must have.
  ///   - lost: gets the reason if the server refuses this side after the connection was secured. With
  ///     TLS 1.3 it checks a client's certificate only then.
  /// - Returns: a future that ends once the connection is secured, or fails with the reason why not.
  public func secure(
    connecting channel: any Channel, to host: String,
    unless refusal: @escaping @Sendable (PeerCertificate) -> String? = { _ in nil },
    lost: @escaping @Sendable (TLSFailure) -> Void = { _ in }
  ) throws -> EventLoopFuture<Void> {
    let material = material.withLock { $0 }
    // An address is no name for the TLS extension. It is compared with the certificate all the same.
    let isAddress = (try? SocketAddress(ipAddress: host, port: 0)) != nil
    let handler = try NIOSSLClientHandler(
      context: material.client, serverHostname: isAddress ? nil : host)
    let isChecked = !settings.skipsVerification
    let check = CertificateCheck(settings, material.revoked) { peer in
      // TLS accepts a certificate for the server's address, too, whatever name was asked for.
      isChecked && !peer.isFor(host: host)
        ? CertificateRefusal.otherHost(peer).description : refusal(peer)
    }
    let secured = channel.eventLoop.makePromise(of: Void.self)
    let watch = HandshakeWatch(
      check: check, limits: nil, open: isChecked ? open : nil, secured: secured, lost: lost)
    do {
      try channel.pipeline.syncOperations.addHandlers([handler, watch], position: .first)
    } catch {
      secured.fail(error)
      throw error
    }
    return secured.futureResult
  }
}

/// The rules for the other side's certificate that TLS itself does not check.
struct CertificateCheck: Sendable {
  private let settings: TLSSettings
  private let revoked: RevocationList
  private let refusal: @Sendable (PeerCertificate) -> String?

  init(
    _ settings: TLSSettings, _ revoked: RevocationList,
    _ refusal: @escaping @Sendable (PeerCertificate) -> String?
  ) {
    (self.settings, self.revoked, self.refusal) = (settings, revoked, refusal)
  }

  /// Returns the names in a certificate whose chain is verified.
  ///
  /// - Throws: `CertificateRefusal`.
  func accept(_ certificate: Certificate) throws -> PeerCertificate {
    let peer = try PeerCertificate(certificate)
    if settings.skipsVerification { return peer }
    if revoked.contains(certificate) { throw CertificateRefusal("the certificate is revoked") }
    if peer.isAuthority {
      throw CertificateRefusal("the certificate is an authority's, and identifies nobody")
    }
    let (names, hosts) = (settings.allowedCommonNames, settings.allowedHosts)
    if !names.isEmpty, !names.contains(peer.commonName ?? "") {
      throw CertificateRefusal("the CN '\(peer.commonName ?? "")' is not allowed")
    }
    if !hosts.isEmpty, !hosts.contains(where: peer.isFor) {
      throw CertificateRefusal(
        "the certificate is for \(peer.names.joined(separator: ", ")), which is not allowed")
    }
    if let reason = refusal(peer) { throw CertificateRefusal(reason) }
    return peer
  }
}

/// A reason why a connection is refused although its certificate is of a trusted authority.
public struct CertificateRefusal: Error, Hashable, CustomStringConvertible {
  public var description: String
  init(_ description: String) { self.description = description }

  static func otherHost(_ peer: PeerCertificate) -> CertificateRefusal {
    CertificateRefusal("the server's certificate is for \(peer.names.joined(separator: ", "))")
  }
}
