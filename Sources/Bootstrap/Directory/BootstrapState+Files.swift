import Jsonnet

/// The settings files that follow from the state.
extension BootstrapState {
  /// The path and the content of each settings file.
  var settingsFiles: [(path: String, text: String)] {
    let common: [(path: String, text: String)] = [
      ("common/encryption.yaml", encryptionFile), ("common/run.yaml", reconcilerFile),
      ("common/backup.env", backupEnvironment),
    ]
    let ofRelays: [(path: String, text: String)] = (relays ?? []).map {
      ("relays/\($0.address)/relay.env", relayEnvironment(of: $0))
    }
    return common + ofRelays
      + hosts.flatMap { host -> [(path: String, text: String)] in
        [
          ("hosts/\(host.address)/member.env", memberEnvironment(of: host)),
          ("hosts/\(host.address)/run.env", reconcilerEnvironment(of: host)),
        ]
      }
  }

  private var header: String {
    "# Written by 'configsync bootstrap' for the cluster \(name). Later runs keep your edits."
  }

  func memberEnvironment(of host: BootstrapHost) -> String {
    let directory: String = BootstrapState.settingsDirectory
    // A new member finds the cluster through these, and a departing host may be its only member yet.
    let departing: [BootstrapHost] = departingHosts.filter { !hosts.map(\.name).contains($0.name) }
    let peers: [String] = (departing + hosts).map {
      "\($0.name)=https://\($0.authority(port: Port.peer))"
    }
    return """
      \(header)
      # Each flag of configsync-server(1) that takes a value has an environment variable.
      CONFIGSYNC_NAME=\(host.name)
      CONFIGSYNC_LISTEN_CLIENT_URLS=https://\(host.listener(port: Port.client))
      CONFIGSYNC_ADVERTISE_CLIENT_URLS=https://\(host.authority(port: Port.client))
      CONFIGSYNC_LISTEN_PEER_URLS=https://\(host.listener(port: Port.peer))
      CONFIGSYNC_INITIAL_ADVERTISE_PEER_URLS=https://\(host.authority(port: Port.peer))
      CONFIGSYNC_LISTEN_METRICS_URLS=http://\(host.listener(port: Port.memberMetrics))
      CONFIGSYNC_LISTEN_CONSOLE=https://\(host.listener(port: Port.console))
      CONFIGSYNC_CONSOLE_NAME=\(name)
      CONFIGSYNC_CONSOLE_SOURCES=\(directory)/run.yaml

      CONFIGSYNC_INITIAL_CLUSTER=\(peers.joined(separator: ","))
      CONFIGSYNC_INITIAL_CLUSTER_STATE=\(phase == .running ? "existing" : "new")
      # After 'configsync snapshot restore', use the token of the restore.
      CONFIGSYNC_INITIAL_CLUSTER_TOKEN=\(clusterToken)
      # Members that lose their disks at the same time must not bootstrap an empty cluster.
      CONFIGSYNC_BOOTSTRAP_REQUIRES=all

      CONFIGSYNC_CERT_FILE=\(directory)/member.pem
      CONFIGSYNC_KEY_FILE=\(directory)/member.key
      CONFIGSYNC_TRUSTED_CA_FILE=\(directory)/ca.pem
      CONFIGSYNC_CLIENT_CRL_FILE=\(directory)/ca.crl
      CONFIGSYNC_PEER_CERT_FILE=\(directory)/member.pem
      CONFIGSYNC_PEER_KEY_FILE=\(directory)/member.key
      CONFIGSYNC_PEER_TRUSTED_CA_FILE=\(directory)/ca.pem
      CONFIGSYNC_PEER_CRL_FILE=\(directory)/ca.crl
      # An empty store has no permissions, so it must not serve anyone else.
      CONFIGSYNC_INITIAL_ADMIN=\(user(named: "admin"))
      CONFIGSYNC_ENCRYPTION_CONFIG=\(directory)/encryption.yaml

      # How long old values are kept. The audit trail of commits is always kept.
      CONFIGSYNC_AUTO_COMPACTION_RETENTION=720h

      """ + issuerEnvironment
  }

