package import ConfigSyncClient
import RecordModel
import StoreModel

/// The result of locking a user out.
package struct Lockout: Sendable, Encodable {
  package var user: String
  /// True if every member refuses the user. Otherwise the store is etcd, and the user has lost its roles instead.
  package var isEnforced: Bool
  /// False if the store had no user of this name.
  package var existed: Bool
  /// False if the name is no user's, in any spelling that the lockout matches, and no sign-in with it is recorded.
  package var isKnown: Bool
  /// The roles that were taken because the store can't enforce the lockout.
  package var takenRoles: [String]
  /// If the name is that of another CA's certificate: the user with that name under this cluster's, unless locked out.
  package var namesake: String?

  /// The reason why the lockout may have missed the person; nil if there is none.
  package var doubt: String? {
    if let namesake {
      return "'\(oneLine(user))' is locked out, but that is another cluster's certificate. "
        + "If it is the same person, also lock out '\(oneLine(namesake))'"
    }
    return isKnown
      ? nil
      : "'\(oneLine(user))' is locked out, but it is no user and no sign-in with it is recorded, so the person may have another name. "
        + "For single sign-on, that is the issuer's prefix and the token's user claim: "
        + "'configsync get --prefix --keys-only \(ReservedKeys.signIns)' lists those names"
  }

  /// Returns nil if there are no other contexts in the cluster's group.
  package static func note(onOtherClusters contexts: [String]) -> String? {
    contexts.isEmpty
      ? nil
      : "the lockout doesn't reach the group's other clusters. Repeat it for: "
        + contexts.joined(separator: ", ")
  }

  /// The reasons why the lockout may do less than the operator expects.
  package var warnings: [String] {
    let roles: String = takenRoles.isEmpty ? "none" : oneLine(takenRoles.joined(separator: ", "))
    let unenforced: String =
      "etcd doesn't enforce lockouts, so '\(oneLine(user))' has lost its roles "
      + "instead (\(roles)). Its open watches may continue, and unlocking only restores the roles in access.yaml"
    return isEnforced ? [] : [unenforced]
  }
}

/// The reason why a user was not locked out.
package enum LockoutRefusal: Error, CustomStringConvertible {
  case authenticationDisabled
  case administratorNeeded

  package var description: String {
    switch self {
    case .authenticationDisabled:
      "authentication is disabled, so a lockout would have no effect: run 'configsync auth enable' first"
    case .administratorNeeded:
      "you can't lock out yourself or the user 'root': an administrator must remain"
    }
  }
}

extension ConfigClient {
  /// Locks a user out until `unlock`. No reconciler reverts that.
  ///
  /// - Parameter caller: the name of this client's user. A member checks that itself; etcd does not.
  /// - Throws: `LockoutRefusal`, `ClientError`.
  package func lockOut(_ user: String, by caller: String) async throws -> Lockout {
    guard user != "root" else { throw LockoutRefusal.administratorNeeded }
    guard try await authStatus().isEnabled else { throw LockoutRefusal.authenticationDisabled }
    let role: String = AccessNames.lock + user
    let existed: Bool = try await rolesIfExists(of: user) != nil
    let isKnown: Bool = try await knows(user)
    let namesake: String? = try await namesake(of: user, beside: caller)
    do {
      try await addRole(role)
    } catch let error as ClientError where error.kind == .refused {
      // Only etcd refuses a role that exists.
      guard try await roles().contains(role) else { throw error }
    }
    let held: [String] = try await rolesIfExists(of: user) ?? []
    if held.contains(role) {
      return Lockout(
        user: user, isEnforced: true, existed: existed, isKnown: isKnown, takenRoles: [],
        namesake: namesake)
    }
    guard user != caller else {
      try await deleteRole(role)
      throw LockoutRefusal.administratorNeeded
    }
    for role in held { try await takeRole(role, from: user) }
    return Lockout(
      user: user, isEnforced: false, existed: existed, isKnown: isKnown, takenRoles: held,
      namesake: namesake)
  }

  /// Lifts a lockout.
  ///
  /// - Returns: false if the user was not locked out.
  package func unlock(_ user: String) async throws -> Bool {
    let locked: [String] = try await lockedUsers().filter { Self.isSame($0, user) }
    for name in locked { try await deleteRole(AccessNames.lock + name) }
    return !locked.isEmpty
  }

  /// Returns the users that are locked out, ascending.
  package func lockedUsers() async throws -> [String] {
    try await roles().compactMap(AccessNames.lockedUser)
  }

  /// A binding makes its names users. So does a lockout, which therefore proves nothing.
  private func knows(_ user: String) async throws -> Bool {
    for name in try await users() where Self.isSame(name, user) {
      if try await rolesIfExists(of: name) != [AccessNames.lock + name] { return true }
    }
    let key: String = ReservedKeys.signIns + AccessNames.folded(user)
    return try await !range(.key(Array(key.utf8))).items.isEmpty
  }

  /// Clusters that share an access.yaml have each other's names as users, so a known name can still be the wrong one.
  private func namesake(of user: String, beside caller: String) async throws -> String? {
    guard let own = AccessNames.certified(caller), let given = AccessNames.certified(user),
      own.cluster != given.cluster
    else { return nil }
    let name: String = "spiffe://\(own.cluster)/user/\(given.name)"
    return try await rolesIfExists(of: name)?.contains(AccessNames.lock + name) == false
      ? name : nil
  }

  private static func isSame(_ first: String, _ second: String) -> Bool {
    AccessNames.folded(first).utf8.elementsEqual(AccessNames.folded(second).utf8)
  }

  private func rolesIfExists(of user: String) async throws -> [String]? {
    do {
      return try await roles(of: user)
    } catch let error as ClientError where error.cause == .unknownUserOrRole {
      return nil
    }
  }
}
