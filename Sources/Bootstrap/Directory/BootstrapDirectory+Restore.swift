import Checkout
import Foundation

/// A snapshot file that has been verified.
package struct ClusterSnapshot: Sendable {
  let path: String
  /// The ID of the cluster that has saved it.
  let cluster: UInt64
  let users: Set<[UInt8]>

  package init(path: String, cluster: UInt64, users: Set<[UInt8]>) {
    self.path = path
    self.cluster = cluster
    self.users = users
  }
}

extension BootstrapDirectory {
  static let restoreScripts: String = "restore"
  /// The most restores that the state remembers. Older ones are dropped.
  private static let restoreLimit: Int = 50

  /// Gives the state a new cluster token. It changes no file.
  func beginRestore(
    of snapshot: ClusterSnapshot, in state: inout BootstrapState, request: BootstrapRequest
  ) throws {
    guard state.phase == .running else {
      throw OperationError(
        .refused,
        "this cluster has never run, so it has no backup: run 'configsync bootstrap finish'")
    }
    if !request.forcesRestore { try check(snapshot, for: state, contexts: request.contexts) }
    let relays: [String] = state.relays?.map(\.address) ?? []
    if request.relays == nil,
      let host: BootstrapHost = state.departingHosts.first(where: { relays.contains($0.address) })
    {
      throw OperationError(
        .unknown,
        "\(host.address) also runs a relay: list the relays' hosts with --relays. Nothing was changed"
      )
    }
    // `finish` reports an unreadable copy, which must not keep the data from being restored.
    let current: UInt64? = try? SavedPermissions(in: root, terminal: terminal).cluster
    let earlier: [BootstrapState.Restore] = state.restores ?? []
    if let current, !(earlier.map(\.replacedCluster) + [current]).contains(snapshot.cluster) {
      terminal.warn(
        "the snapshot is from the cluster with the ID \(String(snapshot.cluster, radix: 16)), but the last known ID of "
          + "'\(state.name)' is \(String(current, radix: 16)). Unless it was rebuilt or recovered since, this is the wrong file"
      )
    }
    let restore = BootstrapState.Restore(
      token: "restored-" + Self.randomText(length: 8), replacedCluster: current,
      hosts: state.machines.map(\.address))
    state.restores = earlier.suffix(Self.restoreLimit - 1) + [restore]
    state.formerHosts = nil
  }

  /// - Throws: `OperationError` for the snapshot of another cluster, and in a copy of a cluster's directory.
  private func check(
    _ snapshot: ClusterSnapshot, for state: BootstrapState, contexts: SavedContexts
  ) throws {
    let administrator: String = state.user(named: "admin")
    guard snapshot.users.contains(Array(administrator.utf8)) else {
      throw OperationError(
        .refused,
        "the snapshot has no user \(administrator), so it is not a backup of '\(state.name)', and could lock you out. "
          + "Nothing was changed. To restore it anyway, add --force")
    }
    guard case .otherDirectory(let other) = contexts.owner(of: state.name, comparedWith: root)
    else { return }
    throw OperationError(
      .refused,
      "the context '\(state.name)' belongs to '\(other)', so a restore from this directory would act on that cluster's "
        + "hosts and repository. Nothing was changed. To test a backup, follow 'Practice a restore' in "
        + "Documentation/operate/recovery.md. If this directory replaces the other one, "
        + "add --force")
  }

  /// Writes the new token to each member's settings, even if an operator has edited that line.
  func setClusterToken(in state: inout BootstrapState) throws {
    let line: String = "CONFIGSYNC_INITIAL_CLUSTER_TOKEN=" + state.clusterToken
    let pattern = /^CONFIGSYNC_INITIAL_CLUSTER_TOKEN=.*$/.anchorsMatchLineEndings()
    for name in state.hosts.map({ "hosts/\($0.address)/member.env" }) where has(name) {
      try write(read(name).replacing(pattern, with: line), to: name)
      state.generated[name] = state.generated[name]?.replacing(pattern, with: line)
    }
  }

  func writeRestoreScripts(with snapshot: ClusterSnapshot, of state: BootstrapState) throws {
    let scripts: [RestoreScript] = try state.machines.map { host in
      RestoreScript(
        install: try script(for: host, of: state), token: state.clusterToken,
        member: state.hosts.contains(host) ? try memberSettings(of: host, in: state) : nil)
    }
    for (host, script) in zip(state.machines, scripts) {
      let name: String = "\(Self.restoreScripts)/\(host.address).sh"
      try createParent(of: name)
      try script.write(to: path(name), snapshot: snapshot.path, numbered: state.scriptNumber ?? 0)
    }
  }

  /// Returns the scripts of restores that are not finished. Other files in their directory are the operator's.
  func pendingRestoreScripts(of state: BootstrapState) -> [String] {
    Set((state.restores ?? []).flatMap(\.hosts)).sorted().map { "\(Self.restoreScripts)/\($0).sh" }
      .filter(has)
  }

  func removeRestoreScripts(of state: BootstrapState) throws {
    let scripts: [String] = pendingRestoreScripts(of: state)
    try scripts.forEach(remove)
    // This fails if the directory has other files.
    if !scripts.isEmpty { rmdir(path(Self.restoreScripts)) }
  }

  /// Warns that a change is missing from the restore scripts, which can't be written again without their snapshot.
  func warnOfOutdatedRestoreScripts(of state: BootstrapState) {
    guard !pendingRestoreScripts(of: state).isEmpty else { return }
    terminal.warn(
      "the restore scripts lack this change. Unless they have all run, run 'configsync bootstrap restore' again"
    )
  }

  /// - Throws: `OperationError` if an edit would keep the member out of the restored cluster.
  private func memberSettings(of host: BootstrapHost, in state: BootstrapState) throws
    -> UnitSettings
  {
    let name: String = "hosts/\(host.address)/member.env"
    let edited = try UnitSettings(of: .member, parsing: read(name))
    let generated = try UnitSettings(of: .member, parsing: state.memberEnvironment(of: host))
    for flag in ["initial-cluster", "initial-cluster-token"]
    where edited.setting(flag) != generated.setting(flag) {
      throw OperationError(
        .refused,
        "'\(path(name))' has its own --\(flag), which doesn't fit the restored cluster: "
          + "delete that file or undo the edit, and run this command again")
    }
    return edited
  }
}