  private var issuerEnvironment: String {
    guard hasIssuers else { return "" }
    return """

      # People, pods and CI jobs need only a token of these issuers, and a role.
      CONFIGSYNC_OIDC_CONFIG=\(BootstrapState.settingsDirectory)/\(BootstrapIssuers.fileName)
      CONFIGSYNC_CLIENT_CERT_OPTIONAL=true

      """
  }

  private func clientEnvironment(user: String) -> String {
    let directory: String = BootstrapState.settingsDirectory
    return """
      \(header)
      CONFIGSYNC_ENDPOINTS=\(endpoints.joined(separator: ","))
      CONFIGSYNC_CACERT=\(directory)/ca.pem
      CONFIGSYNC_CERT=\(directory)/\(user).pem
      CONFIGSYNC_KEY=\(directory)/\(user).key

      """
  }

  private func reconcilerEnvironment(of host: BootstrapHost) -> String {
    clientEnvironment(user: "reconciler")
      + "CONFIGSYNC_LISTEN_METRICS=\(host.listener(port: Port.reconcilerMetrics))\n"
  }

  private func relayEnvironment(of host: BootstrapHost) -> String {
    let directory: String = BootstrapState.settingsDirectory
    return clientEnvironment(user: "relay") + """
      CONFIGSYNC_NAME=\(host.name)
      CONFIGSYNC_FLAGS=--prefix \(prefix) --cache-key-file \(directory)/relay-cache.key
      CONFIGSYNC_LISTEN_CLIENT_URLS=https://\(host.listener(port: Port.relay))
      CONFIGSYNC_ADVERTISE_CLIENT_URLS=https://\(host.authority(port: Port.relay))
      CONFIGSYNC_LISTEN_HTTP=https://\(host.listener(port: Port.relayHTTP))
      CONFIGSYNC_LISTEN_METRICS_URLS=http://\(host.listener(port: Port.relayMetrics))
      CONFIGSYNC_CERT_FILE=\(directory)/relay.pem
      CONFIGSYNC_KEY_FILE=\(directory)/relay.key
      CONFIGSYNC_TRUSTED_CA_FILE=\(directory)/ca.pem
      CONFIGSYNC_CLIENT_CRL_FILE=\(directory)/ca.crl

      """ + (hasIssuers ? "CONFIGSYNC_CLIENT_CERT_OPTIONAL=true\n" : "")
  }

  private var backupEnvironment: String {
    clientEnvironment(user: "backup") + "# The number of snapshots to keep.\nKEEP=7\n"
  }

  private var encryptionFile: String {
    """
    \(header)
    apiVersion: configsync/v1
    masterKeys:
      - local: {file: master.key}

    """
  }

  var reconcilerFile: String {
    let directory: String = BootstrapState.settingsDirectory
    // A Jsonnet string is also a YAML string.
    let quoted: (String) -> String = JsonnetEvaluator.quoted
    var credentials: [String] = credentialFiles.sorted { $0.key < $1.key }.map {
      "      \($0.key): \(directory)/\($0.value)"
    }
    if let gitUser { credentials.append("      user: \(quoted(gitUser))") }
    if let githubAppID { credentials.append("      githubAppId: \(quoted(githubAppID))") }
    var lines: [String] = [header, "apiVersion: configsync/v1"]
    if let webhook {
      let everywhere: String = hosts.contains { $0.address.contains(":") } ? "[::]" : "0.0.0.0"
      lines += [
        "webhooks:", "  listen: \"\(everywhere):\(Port.webhook)\"", "  hooks:",
        "    - {source: \(quoted(source)), forge: \(webhook), secretFile: \(directory)/webhook-secret}",
      ]
    }
    lines += ["sources:", "  - name: \(quoted(source))", "    url: \(quoted(repository))"]
    if let branch { lines.append("    branch: \(quoted(branch))") }
    if let path { lines.append("    path: \(quoted(path))") }
    if let only { lines.append("    only: [\(only.map(quoted).joined(separator: ", "))]") }
    if !credentials.isEmpty { lines += ["    credentials:"] + credentials }
    lines += ["    secrets:", "      keyFiles: [\(directory)/sealing.key]"]
    if let secretRepository { lines.append("      repository: \(quoted(secretRepository))") }
    return lines.joined(separator: "\n") + "\n"
  }
}
