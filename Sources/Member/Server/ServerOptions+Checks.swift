import Identity
import Logging
import PeerTransport

/// The checks of a start that need neither the data directory nor the network.
extension ServerOptions {
  /// Throws if a setting is invalid or contradicts another.
  package func checkValues() throws {
    _ = try (clientAddresses, metricsAddresses, peerAddresses)
    _ = try (serviceOptions, foundedConfiguration())
    try checkExposure()
  }

  /// Throws if other hosts could use the member without proving who they are, even after the loss of its data.
  package func checkExposure() throws {
    // This comes first, because --insecure doesn't excuse flags that promise a check and have no effect.
    guard
      try !clientTLS.requiresCertificate || hasSecureConsole
        || (clientAddresses + metricsAddresses).contains(where: \.isSecure)
    else {
      throw OptionsError(
        "--trusted-ca-file and --client-cert-auth need an https URL in --listen-client-urls: over http, no client is asked for a certificate"
      )
    }
    let clients: [PeerAddress] = try clientAddresses.filter { !$0.isLoopback }
    let peers: [PeerAddress] = try peerAddresses.filter { !$0.isLoopback }
    guard !isInsecure, let exposed: PeerAddress = (clients + peers).first else { return }
    var missing: [String] = []
    if clients.contains(where: { !$0.isSecure }) {
      missing.append(
        "https in --listen-client-urls, with --cert-file, --key-file and --trusted-ca-file")
    }
    if peers.contains(where: { !$0.isSecure || peerTLS.authorityFile.isEmpty }) {
      missing.append(
        "https in --listen-peer-urls, with --peer-cert-file, --peer-key-file and --peer-trusted-ca-file"
      )
    }
    if initialAdmin.isEmpty {
      missing.append(
        "--initial-admin USER, the only user who is admitted while permissions are disabled (on a running cluster, enable permissions before you add it)"
      )
    }
    guard !missing.isEmpty else { return }
    throw OptionsError(
      "other hosts can reach \(exposed), so the member needs \(missing.joined(separator: "; and ")). "
        + "To run without that, add --insecure or set CONFIGSYNC_INSECURE=true")
  }

  /// Throws if a certificate, key, CA or CRL file can't be used.
  package func checkTLSFiles() throws {
    // Automatic certificates would be written to the data directory.
    guard !makesClientCertificate, !makesPeerCertificate else { return }
    _ = try MemberIdentities(self, logger: Logger(label: "") { _ in SwiftLogNoOpLogHandler() })
  }
}
