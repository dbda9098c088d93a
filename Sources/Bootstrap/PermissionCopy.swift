import ConfigSyncClient
import Foundation

/// A cluster's users, roles and lockouts at one revision, as in `permissions.json`. It has no passwords.
struct PermissionCopy: Codable, Equatable, Sendable {
  struct Grant: Hashable, Codable, Sendable {
    let kind: String
    let key: Data
    let end: Data

    var permission: ClientPermission {
      ClientPermission(.init(rawValue: kind) ?? .read, key: Array(key), end: Array(end))
    }
  }

  enum Change: Equatable, Sendable {
    case addUser(String)
    case addRole(String)
    case revoke(Grant, role: String)
    case grant(Grant, role: String)
    case give(role: String, user: String)
    case take(role: String, user: String)
  }

  /// The most predecessors of a cluster that a copy remembers.
  static let earlierClusterLimit: Int = 100

  var version: Int = 1
  let cluster: UInt64
  /// The revision of the permissions.
  let revision: UInt64
  /// True from the time that the cluster is known to have lost permissions until it has them back.
  var isRestoring: Bool = false
  /// The clusters that this one was restored or rebuilt from, oldest first.
  var earlierClusters: [UInt64]?
  var roles: [String: [Grant]] = [:]
  var users: [String: [String]] = [:]

  /// Returns true if a store has no permissions, or was restored from a snapshot that is older than this copy.
  ///
  /// - Parameter history: the cluster whose revisions the store continues; nil if that is unknown.
  func isNewer(than live: PermissionCopy, from history: UInt64?) -> Bool {
    if isRestoring || live.roles.isEmpty && !roles.isEmpty { return true }
    guard let history else { return false }
    return history == cluster
      ? live.revision < revision : earlierClusters?.contains(history) == true
  }

  /// Returns the changes that give a cluster these permissions. Users come first, because a lockout would create its
  /// user without a password.
  func changes(from live: PermissionCopy) -> [Change] {
    var changes: [Change] = users.keys.sorted().filter { live.users[$0] == nil }.map(Change.addUser)
    for (role, grants) in roles.sorted(by: { $0.key < $1.key }) where role != "root" {
      let present: [Grant] = live.roles[role] ?? []
      if live.roles[role] == nil { changes.append(.addRole(role)) }
      changes += present.filter { !grants.contains($0) }.map { .revoke($0, role: role) }
      changes += grants.filter { !present.contains($0) }.map { .grant($0, role: role) }
    }
    for (user, held) in users.sorted(by: { $0.key < $1.key }) {
      changes += held.filter { live.users[user]?.contains($0) != true }.map {
        .give(role: $0, user: user)
      }
    }
    for (user, held) in live.users.sorted(by: { $0.key < $1.key }) {
      changes += held.filter { users[user]?.contains($0) != true }.map {
        .take(role: $0, user: user)
      }
    }
    return changes
  }

  /// Takes over what a command has changed in a cluster that still lacks this copy.
  mutating func adoptChanges(from before: PermissionCopy, to after: PermissionCopy) {
    roles = Self.merge(into: roles, from: before.roles, to: after.roles)
    users = Self.merge(into: users, from: before.users, to: after.users)
    let deleted: Set<String> = Set(before.roles.keys).subtracting(after.roles.keys)
    users = users.mapValues { $0.filter { !deleted.contains($0) } }
  }

  private static func merge<Item: Equatable>(
    into own: [String: [Item]], from before: [String: [Item]], to after: [String: [Item]]
  ) -> [String: [Item]] {
    var merged: [String: [Item]] = own.filter { before[$0.key] == nil || after[$0.key] != nil }
    for (name, items) in after where items != before[name] {
      let old: [Item] = before[name] ?? []
      let kept: [Item] = merged[name, default: []].filter {
        items.contains($0) || !old.contains($0)
      }
      merged[name] = kept + items.filter { !old.contains($0) && !kept.contains($0) }
    }
    return merged
  }
}

extension PermissionCopy.Change: CustomStringConvertible {
  var description: String {
    switch self {
    case .addUser(let user): "added the user \(user)"
    case .addRole(let role): "added the role \(role)"
    case .revoke(let grant, let role): "revoked \(grant.text) from the role \(role)"
    case .grant(let grant, let role): "granted \(grant.text) to the role \(role)"
    case .give(let role, let user): "gave \(user) the role \(role)"
    case .take(let role, let user): "took the role \(role) from \(user)"
    }
  }
}

extension PermissionCopy.Grant {
  fileprivate var text: String { "\(kind) on \(String(decoding: key, as: UTF8.self))" }
}
