public import Foundation
public import NIOCore
import NIOSSL
import Synchronization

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
  let handshakes = HandshakeLimits()
  let open = OpenConnections()
  let log: RefusalLog = RefusalLog()

  /// - Throws: `TLSSettingsError` if a file can't be used.
  public init(_ settings: TLSSettings) throws {
    self.settings = settings
    material = Mutex(try TLSMaterial(settings))
  }

  /// Reads the files again if they have changed. Then closes each connection whose other side has no
  /// valid chain at `now`, because a certificate expired, was revoked or lost its CA.
  public func look(at now: Date = Date()) -> Look {
    // Handshakes continue with the previous material while the files are read.
    var fresh: TLSMaterial = material.withLock { $0 }
    let (hasChanged, found): (Bool, TLSSettingsError?) = fresh.reload()
    if hasChanged {
      material.withLock { [fresh] material in
        let inherited: [UInt64] = exchange(&material, with: fresh).inheritedRevocations
        material.inherit(revocations: inherited)
      }
    }
    open.closeInvalid(with: material.withLock { $0 }, at: now, log: log)
    let previous: TLSSettingsError? = problem.withLock { last in
      defer { last = found }
      return last
    }
    if let found, found != previous { return .refused(found) }
    return hasChanged ? .reloaded : .unchanged
  }

  /// The most revocations that a member passes on to relays.
  package static let sharedRevocationLimit: Int = 10_000

  /// The fingerprints of the certificates in the CRL file, for `inherit(revocations:)`.
  package var sharedRevocations: [UInt64] {
    Array(material.withLock { $0.ownRevocations }.prefix(TLSIdentity.sharedRevocationLimit))
  }

  /// Returns the fingerprints that `sharedRevocations` has with a CRL file.
  package static func revocations(in file: [UInt8]) throws -> Set<UInt64> {
    try RevocationList(file).fingerprints
  }

  /// Refuses the certificates that another process has revoked, and closes their connections.
  package func inherit(revocations: [UInt64]) {
    material.withLock { $0.inherit(revocations: revocations) }
    open.closeInvalid(with: material.withLock { $0 }, at: Date(), log: log)
  }

  /// True if a file on the disk can't be used, or only in part.
  public var isOutdated: Bool { problem.withLock { $0 != nil } || flaw != nil }

  /// The corrupt blocks that were skipped in the CA file in use; nil if there were none.
  var flaw: TLSSettingsError? { material.withLock { $0 }.flaw }

  /// The end of the own certificate; nil if there is none.
  public var expiry: Date? { material.withLock { $0.own?.chain[0].notAfter } }

  /// Returns the expiry for warnings and health reports; nil without a certificate, or for a
  /// short-lived one whose renewal is not overdue.
  package func reportedExpiry(at now: Date = Date()) -> Date? {
    material.withLock { $0.own?.chain[0] }.flatMap {
      ExpiryWarning.isOnSchedule($0, now: now) ? nil : $0.notAfter
    }
  }

  /// Returns `expiringAuthority`, unless that CA is short-lived and its renewal is not overdue.
  package func reportedAuthority(at now: Date = Date()) -> (name: String, expiry: Date)? {
    material.withLock { $0 }.expiringAuthority(at: now).flatMap {
      ExpiryWarning.isOnSchedule($0, now: now) ? nil : ("\($0.subject)", $0.notAfter)
    }
  }

  /// The names in the own certificate; nil if there is none.
  public var own: PeerCertificate? {
    material.withLock { $0.own?.chain[0] }.map(PeerCertificate.init)
  }

  /// True if the extended key usage of the own certificate allows it to be a server's.
  package var allowsServerAuth: Bool {
    material.withLock { $0.own?.chain[0].extensions.allows(CertificateRole.server) } == true
  }

  /// Returns the next CA to expire among those in the CA file and the own chain; nil if there is none.
  package func expiringAuthority(at now: Date = Date()) -> (name: String, expiry: Date)? {
    material.withLock { $0 }.expiringAuthority(at: now).map { ("\($0.subject)", $0.notAfter) }
  }

  /// Invalidates all session tickets, unless `engine` has been replaced already.
  func endSessions(of engine: TLSEngine) {
    material.withLock { if $0.engine === engine { $0.endSessions() } }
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
    guard let server = material.engine.server else {
      throw TLSSettingsError("a TLS listener needs a certificate")
    }
    guard handshakes.begin(from: channel.remoteAddress) else { throw HandshakeLimits.Reached() }
    let check = CertificateCheck(
      settings: settings, material: material, host: nil, refusal: refusal)
    let watch = HandshakeWatch(check: check, identity: self)
    let handler = NIOSSLServerHandler(context: server, customVerificationCallback: watch.verify)
    do {
      try channel.pipeline.syncOperations.addHandlers([handler, watch], position: .first)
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
    logFlawIfUnwatched()
    let check = CertificateCheck(
      settings: settings, material: material, host: host, refusal: refusal)
    let secured = channel.eventLoop.makePromise(of: Void.self)
    let watch = HandshakeWatch(check: check, identity: self, secured: secured, lost: lost)
    // SNI takes neither an address nor a trailing dot.
    let name: String? =
      PeerCertificate.address(host) == nil ? PeerCertificate.withoutTrailingDot(host) : nil
    do {
      let handler = try NIOSSLClientHandler(
        context: material.engine.client, serverHostname: name,
        customVerificationCallback: check.isEnabled ? watch.verify : nil, configuration: .init())
      try channel.pipeline.syncOperations.addHandlers([handler, watch], position: .first)
    } catch {
      secured.fail(error)
      throw error
    }
    return secured.futureResult
  }
}
