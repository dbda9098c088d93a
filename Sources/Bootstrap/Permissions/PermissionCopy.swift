import ConfigSyncClient
import Foundation
import RecordModel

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
    case deleteUser(String)
    case addRole(String)
    case revoke(Grant, role: String)
    case grant(Grant, role: String)
    case give(role: String, user: String)
    case take(role: String, user: String)
    case resetPassword(user: String)
  }

  /// The most earlier states that a copy keeps.
  static let earlierLimit: Int = 50

  var version: Int = 1
  let cluster: UInt64
  /// The revision of the permissions. It repeats after a restore or a rebuild.
  let revision: UInt64
  /// True from the time that the cluster is found to lack this copy, without a serial to show that, until it has it.
  var isRestoring: Bool = false
  /// A number that grows with each change, and that the store has too; nil in a copy of 0.12.0.
  var serial: Int?
  /// The states that this copy has replaced, oldest first.
  var earlier: [PermissionCopy]?
  var roles: [String: [Grant]] = [:]
  var users: [String: [String]] = [:]
  /// The serial with which each user's password was last replaced.
  var passwordSerials: [String: Int]?
  /// True if the console's password is known to differ from the directory's file.
  var isConsolePasswordOutdated: Bool?
  /// In a target: the users that were deleted after the snapshot, sorted.
  var deletedUsers: [String]?

  /// Returns the permissions that a store must get; nil unless it has none, or comes from a snapshot that is older than
  /// this copy. Only the changes since that snapshot are repeated, so that later ones by others stay.
  ///
  /// - Parameter live: the store's permissions, with its serial.
  func target(for live: PermissionCopy, in origin: StoreOrigin) -> PermissionCopy? {
    guard let known: Int = live.serial else {
      let isOlderSnapshot: Bool = origin.restoredRevision != nil && live.revision < revision
      return isRestoring || live.roles.isEmpty && !roles.isEmpty || isOlderSnapshot ? self : nil
    }
    guard known < serial ?? 0 else { return nil }
    guard let base: PermissionCopy = earlier?.last(where: { $0.serial == known }) else {
      return self
    }
    var target: PermissionCopy = live
    target.passwordSerials = passwordSerials
    target.adoptChanges(from: base, to: self)
    return target
  }

  /// Returns the copy that replaces this one for a store's permissions.
  ///
  /// - Parameter user: the user whose password was just replaced, if any.
  func followed(by live: PermissionCopy, newPasswordOf user: String? = nil) -> PermissionCopy {
    var next: PermissionCopy = live
    next.earlier = earlier
    next.passwordSerials = passwordSerials
    next.isConsolePasswordOutdated = isConsolePasswordOutdated
    guard
      user != nil || serial == nil || live.serial != serial || live.roles != roles
        || live.users != users
    else { return next }
    var previous: PermissionCopy = self
    previous.earlier = nil
    next.earlier = ((earlier ?? []) + [previous]).suffix(Self.earlierLimit)
    next.serial = max(serial ?? 0, live.serial ?? 0) + 1
    if let user {
      next.passwordSerials = passwordSerials ?? [:]
      next.passwordSerials?[user] = next.serial
    }
    return next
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
      guard deletedUsers?.contains(user) != true else {
        changes.append(.deleteUser(user))
        continue
      }
      changes += held.filter { users[user]?.contains($0) != true }.map {
        .take(role: $0, user: user)
      }
    }
    for (user, serial) in (passwordSerials ?? [:]).sorted(by: { $0.key < $1.key })
    where serial > live.serial ?? 0 && live.users[user] != nil
      && deletedUsers?.contains(user) != true
    {
      changes.append(.resetPassword(user: user))
    }
    return changes
  }

  /// Repeats the changes between two other states.
  mutating func adoptChanges(from before: PermissionCopy, to after: PermissionCopy) {
    roles = Self.merge(into: roles, from: before.roles, to: after.roles)
    users = Self.merge(into: users, from: before.users, to: after.users)
    deletedUsers = Set(before.users.keys).subtracting(after.users.keys).sorted()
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
    case .deleteUser(let user): "deleted the user \(user)"
    case .addRole(let role): "added the role \(role)"
    case .revoke(let grant, let role): "revoked \(grant.text) from the role \(role)"
    case .grant(let grant, let role): "granted \(grant.text) to the role \(role)"
    case .give(let role, let user): "gave \(user) the role \(role)"
    case .take(let role, let user): "took the role \(role) from \(user)"
    case .resetPassword(let user): "replaced the outdated password of \(user)"
    }
  }
}

extension PermissionCopy.Grant {
  fileprivate var text: String { "\(kind) on \(String(decoding: key, as: UTF8.self))" }
}
