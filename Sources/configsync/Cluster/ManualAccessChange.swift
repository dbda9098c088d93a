import ConfigModel
import ConfigSyncClient
import Daemon
import Reconciler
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
      try await client.apply(ClientAccessChange(change))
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
    let managed: ManagedRoles? = try await withClient { client in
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
