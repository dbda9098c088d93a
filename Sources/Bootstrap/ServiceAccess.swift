import Compiler
import ConfigModel
import ConfigSyncClient
import Daemon
import Foundation
import Identity

/// A service's certificate and permissions in a bootstrapped cluster.
package struct ServiceAccess: Sendable {
  /// The users of the cluster's own processes. A certificate with such a name would have their roles.
  private static let reservedNames: Set<String> = ["admin", "backup", "ca", "reconciler", "relay"]

  private let name: String
  private let prefixes: [String]

  package init(name: String, prefixes: [String]) throws {
    guard name.wholeMatch(of: /[A-Za-z0-9][A-Za-z0-9._-]{0,63}/) != nil else {
      throw OperationError(
        .unknown, "the name must have at most 64 letters, digits, '.', '-' and '_'")
    }
    guard !Self.reservedNames.contains(name) else {
      throw OperationError(.refused, "the cluster itself uses the name '\(name)': choose another")
    }
    guard !prefixes.isEmpty, prefixes.allSatisfy({ $0.hasPrefix("/") && !$0.contains("=/") }) else {
      throw OperationError(.unknown, "--prefix must be a key prefix, such as /production/api/")
    }
    self.name = name
    self.prefixes = prefixes.map(ConfigKeys.folder)
  }

  /// Grants the prefixes, issues the certificate, and proves both by reading as the service.
  package func connect(in root: String, terminal: BootstrapTerminal) async throws {
    let (directory, state) = try BootstrapDirectory.completed(at: root, terminal: terminal)
    guard state.phase == .running else {
      throw OperationError(
        .refused, "permissions are not enabled yet: run 'configsync bootstrap finish' first")
    }
    try directory.checkKeys(of: state)
    let user: String = state.user(named: name)
    try checkUnused(user: user, in: directory.ledger(of: state, now: Date()))
    let held: [String] = try await withConfigClient(
      endpoints: state.endpoints, tls: directory.tls(of: "admin")
    ) { client in
      var roles = SourceRoles(source: state.source, prefix: state.prefix)
      roles.consumer = prefixes.map { user + "=" + $0 }
      try await SavedPermissions(in: root, terminal: terminal).recording(client) {
        _ = try await roles.applyConsumers(with: client)
      }
      return try await client.roles(of: user)
    }
    for role in held where !prefixes.map({ "consumer-" + $0 }).contains(role) {
      terminal.warn(
        TerminalText.line(
          "this user also has the role \(role). To remove it: configsync auth user take-role \(user) \(role.shellWord)"
        ))
    }
    try provideCertificate(in: directory, of: state)
    try await withConfigClient(
      endpoints: state.endpoints, tls: directory.tls(of: "services/\(name)/\(name)")
    ) { client in
      for prefix in prefixes {
        let found = try await client.range(.prefix(Array(prefix.utf8)), limit: 1, secrets: .hidden)
        terminal.say(TerminalText.line("\(user) can read \(prefix)"))
        guard found.items.isEmpty else { continue }
        terminal.warn(
          TerminalText.line(
            "\(prefix) has no keys yet. Those of the source '\(state.source)' begin with \(state.prefix)"
          ))
      }
    }
    terminal.say(
      "\nCopy \(root)/services/\(name) to the service's host. In that directory, use one of these:")
    for command in commands(for: state) { terminal.say("\n" + command) }
    let relays: [String] = relayURLs(in: state)
    terminal.say(
      relays.isEmpty
        ? "\nBeside that relay, a client library needs:\n\n  export CONFIGSYNC_RELAYS=\(Self.sidecarURL)"
        : "\nA client library needs:\n\n  export CONFIGSYNC_RELAYS=\(relays.joined(separator: ",").shellWord) \\\n"
          + "    CONFIGSYNC_CACERT=ca.pem CONFIGSYNC_CERT=\(name).pem CONFIGSYNC_KEY=\(name).key")
  }

  private static let sidecarURL: String = "http://127.0.0.1:\(BootstrapState.Port.relayHTTP)"

  /// Returns the URLs of the cluster's relays; none if they don't serve all of the prefixes.
  private func relayURLs(in state: BootstrapState) -> [String] {
    prefixes.allSatisfy { $0.hasPrefix(state.prefix) } ? state.relayURLs : []
  }

  /// Returns the command lines for `exec`, `render` and HTTP.
  func commands(for state: BootstrapState) -> [String] {
    let relay: String? = relayURLs(in: state).first
    let tls: String = "--cacert ca.pem --cert \(name).pem --key \(name).key"
    let flags: String =
      prefixes.map { "--prefix \($0.shellWord) " }.joined() + tls
      + " \\\n    --endpoints \(state.serviceEndpoints.joined(separator: ",").shellWord)"
    let base: String = relay ?? Self.sidecarURL
    let urls: String = prefixes.map {
      (base + "/config/v1"
        + ($0.addingPercentEncoding(withAllowedCharacters: .urlPathAllowed) ?? $0)).shellWord
    }.joined(separator: " ")
    return [
      "  configsync exec \(flags) -- env", "  configsync render \(flags) --out config.json",
      relay != nil
        ? "  curl \(tls) \(urls)"
        : "  configsync relay \(flags) --trust-local --listen-http \(base) &\n"
          + "  curl --retry 5 --retry-connrefused \(urls)",
    ]
  }

  /// Refuses a name for which someone else has a key, since that key would get the service's secrets.
  private func checkUnused(user: String, in ledger: CertificateLedger) throws {
    let own: [UInt8]? = try ledger.entries().first { $0.file == "services/\(name)/\(name).pem" }?
      .certificate.publicKey
    let other: CertificateLedger.Entry? = try ledger.validEntries(at: Date()).last {
      $0.certificate.subject == user && $0.certificate.publicKey != own
    }
    guard let other else { return }
    throw OperationError(
      .refused,
      "\(user) already has another key, which would get the service's permissions. Choose another "
        + "name, or first run 'configsync cert revoke --serial \(other.certificate.serial)', "
        + "'configsync bootstrap' and each host's script")
  }

  /// Keeps a usable certificate. A revoked or expired one is replaced, together with its key.
  private func provideCertificate(in directory: BootstrapDirectory, of state: BootstrapState) throws
  {
    let now = Date()
    let base: String = "services/\(name)/\(name)"
    let ledger: CertificateLedger = try directory.ledger(of: state, now: now)
    try directory.write(directory.read("ca.pem"), to: "services/\(name)/ca.pem")
    let isUsable: Bool = try ledger.validEntries(at: now).contains { $0.file == base + ".pem" }
    guard !isUsable || !directory.has(base + ".key") else { return }
    if try ledger.entries().contains(where: {
      $0.isRevoked && $0.certificate.expiry > now
        && $0.certificate.subject == state.user(named: name)
    }) {
      directory.terminal.warn(
        "this user's revoked key has the same permissions until every host has the revocation list")
    }
    let days: Int = min(state.certificateDays, try directory.daysLeft(of: state, now: now))
    try directory.remove(base + ".key")
    try directory.store(ledger.issue(.init(.user, name, days: days), now: now), as: base)
    directory.terminal.say("issued \(directory.path(base)).pem, valid for \(days) days")
  }
}
