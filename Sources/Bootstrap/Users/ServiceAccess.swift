import Administration
import Checkout
import Compiler
import ConfigModel
import ConfigSyncClient
import Foundation
import Identity

/// A service's certificate and permissions in a bootstrapped cluster.
package struct ServiceAccess: Sendable {
  private let credential: ClientCredential
  private let prefixes: [String]

  private var name: String { credential.name }

  package init(name: String, prefixes: [String]) throws {
    credential = try ClientCredential(name, of: .service)
    guard !prefixes.isEmpty, prefixes.allSatisfy({ $0.hasPrefix("/") && !$0.contains("=/") }) else {
      throw OperationError(.unknown, "--prefix must be a key prefix, such as /production/api/")
    }
    self.prefixes = prefixes.map(ConfigKeys.folder)
  }

  /// Grants the prefixes, issues the certificate, and proves both by reading as the service.
  package func connect(in root: String, terminal: BootstrapTerminal) async throws {
    let (directory, state) = try BootstrapDirectory.running(at: root, terminal: terminal)
    let user: String = state.user(named: name)
    try credential.checkUnused(in: directory, of: state)
    let held: [String] = try await directory.withAdministrator(of: state) { client in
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
    try credential.provide(in: directory, of: state)
    try await withConfigClient(
      endpoints: state.endpoints, tls: directory.tls(of: credential.base)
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
}
