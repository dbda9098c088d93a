import ConfigModel
package import ConfigSyncClient
import Daemon
import Foundation
import HostSystem
import Reconciler
import StoreModel

/// The copy of a cluster's users, roles and lockouts in its bootstrap directory. It has no passwords.
package struct SavedPermissions: Sendable {
  private struct Grant: Hashable, Codable {
    let kind: String
    let key: Data
    let end: Data

    var permission: ClientPermission {
      ClientPermission(.init(rawValue: kind) ?? .read, key: Array(key), end: Array(end))
    }
  }

  private struct Content: Codable {
    var version: Int = 1
    let cluster: UInt64
    /// The revision of the permissions.
    let revision: UInt64
    /// True while the copy is being applied, so that an interruption can't pass for a later state.
    var isRestoring: Bool = false
    var roles: [String: [Grant]] = [:]
    var users: [String: [String]] = [:]
  }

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

  /// Gives a restored or rebuilt cluster what it has lost, and then saves the cluster's permissions.
  package func sync(with client: ConfigClient) async throws {
    var live: Content = try await position(of: client)
    if var saved: Content = try load() {
      let hasLostChanges: Bool = saved.isRestoring || live.revision < saved.revision
      if hasLostChanges || live.cluster != saved.cluster {
        saved.isRestoring = hasLostChanges
        try save(saved)
        try await apply(saved, over: read(live, from: client), with: client)
        terminal.warn("restored the permissions and lockouts in \(path)")
        live = try await position(of: client)
      } else if live.revision == saved.revision {
        return
      }
    }
    try save(await read(live, from: client))
  }

  /// Removes grants only if the copy is known to be newer, and never lifts a lockout.
  private func apply(_ saved: Content, over live: Content, with client: ConfigClient) async throws {
    // Users come first, because a lockout would create its user without a password.
    for user in saved.users.keys.sorted() where live.users[user] == nil {
      try await add(user, with: client)
    }
    for (role, grants) in saved.roles.sorted(by: { $0.key < $1.key })
    where role != "root" && (saved.isRestoring || live.roles[role] == nil) {
      if live.roles[role] == nil { try await client.addRole(role) }
      for grant in live.roles[role] ?? [] where !grants.contains(grant) {
        try await client.revoke(grant.permission, from: role)
      }
      for grant in grants where live.roles[role]?.contains(grant) != true {
        try await client.grant(grant.permission, to: role)
      }
    }
    for (user, roles) in saved.users.sorted(by: { $0.key < $1.key })
    where saved.isRestoring || live.users[user] == nil {
      for role in roles where live.users[user]?.contains(role) != true {
        try await client.giveRole(role, to: user)
      }
    }
    for (user, roles) in live.users.sorted(by: { $0.key < $1.key }) where saved.isRestoring {
      for role in roles where saved.users[user]?.contains(role) != true {
        try await client.takeRole(role, from: user)
      }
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

  private func position(of client: ConfigClient) async throws -> Content {
    Content(
      cluster: try await client.range(.key(Array(ReservedKeys.sources.utf8))).cluster,
      revision: try await client.authStatus().revision)
  }

  /// Leaves out the roles of access.yaml, which the reconciler restores.
  private func read(_ position: Content, from client: ConfigClient) async throws -> Content {
    var content: Content = position
    let managed = try await ManagedRoles(of: EtcdConfigTarget(client))
    for role in try await client.roles() where !managed.contains(role) {
      content.roles[role] = try await client.permissions(of: role).map {
        Grant(kind: $0.kind.rawValue, key: Data($0.key), end: Data($0.end))
      }
    }
    for user in try await client.users() {
      content.users[user] = try await client.roles(of: user).filter {
        !managed.contains($0) && AccessNames.lockedUser(ofRole: $0) == nil
      }
    }
    return content
  }

  private func load() throws -> Content? {
    guard FileStatus(resolving: path) != nil else { return nil }
    guard let data: Data = FileManager.default.contents(atPath: path),
      let content = try? JSONDecoder().decode(Content.self, from: data), content.version == 1
    else {
      throw OperationError(.unknown, "'\(path)' is unreadable, corrupt, or from a later version")
    }
    return content
  }

  private func save(_ content: Content) throws {
    try StagedFile(ReservedKeys.encode(content), for: path, .ownerOnly).commit()
  }
}
