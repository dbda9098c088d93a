import Administration
import ConfigSyncClient

/// The decisions of `bootstrap`, saved as `bootstrap.json`.
struct BootstrapState: Codable, Hashable, Sendable {
  /// How far the cluster has come. It only advances.
  enum Phase: String, Codable, Sendable {
    /// Keys may be missing, and nothing was installed yet.
    case generating
    /// All keys exist and may be in use, so a missing one is never generated again.
    case generated
    /// The members have run, so a member without data must join instead of bootstrapping.
    case running
  }

  /// A restore whose scripts were written.
  struct Restore: Codable, Hashable, Sendable {
    /// The token of the restored cluster.
    let token: String
    /// The last known ID of the cluster that it replaces.
    let replacedCluster: UInt64?
    /// The addresses of the machines that have a script.
    let hosts: [String]
  }

  /// The ports of every host.
  enum Port {
    static let client: Int = 2379
    static let peer: Int = 2380
    static let memberMetrics: Int = 2381
    static let reconcilerMetrics: Int = 2382
    static let webhook: Int = 2383
    static let console: Int = 2385
    static let relay: Int = 2390
    static let relayHTTP: Int = 2391
    static let relayMetrics: Int = 2392
  }

  /// The version that is written. Earlier ones only lack fields.
  static let currentVersion: Int = 3
  static let consoleUser: String = "operator"
  static let settingsDirectory: String = "/etc/configsync"

  var version: Int = BootstrapState.currentVersion
  var phase: Phase = .generating
  var name: String
  /// The cluster's token. It tells apart clusters with the same name and hosts.
  var token: String
  var hosts: [BootstrapHost]
  var certificateDays: Int = 365
  var repository: String
  var branch: String?
  /// The source's directory in the repository; nil for its root.
  var path: String?
  var relays: [BootstrapHost]?
  /// A DNS name of all members, which stays valid when the hosts change.
  var sharedName: BootstrapHost?
  /// The Git provider that sends webhooks; nil if the reconcilers only poll.
  var webhook: String?
  /// The hash of each file that `--oidc-config` has written to `common/`, by name; nil without issuers.
  var issuerFiles: [String: String]?
  var gitUser: String?
  var githubAppID: String?
  /// The name of the file in `common/` for each field of the source's `credentials`.
  var credentialFiles: [String: String] = [:]
  var source: String = "default"
  var prefix: String = "/"
  /// The prefixes that the source publishes; nil for all keys.
  var only: [String]?
  /// The name in configsync.yaml, to which secrets are bound; nil unless `--source` has named the source.
  var secretRepository: String?
  /// The public key file of the reconciler's sealing key; nil for the default one.
  var sealTo: String?
  /// True if the reconciler needs the role root.
  var reconcilerIsRoot: Bool = false
  /// The settings files as they were last generated. A file that differs was edited.
  var generated: [String: String] = [:]

  /// The number of the install scripts, which grows whenever their content changes, and a hash of that content.
  var scriptNumber: Int?
  var scriptHash: String?
  /// Nil unless the CA is being replaced.
  var rotation: RotationStep?
  /// The restores so far, oldest first.
  var restores: [Restore]?
  /// The members before `--change-hosts`, until `finish` has seen the new ones.
  var formerHosts: [BootstrapHost]?
  /// The prefixes in the relays' settings, which an operator may have edited, sorted.
  var relayPrefixes: [String]?

  /// The token with which members start. `token` stays the same, since the hosts know their cluster by it.
  var clusterToken: String { restores?.last?.token ?? token }

  /// True if members and relays accept the issuers' tokens, even without a certificate.
  var hasIssuers: Bool { issuerFiles != nil }

  /// The hosts that are about to leave the cluster.
  var departingHosts: [BootstrapHost] {
    (formerHosts ?? []).filter { !hosts.map(\.address).contains($0.address) }
  }

  /// Includes the departing hosts, which may be the only ones that run yet.
  var adminEndpoints: [String] {
    (departingHosts + hosts).map { "https://" + $0.authority(port: Port.client) }
  }

  var endpoints: [String] { hosts.map { "https://" + $0.authority(port: Port.client) } }
  var serviceEndpoints: [String] {
    sharedName.map { ["https://" + $0.authority(port: Port.client)] } ?? endpoints
  }

  /// The relays' HTTP addresses. The shared name stands for the members' hosts if each of them has a relay.
  var relayURLs: [String] {
    var names: [BootstrapHost] = relays ?? []
    let members: Set<String> = Set(hosts.map(\.address))
    if let sharedName, members.isSubset(of: names.map(\.address)) {
      names = [sharedName] + names.filter { !members.contains($0.address) }
    }
    return names.map { "https://" + $0.authority(port: Port.relayHTTP) }
  }

  var consoleURLs: [String] { hosts.map { "https://" + $0.authority(port: Port.console) } }

  /// Returns how long a host's certificates are valid. They expire a month apart, so that an
  /// overlooked expiry stops one member and not the cluster. The administrator's expires last.
  func validDays(ofHostAt index: Int) -> Int {
    certificateDays + index * max(1, certificateDays / 12)
  }

  var roles: SourceRoles {
    var roles = SourceRoles(source: source, prefix: prefix)
    roles.admin = (["admin", "backup"] + (reconcilerIsRoot ? ["reconciler"] : [])).map(user)
    roles.reconciler = [user(named: "reconciler")]
    if relays != nil {
      roles.relay = Set((relayPrefixes ?? []) + [prefix]).sorted().map {
        user(named: "relay") + "=" + $0
      }
    }
    roles.operator = [BootstrapState.consoleUser]
    return roles
  }

  /// The hosts of members, then those that run only a relay.
  var machines: [BootstrapHost] {
    hosts + (relays ?? []).filter { !hosts.map(\.address).contains($0.address) }
  }

  /// The group of the cluster's contexts; nil unless it has only some of the repository's keys.
  var contextGroup: String? { only == nil ? nil : secretRepository }

  func user(named name: String) -> String { "spiffe://\(self.name)/user/\(name)" }
}
