// Groups and lockouts have no tables of their own. A group is a user with a reserved name, and a
// lockout is a role with a reserved name, so snapshots and backups of any release carry both.

extension AuthName {
  private static let groupPrefix: [UInt8] = Array("configsync:group:".utf8)
  private static let lockPrefix: [UInt8] = Array("configsync:locked:".utf8)

  /// Creates the name of the user that holds a group's roles.
  package init(group: String) { self.init(bytes: AuthName.groupPrefix + group.utf8) }

  /// True for the user that holds a group's roles. No client can authenticate as it.
  package var isGroup: Bool { bytes.starts(with: AuthName.groupPrefix) }

  /// The form in which lockouts compare names. Issuers send an address as their directory spells it, in any letter case.
  package var folded: AuthName {
    guard bytes.contains(UInt8(ascii: "@")), !isGroup else { return self }
    return AuthName(bytes: Array(String(decoding: bytes, as: UTF8.self).lowercased().utf8))
  }

  /// The role whose existence locks this user out.
  package var lockRole: AuthName { AuthName(bytes: AuthName.lockPrefix + bytes) }

  /// The user that this role locks out; nil for an ordinary role.
  package var lockedUser: AuthName? {
    guard bytes.starts(with: AuthName.lockPrefix) else { return nil }
    return AuthName(bytes: Array(bytes.dropFirst(AuthName.lockPrefix.count)))
  }
}

extension AuthState {
  /// Returns the caller that an issuer has just proven.
  ///
  /// - Parameter groups: the token's groups, with the issuer's prefix. Those without roles are ignored.
  /// - Returns: nil if the user does not exist and none of the groups has a role. A locked user is
  ///   returned, and then refused by `rights(of:)`.
  package func caller(named name: AuthName, groups: [String]) -> Caller? {
    guard !name.isGroup else { return nil }
    let bound: [AuthName] = Set(groups.map(AuthName.init(group:)))
      .filter { users[$0]?.roles.isEmpty == false }.sorted()
    if !bound.isEmpty { return .groupMember(name, groups: bound, provenAt: version.revision) }
    return users[name] == nil ? nil : .user(name, provenAt: version.revision)
  }

  /// Returns true if a user or a group is locked out.
  package func isLocked(_ name: AuthName) -> Bool {
    !lockedUsers.isEmpty && lockedUsers.contains(name.folded)
  }

  /// Returns true if the caller is refused whatever it has proven.
  package func bars(_ caller: Caller) -> Bool {
    guard isEnabled, let name = caller.user else { return false }
    return isLocked(name) || name.isGroup
  }

  /// Returns the roles of a caller's user and groups, ascending.
  package func roles(of caller: Caller) -> [AuthName] {
    let own: [AuthName] = caller.user.flatMap { users[$0]?.roles } ?? []
    guard case .groupMember(_, let groups, _) = caller else { return own }
    return Set(own + groups.filter { !isLocked($0) }.flatMap { users[$0]?.roles ?? [] }).sorted()
  }

  /// Returns the changes that lock a user out, who need not exist.
  ///
  /// The user is created again with the same password and roles. That invalidates its tokens permanently,
  /// and members then refuse the commands that it has in flight. The user also gets the lock role, which
  /// tells clients that the lockout is enforced.
  package func lockout(of name: AuthName) -> AccessEdit {
    let (user, role) = (users[name], name.lockRole)
    let held: [AuthName] = (user?.roles ?? []).filter { $0 != role } + [role]
    var changes: [AuthChange] = roles[role] != nil ? [] : [.addRole(role)]
    if user != nil { changes.append(.deleteUser(name)) }
    changes.append(.addUser(name, passwordHash: user?.passwordHash))
    changes += held.map { .giveRole($0, to: name) }
    return AccessEdit(revision: version.revision, changes: changes)
  }
}
