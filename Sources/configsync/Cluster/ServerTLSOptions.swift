import ArgumentParser
import Identity

/// Flags for the certificates of `configsync server`, named like etcd's.
struct ServerTLSOptions: ParsableArguments {
  @Option(help: "A PEM file with this member's certificate for https client URLs.")
  var certFile = environment("CERT_FILE", "")

  @Option(help: "A PEM file with the certificate's private key.")
  var keyFile = environment("KEY_FILE", "")

  @Option(help: "A PEM file with the CAs that must have signed client certificates.")
  var trustedCaFile = environment("TRUSTED_CA_FILE", "")

  @Flag(
    help: """
      Generate a self-signed certificate if --cert-file is not set. Clients can't verify the \
      server's identity.
      """)
  var autoTls = false

  @Flag(help: "Require client certificates. Implied by --trusted-ca-file.")
  var clientCertAuth = false

  @OptionGroup var optionalCertificate: OptionalCertificateFlag

  enum UserName: String, ExpressibleByArgument, CaseIterable { case uri, cn }

  @Option(
    help: """
      The client certificate field to use as the user name when permissions are enabled: its \
      single URI SAN (SPIFFE), or its CN as in etcd.
      """)
  var clientCertUser = environmentChoice("CLIENT_CERT_USER", UserName.uri)

  @Option(help: "A revocation list (CRL) file for client certificates.")
  var clientCrlFile = environment("CLIENT_CRL_FILE", "")

  @Option(help: "Only accept clients with a certificate for one of these hosts.")
  var clientCertAllowedHostname = environment("CLIENT_CERT_ALLOWED_HOSTNAME", "")

  @Option(help: "A PEM file with this member's certificate for https peer URLs.")
  var peerCertFile = environment("PEER_CERT_FILE", "")

  @Option(help: "A PEM file with the private key for --peer-cert-file.")
  var peerKeyFile = environment("PEER_KEY_FILE", "")

  @Option(help: "A PEM file with the CAs that must have signed peer certificates.")
  var peerTrustedCaFile = environment("PEER_TRUSTED_CA_FILE", "")

  @Flag(
    help: """
      Generate a self-signed certificate if --peer-cert-file is not set. Anyone can then impersonate \
      a member.
      """)
  var peerAutoTls = false

  @Flag(help: "Accepted for etcd compatibility. Members always require peer certificates.")
  var peerClientCertAuth = false

  @Option(help: "A revocation list (CRL) file for peer certificates.")
  var peerCrlFile = environment("PEER_CRL_FILE", "")

  @Option(help: "Only accept peers whose certificate has one of these CNs.")
  var peerCertAllowedCn = environment("PEER_CERT_ALLOWED_CN", "")

  @Option(help: "Only accept peers with a certificate for one of these hosts.")
  var peerCertAllowedHostname = environment("PEER_CERT_ALLOWED_HOSTNAME", "")

  @Option(help: "TLS 1.2 cipher suites, comma-separated, named as in etcd.")
  var cipherSuites = environment("CIPHER_SUITES", "")

  @Option(help: "The minimum TLS version: TLS1.2 or TLS1.3.")
  var tlsMinVersion = environment("TLS_MIN_VERSION", "TLS1.2")

  func validate() throws {
    try optionalCertificate.validate(trustedCAFile: trustedCaFile)
    guard trustedCaFile.isEmpty, !clientCrlFile.isEmpty || !clientCertAllowedHostname.isEmpty else {
      return
    }
    throw ValidationError(
      "--client-crl-file and --client-cert-allowed-hostname need --trusted-ca-file: without "
        + "it, clients are not asked for a certificate")
  }

  private func common() throws -> TLSSettings {
    var settings = TLSSettings()
    settings.cipherSuites = cipherSuites.commaSeparated
    guard let version = TLSSettings.Version(rawValue: tlsMinVersion) else {
      throw ValidationError("--tls-min-version must be TLS1.2 or TLS1.3")
    }
    settings.minimumVersion = version
    return settings
  }

  func clients() throws -> TLSSettings {
    var settings = try common()
    (settings.certificateFile, settings.keyFile) = (certFile, keyFile)
    (settings.authorityFile, settings.revocationFile) = (trustedCaFile, clientCrlFile)
    settings.requiresCertificate = clientCertAuth || !trustedCaFile.isEmpty
    settings.invitesCertificate = optionalCertificate.isSet
    settings.allowedHosts = clientCertAllowedHostname.commaSeparated
    return settings
  }

  func members() throws -> TLSSettings {
    var settings = try common()
    (settings.certificateFile, settings.keyFile) = (peerCertFile, peerKeyFile)
    (settings.authorityFile, settings.revocationFile) = (peerTrustedCaFile, peerCrlFile)
    settings.requiresCertificate = true
    settings.allowedCommonNames = peerCertAllowedCn.commaSeparated
    settings.allowedHosts = peerCertAllowedHostname.commaSeparated
    return settings
  }
}
