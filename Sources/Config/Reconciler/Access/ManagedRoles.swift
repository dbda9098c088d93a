package import RecordModel
package import StoreModel

/// The roles that the access.yaml of each source manages. Reconcilers revert manual changes to them.
package struct ManagedRoles: Sendable {
  /// A source whose access.yaml contradicts a change, and the roles concerned, sorted.
  package struct Conflict: Hashable, Sendable {
    package var source: String
    package var roles: [String]
  }

  private let policies: [(source: String, policy: AccessPolicy)]

  /// Reads the applied access.yaml of every source.
  package init(of target: some ConfigTarget) async throws {
    policies = try await StateReader(target: target, source: "").policies()
  }

  package func contains(_ role: String) -> Bool {
    policies.contains { $0.policy.roles[role] != nil }
  }

  /// Returns the sources that would revert a change.
  package func conflicts(with change: AccessChange) -> [Conflict] {
    conflicts { policy in
      switch change {
      case .addUser, .addRole: return []
      case .deleteRole(let role): return policy.roles[role] == nil ? [] : [role]
      case .giveRole(let role, let user):
        return policy.roles[role] != nil && !policy.binds(role, to: user) ? [role] : []
      case .takeRole(let role, let user): return policy.binds(role, to: user) ? [role] : []
      case .grant(let range, let right, let role):
        return policy.roles[role] != nil && policy.ranges(of: role)[range] != right ? [role] : []
      case .revoke(let range, let role): return policy.ranges(of: role)[range] == nil ? [] : [role]
      }
    }
  }

  /// Returns the sources that would create a deleted user again.
  package func conflicts(withDeleting user: ExactText) -> [Conflict] {
    conflicts { policy in policy.members.keys.filter { policy.binds($0, to: user) }.sorted() }
  }

  private func conflicts(_ roles: (AccessPolicy) -> [String]) -> [Conflict] {
    policies.map { Conflict(source: $0.source, roles: roles($0.policy)) }
      .filter { !$0.roles.isEmpty }
  }
}

extension AccessPolicy {
  fileprivate func binds(_ role: String, to user: ExactText) -> Bool {
    members[role]?.contains(user) == true
  }
}

extension AccessChange {
  /// The change for people, in the past tense.
  var text: String {
    switch self {
    case .addUser(let user): "created user '\(user)'"
    case .giveRole(let role, let user): "granted role '\(role)' to '\(user)'"
    case .takeRole(let role, let user): "revoked role '\(role)' from '\(user)'"
    case .addRole(let role): "created role '\(role)'"
    case .deleteRole(let role): "deleted role '\(role)'"
    case .grant(let range, let right, let role):
      "granted \(right.rawValue) on '\(range.text)' to role '\(role)'"
    case .revoke(let range, let role): "revoked '\(range.text)' from role '\(role)'"
    }
  }
}
