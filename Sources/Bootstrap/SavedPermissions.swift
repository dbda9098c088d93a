import ConfigModel
package import ConfigSyncClient
import Daemon
import Foundation
import HostSystem
import Reconciler
import RecordModel
import StoreModel

/// The copy of a cluster's users, roles and lockouts in its bootstrap directory.
package struct SavedPermissions: Sendable {
  /// The key with the cluster that the copy was last saved from. A snapshot carries it into the next cluster.
  private static let historyKey: [UInt8] = Array((ReservedKeys.prefix + "saved-permissions").utf8)

  private let path: String
  private let terminal: BootstrapTerminal

  init(in root: String, terminal: BootstrapTerminal) {
    path = root + "/permissions.json"
    self.terminal = terminal
  }

  /// - Returns: nil unless the certificate is the administrator's of a bootstrap directory for these endpoints.
  package init?(besideCertificate file: String, endpoints: [String], terminal: BootstrapTerminal) {
    let url = URL(fileURLWithPath: file)
    let root: String = url.deletingLastPathComponent().path
    guard url.lastPathComponent == "admin.pem",
      let data: Data = FileManager.default.contents(
        atPath: root + "/" + BootstrapDirectory.stateName),
      let state = try? JSONDecoder().decode(BootstrapState.self, from: data),
      endpoints.allSatisfy(state.endpoints.contains)
    else { return nil }
    self.init(in: root, terminal: terminal)
  }

  /// Gives a restored or rebuilt cluster the permissions that it has lost, and lists each change. It never lifts a lockout.
  package func restoreIfLost(with client: ConfigClient) async throws {
    let live: PermissionCopy = try await read(from: client)
    guard let saved: PermissionCopy = try await lostCopy(beside: live, in: client) else { return }
    terminal.warn("restoring the permissions and lockouts in \(path)")
    for change in saved.changes(from: live) {
      switch change {
      case .addUser(let user): try await add(user, with: client)
      case .addRole(let role): try await client.addRole(role)
      case .revoke(let grant, let role): try await client.revoke(grant.permission, from: role)
      case .grant(let grant, let role): try await client.grant(grant.permission, to: role)
      case .give(let role, let user): try await client.giveRole(role, to: user)
      case .take(let role, let user): try await client.takeRole(role, from: user)
      }
      terminal.warn(oneLine("\(change)"))
    }
    try await save(from: client)
  }

  /// Runs a change of permissions, and updates the copy. A failure of the latter is only a warning, since a
  /// read-only directory must not prevent a lockout.
  package func recording<Value>(_ client: ConfigClient, _ body: () async throws -> Value)
    async throws -> Value
  {
    var start: (live: PermissionCopy, lost: PermissionCopy?)?
    await warnOfFailure {
      let live: PermissionCopy = try await read(from: client)
      start = (live, try await lostCopy(beside: live, in: client))
    }
    let value: Value = try await body()
    guard let start else { return value }
    await warnOfFailure {
      guard var lost: PermissionCopy = start.lost else { return try await save(from: client) }
      lost.adoptChanges(from: start.live, to: try await read(from: client))
      try write(lost)
      terminal.warn(
        "the cluster has lost permissions that \(path) has. 'configsync bootstrap finish' restores them"
      )
    }
    return value
  }

  /// Replaces the copy with the cluster's permissions.
  func save(from client: ConfigClient) async throws {
    var live: PermissionCopy = try await read(from: client)
    let earlier: [UInt64] = try load().map { ($0.earlierClusters ?? []) + [$0.cluster] } ?? []
    live.earlierClusters = earlier.filter { $0 != live.cluster }.suffix(
      PermissionCopy.earlierClusterLimit)
    try write(live)
    guard try await markedHistory(of: client) != live.cluster else { return }
    _ = try await client.put(Self.historyKey, Array(String(live.cluster).utf8))
  }

  /// Returns the copy if the cluster has lost it. That is noted first, since any change hides the evidence.
  private func lostCopy(beside live: PermissionCopy, in client: ConfigClient) async throws
    -> PermissionCopy?
  {
    guard var saved: PermissionCopy = try load() else { return nil }
    var history: UInt64? = try await markedHistory(of: client)
    // A snapshot of 0.12.0 doesn't name its cluster.
    if history == nil, try await client.origin().restoredRevision != nil { history = saved.cluster }
    guard saved.isNewer(than: live, from: history) else { return nil }
    saved.isRestoring = true
    try write(saved)
    return saved
  }

  private func markedHistory(of client: ConfigClient) async throws -> UInt64? {
    try await client.range(.key(Self.historyKey)).items.first.flatMap {
      UInt64(String(decoding: $0.value, as: UTF8.self))
    }
  }

  private func warnOfFailure(_ body: () async throws -> Void) async {
    do {
      try await body()
    } catch {
      terminal.warn(
        "the bootstrap directory's permissions are out of sync: \(error). Run 'configsync bootstrap finish'"
      )
    }
  }

  /// A user without a password could never get one, so a name that no certificate or issuer gives gets a random one.
  private func add(_ user: String, with client: ConfigClient) async throws {
    let needsPassword: Bool = user != "root" && !user.contains(":")
    try await client.addUser(user, password: needsPassword ? UUID().uuidString : nil)
    if needsPassword {
      terminal.warn(
        "the password of \(oneLine(user)) is lost: set one with 'configsync auth user password'")
    }
  }

  /// Leaves out the roles of access.yaml, which the reconciler restores.
  private func read(from client: ConfigClient) async throws -> PermissionCopy {
    var content = PermissionCopy(
      cluster: try await client.range(.key(Self.historyKey)).cluster,
      revision: try await client.authStatus().revision)
    let managed = try await ManagedRoles(of: EtcdConfigTarget(client))
    for role in try await client.roles() where !managed.contains(role) {
      content.roles[role] = try await client.permissions(of: role).map {
        PermissionCopy.Grant(kind: $0.kind.rawValue, key: Data($0.key), end: Data($0.end))
      }
    }
    for user in try await client.users() {
      content.users[user] = try await client.roles(of: user).filter {
        !managed.contains($0) && AccessNames.lockedUser(ofRole: $0) == nil
      }
    }
    return content
  }

  private func load() throws -> PermissionCopy? {
    guard FileStatus(resolving: path) != nil else { return nil }
    guard let data: Data = FileManager.default.contents(atPath: path),
      let content = try? JSONDecoder().decode(PermissionCopy.self, from: data), content.version == 1
    else {
      throw OperationError(.unknown, "'\(path)' is unreadable, corrupt, or from a later version")
    }
    return content
  }

  private func write(_ content: PermissionCopy) throws {
    try StagedFile(ReservedKeys.encode(content), for: path, .ownerOnly).commit()
  }
}
