import RecordModel

/// The changes that make the store's users and roles agree with access.yaml.
///
/// A role in access.yaml has exactly the grants and members of the file. Other roles stay as they are.
/// A user who is missing is created without a password, and no user is ever deleted. The role `root`
/// can't stand in the file, so no commit can lock out an administrator or the reconciler. A user who is
/// locked out gets no role: in etcd, that is all that keeps the user out.
struct AccessPlan {
  private(set) var changes: [AccessChange] = []
  /// True if a locked user lacks a role. The store then does not match the policy, even after the changes.
  private(set) var withholdsRoles: Bool = false
  let policy: AccessPolicy?
  private let applied: AppliedAccess
  private let before: StoredAccess
  private var after: StoredAccess

  /// - Parameters:
  ///   - applied: the policy that the store follows. Its roles are deleted if `desired` lacks them.
  ///   - desired: the new policy; nil without access.yaml.
  ///   - scope: the only roles that may need a change, sorted; nil for all.
  /// - Complexity: O(*n* log *n*) in grants and members.
  init(
    from actual: StoredAccess, after applied: AppliedAccess, to desired: AccessPolicy?,
    roles scope: [String]? = nil
  ) {
    (before, after, policy) = (actual, actual, desired)
    self.applied = applied
    let wanted = desired ?? AccessPolicy()
    let roles: [String] = scope?.filter { wanted.roles[$0] != nil } ?? wanted.roles.keys.sorted()
    // Additions come first: where the store carries the changes out one by one, nobody is without a
    // right that stays.
    for role in roles { add(role, wanted) }
    for role in roles { reduce(role, wanted) }
    for role in scope ?? (applied.policy?.roles ?? [:]).keys.sorted()
    where wanted.roles[role] == nil && before.roles[role] != nil {
      note(.deleteRole(role))
    }
  }

  private mutating func note(_ change: AccessChange) {
    changes.append(change)
    after.apply(change)
  }

  private mutating func add(_ role: String, _ wanted: AccessPolicy) {
    if before.roles[role] == nil { note(.addRole(role)) }
    for (range, right) in wanted.ranges(of: role).sorted(by: { $0.key < $1.key })
    where before.roles[role]?[range] != right {
      note(.grant(range, right, to: role))
    }
    for user in Set(wanted.members[role] ?? []).subtracting(before.members[role] ?? []).sorted() {
      guard before.roles[AccessNames.lock + user.description] == nil else {
        withholdsRoles = true
        continue
      }
      if !after.users.contains(user) { note(.addUser(user)) }
      note(.giveRole(role, to: user))
    }
  }

  private mutating func reduce(_ role: String, _ wanted: AccessPolicy) {
    let kept = wanted.ranges(of: role)
    for range in (before.roles[role] ?? [:]).keys.sorted() where kept[range] == nil {
      note(.revoke(range, from: role))
    }
    for user in (before.members[role] ?? []).subtracting(wanted.members[role] ?? []).sorted() {
      note(.takeRole(role, from: user))
    }
  }

  /// The changes for people.
  var differences: [AccessDifference] { after.differences(from: before) }

  /// The first of these changes, for a record; nil if there are none.
  var recorded: [AccessDifference]? {
    let differences = differences.prefix(AccessDifference.recorded)
    return differences.isEmpty ? nil : Array(differences)
  }

  /// Returns the changes for a transaction of the source.
  ///
  /// - Throws: an error if the policy can't be encoded.
  func edit(of source: String) throws -> AccessEdit {
    let update: AppliedAccess.Update = try update(of: source)
    return AccessEdit(
      revision: before.revision, changes: changes, puts: update.puts, deletes: update.deletes)
  }

  /// Returns the writes that record the new policy.
  func update(of source: String) throws -> AppliedAccess.Update {
    // No revision of the permissions is 0.
    try applied.update(to: policy, of: source, at: withholdsRoles ? 0 : after.revision)
  }

  /// Returns the finding that refuses the policy, because it takes something from a role that the
  /// source has not made; nil if there is none. Another source or an administrator may rely on it.
  func takeover(at place: (_ role: String) -> SourceSpan) -> Diagnostic? {
    // The loss of keys says more than that of their marks.
    for change in changes.filter({ !$0.concernsMirrors }) + changes.filter(\.concernsMirrors) {
      let (role, loss): (String, String)
      switch change {
      case .takeRole(let name, let user): (role, loss) = (name, "the member '\(user)'")
      case .revoke(let range, let name): (role, loss) = (name, "the grant for '\(range.text)'")
      case .grant(let range, let right, let name):
        guard let old = before.roles[name]?[range], old.joined(with: right) != right else {
          continue
        }
        (role, loss) = (name, "the \(old.rawValue) permission on '\(range.text)'")
      default: continue
      }
      guard applied.policy?.roles[role] == nil else { continue }
      return Diagnostic(
        .configInvalid, at: place(role),
        "the role '\(role)' was not created by this file, and would lose \(loss)",
        hint: "add that to the file, or use a different role name")
    }
    return nil
  }
}

extension AccessPolicy {
  /// Returns the permissions of a role, as the store has them. A role may read the type marks and candidates
  /// of the keys that it may read.
  func ranges(of role: String) -> [KeySpan: Right] {
    var ranges: [KeySpan: Right] = Dictionary(
      (roles[role] ?? []).map { (KeySpan($0.prefix), $0.access) },
      uniquingKeysWith: { $0.joined(with: $1) })
    for mirror in ranges.readableMirrors { ranges[mirror] = .read }
    return ranges
  }
}
