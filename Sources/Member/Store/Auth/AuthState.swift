/// The users, roles and permissions at one moment, in memory. They are replicated, so they are the
/// same on every member.
package struct AuthState: Sendable {
  package struct User: Hashable, Sendable {
    /// The bcrypt hash of the password; nil if the user has none.
    package var passwordHash: String?
    /// The revision of the permissions that created the user or last changed the password.
    package var since: UInt64
    /// The roles of the user, ascending.
    package var roles: [AuthName]

    package init(passwordHash: String?, since: UInt64, roles: [AuthName]) {
      (self.passwordHash, self.since, self.roles) = (passwordHash, since, roles)
    }
  }

  package var version: AuthVersion
  package internal(set) var users: [AuthName: User] = [:]
  /// The permissions of each role, ascending by range.
  package internal(set) var roles: [AuthName: [Permission]] = [:]
  /// The keys that a combination of roles makes readable and writable.
  private var grants: [[AuthName]: Grants] = [:]
  /// The folded names of the users and groups that are locked out.
  private(set) var lockedUsers: Set<AuthName> = []

  init(version: AuthVersion) { self.version = version }

  package var isEnabled: Bool { version.isEnabled }

  /// Returns the rights of a caller.
  ///
  /// - Throws: `AuthError.callerUnknown` if the caller has no token, `.tokenInvalid` if the token
  ///   is no longer valid, `.permissionDenied` if the user is locked out.
  package func rights(of caller: Caller) throws(StoreError) -> Rights {
    if bars(caller) { throw .auth(.permissionDenied) }
    return try replicatedRights(of: caller)
  }

  /// Returns the permissions with which a command is applied. They ignore a user's lockout: a member
  /// refuses a locked user before it proposes a command, and a logged command must always have the same effect.
  func replicatedRights(of caller: Caller) throws(StoreError) -> Rights {
    guard isEnabled else { return .everything }
    switch caller {
    case .cluster: return .everything
    case .nobody: throw .auth(.callerUnknown)
    case .user(let name, let provenAt):
      guard let user = users[name], provenAt <= version.revision,
        provenAt >= max(user.since, version.enabledAt ?? 0)
      else {
        throw .auth(.tokenInvalid)
      }
      return user.roles.contains(.root) ? .everything : .some(grants[user.roles] ?? Grants())
    case .groupMember(let name, _, let provenAt):
      guard provenAt <= version.revision,
        provenAt >= max(users[name]?.since ?? 0, version.enabledAt ?? 0)
      else {
        throw .auth(.tokenInvalid)
      }
      let held: [AuthName] = roles(of: caller)
      if held.isEmpty, users[name] == nil { throw .auth(.permissionDenied) }
      return held.contains(.root) ? .everything : .some(grants[held] ?? combinedGrants(of: held))
    }
  }

  /// Returns the parts of a permission's range that it opens: all of it, if it lies inside of a protected
  /// range, and else what is not protected.
  private static func parts(of range: KeyRange, _ protected: [KeyRange]) -> [KeyRange] {
    if protected.contains(where: { range.without($0).isEmpty }) { return [range] }
    return protected.reduce([range]) { parts, one in parts.flatMap { $0.without(one) } }
  }

  /// Computes the grants of each combination of roles that a user has.
  ///
  /// - Complexity: O(*p* log *p*) in the permissions of each such combination.
  mutating func collectGrants() {
    grants = [:]
    lockedUsers = Set(roles.keys.compactMap(\.lockedUser?.folded))
    for list in Set(users.values.map(\.roles)) { grants[list] = combinedGrants(of: list) }
  }

  private func combinedGrants(of list: [AuthName]) -> Grants {
    let protected = (roles[.protected] ?? []).filter(\.kind.writes).map(\.range)
    let permissions = list.flatMap { roles[$0] ?? [] }
    let readable: [KeyRange] = permissions.filter(\.kind.reads).map(\.range)
    let secretless: [KeyRange] = permissions.compactMap(\.secretlessRange)
    var granted = Grants()
    granted.readable.insert(readable)
    granted.writable.insert(
      permissions.filter(\.kind.writes).flatMap { AuthState.parts(of: $0.range, protected) })
    if !secretless.isEmpty {
      granted.visible = KeyRangeSet()
      granted.visible?.insert(readable + secretless)
    }
    return granted
  }
}

/// The version of the permissions. Two different states never have the same version.
package struct AuthVersion: Hashable, Sendable {
  /// The revision of the permissions (etcd's `authRevision`): 1 at first, and one more after each
  /// change. Enabling them does not count as a change.
  package var revision: UInt64
  /// The revision at which permissions were enabled; nil while they are disabled. Tokens from
  /// before this revision are invalid.
  package var enabledAt: UInt64?
  package var isEnabled: Bool { enabledAt != nil }
  package static let initial = AuthVersion(revision: 1)
}

/// The keys that a user may read and write.
package struct Grants: Sendable {
  var readable = KeyRangeSet()
  var writable = KeyRangeSet()
  /// The keys that may be read with or without their secrets; nil if these are the readable ones.
  var visible: KeyRangeSet?
}

/// The rights of a caller.
package enum Rights: Sendable {
  case everything
  case some(Grants)

  /// Checks that the caller may do everything, as root may.
  ///
  /// - Throws: `AuthError.permissionDenied`, like the other checks.
  package func checkRoot() throws(StoreError) {
    guard case .everything = self else { throw .auth(.permissionDenied) }
  }

  package func checkRead(_ range: KeyRange) throws(StoreError) {
    if case .some(let grants) = self, !grants.readable.covers(range) {
      throw .auth(.permissionDenied)
    }
  }

  package func checkWrite(_ range: KeyRange) throws(StoreError) {
    if case .some(let grants) = self, !grants.writable.covers(range) {
      throw .auth(.permissionDenied)
    }
  }
}
