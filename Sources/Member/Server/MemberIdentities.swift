import Foundation
import Identity
import Logging
import MetricsText
import PeerTransport

/// The certificates of a member: the one for its clients, and the one for other members.
struct MemberIdentities: Sendable {
  let clients: TLSIdentity?
  let peers: TLSIdentity?

  /// - Throws: `OptionsError` if a file can't be used, or if an address with TLS has no certificate.
  init(_ options: ServerOptions, logger: Logger) throws {
    let clientAddresses = try options.clientAddresses + options.metricsAddresses
    let peerAddresses = try options.peerAddresses
    var (clientTLS, peerTLS) = (options.clientTLS, options.peerTLS)
    // A reverse proxy offers both versions, and gRPC needs HTTP/2.
    clientTLS.applicationProtocols = ["h2", "http/1.1"]
    let folder = options.dataDirectory + "/auto-tls"
    if options.makesClientCertificate, clientTLS.certificateFile.isEmpty {
      try AutoCertificate.add(
        "clients", in: folder, for: clientAddresses.map(\.host), to: &clientTLS)
    }
    if options.makesPeerCertificate, peerTLS.certificateFile.isEmpty {
      guard peerTLS.isEmpty, !peerTLS.listsNames else {
        throw OptionsError(
          "--peer-auto-tls does not verify certificates, so it can't be combined with "
            + "--peer-trusted-ca-file, --peer-crl-file or allowed names: use --peer-cert-file")
      }
      try AutoCertificate.add(
        "members", in: folder, for: peerAddresses.map(\.host), to: &peerTLS)
      (peerTLS.skipsVerification, peerTLS.requiresCertificate) = (true, false)
      logger.warning(
        """
        --peer-auto-tls does not authenticate peers: anyone who can reach the peer port can \
        impersonate a member
        """)
    }
    clients = try MemberIdentities.identity(clientTLS, for: clientAddresses, "--")
    peers = try MemberIdentities.identity(peerTLS, for: peerAddresses, "--peer-")
    for (name, identity) in all {
      try MemberIdentities.check(identity, name, options.name)
      identity.logRefusals(to: MemberIdentities.logger(logger, for: name))
    }
    if !clientTLS.ignoredCipherSuites.isEmpty {
      logger.warning(
        "ignoring insecure cipher suites",
        metadata: ["suites": "\(clientTLS.ignoredCipherSuites.joined(separator: ","))"])
    }
    try MemberIdentities.warnOfClearText(options, logger: logger)
  }

  /// Checks that a certificate of `configsync cert` is that of this member, so that a mistaken file is
  /// noticed here, and not by the others.
  private static func check(_ identity: TLSIdentity, _ whom: String, _ name: String) throws {
    guard !identity.settings.skipsVerification, let own = identity.own else { return }
    // Another CA may put such a URI into a server's certificate. Only the peer port refuses that.
    if let user = MemberName(own, role: .user), whom == "members" || !identity.allowsServerAuth {
      throw OptionsError(
        "the certificate for \(whom) belongs to the user '\(user.name)': a member needs one "
          + "from 'configsync cert issue \(name) --member --hosts HOSTS'")
    }
    if whom == "members", let member = MemberName(own), member.name != name {
      throw OptionsError(
        "the peer certificate belongs to '\(member.name)', but --name is '\(name)'")
    }
  }

  /// - Parameter prefix: the beginning of the flags that name the files.
  private static func identity(
    _ settings: TLSSettings, for addresses: [PeerAddress], _ prefix: String
  ) throws -> TLSIdentity? {
    if settings.certificateFile.isEmpty, let address = addresses.first(where: \.isSecure) {
      throw OptionsError(
        "https://\(address) needs a certificate: \(prefix)cert-file and \(prefix)key-file")
    }
    guard !settings.isEmpty else { return nil }
    // With the system's authorities, whoever has a certificate of any site would be let in.
    if settings.requiresCertificate, settings.authorityFile.isEmpty {
      throw OptionsError(
        "\(prefix)trusted-ca-file is missing: set it to the CA certificates to trust")
    }
    do {
      return try TLSIdentity(settings)
    } catch {
      throw OptionsError("\(error)")
    }
  }

  private var all: [(name: String, identity: TLSIdentity)] {
    [("clients", clients), ("members", peers)].compactMap { name, identity in
      identity.map { (name, $0) }
    }
  }

  /// Warns of addresses at which other machines connect in clear text.
  private static func warnOfClearText(_ options: ServerOptions, logger: Logger) throws {
    // The metrics port serves neither passwords nor values.
    let addresses = try options.clientAddresses + options.peerAddresses
    for address in addresses where !address.isSecure && !address.isLoopback {
      logger.warning(
        "this address accepts connections without TLS: passwords and values are sent in plaintext",
        metadata: ["address": "\(address)"])
    }
  }

  /// Takes new files into use when they change, and warns of certificates that end soon. Runs until the
  /// task is cancelled.
  func keepFresh(logger: Logger) async {
    await withDiscardingTaskGroup { group in
      for (name, identity) in all {
        group.addTask { await MemberIdentities.keepFresh(identity, for: name, logger: logger) }
      }
    }
  }

  private static func logger(_ logger: Logger, for name: String) -> Logger {
    var logger: Logger = logger
    logger[metadataKey: "for"] = "\(name)"
    return logger
  }

  private static func keepFresh(_ identity: TLSIdentity, for name: String, logger: Logger) async {
    let logger: Logger = MemberIdentities.logger(logger, for: name)
    var warning: ExpiryWarning = ExpiryWarning()
    await identity.keepReloading(logger: logger) {
      warning.check(expiry: identity.reportedExpiry(), logger: logger)
    }
  }

  /// A description of each certificate that has expired or expires soon.
  var expiring: [String] {
    all.compactMap { name, identity in
      func report(_ whose: String, _ expiry: Date?) -> String? {
        guard let expiry, ExpiryWarning.isDue(for: expiry) else { return nil }
        let verb: String = expiry < Date() ? "expired" : "expires"
        return "the certificate for \(whose) \(verb) on \(expiry.formatted(.iso8601))"
      }
      return report(name, identity.reportedExpiry())
        ?? identity.reportedAuthority().flatMap {
          report("the \(name)' CA '\($0.name)'", $0.expiry)
        }
    }
  }

  /// The metrics of the certificates; empty without TLS.
  var metricsText: String {
    let console: Bool? = TLSIdentity.hasRefusedFiles(for: .console)
    guard !all.isEmpty || console != nil else { return "" }
    let ends = MetricFamily(
      "configsync_tls_certificate_end_seconds", .gauge,
      "Unix time at which this member's certificate expires.",
      all.compactMap { name, identity in
        identity.expiry.map { end in
          .init(labels: [("for", name)], value: "\(Int64(end.timeIntervalSince1970))")
        }
      })
    let authorityEnds: MetricFamily = MetricFamily(
      "configsync_tls_ca_end_seconds", .gauge,
      "Unix time at which the next CA certificate expires.",
      all.compactMap { name, identity in
        identity.expiringAuthority().map { authority in
          .init(labels: [("for", name)], value: "\(Int64(authority.expiry.timeIntervalSince1970))")
        }
      })
    let refused: MetricFamily = .refusedTLSFiles(
      all.map { ($0.name, $0.identity.isOutdated) } + [("console", console)])
    return ends.text + authorityEnds.text + refused.text
  }
}
