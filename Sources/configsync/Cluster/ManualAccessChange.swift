import ConfigSyncClient
import Daemon
import Reconciler
import RecordModel
import StoreModel

extension ClusterOptions {
  /// Changes users or roles, and warns if an access.yaml contradicts the change.
  func changeAccess(_ change: AccessChange) async throws {
    let isRevocation: Bool =
      switch change {
      case .takeRole, .deleteRole, .revoke: true
      case .addUser, .addRole, .giveRole, .grant: false
      }
    try await changeAccess(offersLockout: isRevocation) { client in
      try await client.narrowCandidates(before: change)
      try await client.apply(change)
      try await client.repeatOnTypeMarks(change)
    } conflicts: {
      $0.conflicts(with: change)
    }
  }

  /// Deletes a user, and warns if an access.yaml has a role for it.
  func deleteUser(_ name: String) async throws {
    try await changeAccess(offersLockout: true) { client in
      try await client.deleteUser(name)
    } conflicts: {
      $0.conflicts(withDeleting: ExactText(name))
    }
  }

  private func changeAccess(
    offersLockout: Bool, _ change: @Sendable (ConfigClient) async throws -> Void,
    conflicts: (ManagedRoles) -> [ManagedRoles.Conflict]
  ) async throws {
    let managed: ManagedRoles? = try await changingPermissions { client in
      // The change may end the caller's own access, so it comes last. Unreadable records must not block it.
      let managed: ManagedRoles? = try? await ManagedRoles(of: EtcdConfigTarget(client))
      try await change(client)
      return managed
    }
    guard let managed else {
      return printError("configsync: warning: can't check whether access.yaml reverts this change")
    }
    let found: [ManagedRoles.Conflict] = conflicts(managed)
    for conflict in found {
      let roles: String = conflict.roles.map { "'\($0)'" }.joined(separator: ", ")
      printError(
        "configsync: warning: the access.yaml of source '\(printableLine(conflict.source))' manages "
          + "the \(conflict.roles.count == 1 ? "role" : "roles") \(printableLine(roles)), and its "
          + "reconciler reverts manual changes: edit access.yaml in the repository")
    }
    if offersLockout, !found.isEmpty {
      printError("configsync: to end a user's access immediately: configsync auth user lock NAME")
    }
  }
}

extension ConfigClient {
  /// Gives a role the same permission on the type marks as on their keys. Without them, "1.10" would pass for a number.
  fileprivate func repeatOnTypeMarks(_ change: AccessChange) async throws {
    switch change {
    case .grant(let range, let right, let role):
      guard let marks: KeySpan = range.ofMarks else { return }
      try await apply(.grant(marks, right, to: role))
    case .revoke(let range, let role):
      guard let marks: KeySpan = range.ofMarks,
        try await permissions(of: role).contains(where: { KeySpan($0) == marks })
      else { return }
      try await apply(.revoke(marks, from: role))
    default: return
    }
  }

  /// Keeps a role's permission on candidates within its permission on the live keys, which `change`
  /// revokes or narrows. Members do so for every client, but etcd doesn't.
  fileprivate func narrowCandidates(before change: AccessChange) async throws {
    let role: String
    let mirror: KeySpan?
    var remaining: AccessPolicy.Right?
    switch change {
    case .revoke(let range, let name):
      role = name
      mirror = range.ofCandidates
    case .grant(let range, let right, let name) where right != .readwrite:
      role = name
      mirror = range.ofCandidates
      remaining = right
    default: return
    }
    guard let mirror,
      let held = try await permissions(of: role).first(where: { KeySpan($0) == mirror }),
      held.kind != remaining
    else { return }
    if let remaining, held.kind == .readwrite {
      try await apply(.grant(mirror, remaining, to: role))
    } else {
      try await apply(.revoke(mirror, from: role))
    }
  }
}
