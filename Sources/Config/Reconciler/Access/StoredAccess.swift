public import RecordModel

extension KeySpan {
  /// The span of a prefix in access.yaml: a key, or with a slash at its end all keys below it.
  init(_ prefix: ExactText) {
    self = prefix.isFolder ? KeySpan(prefix: prefix.bytes) : KeySpan(key: prefix.bytes)
  }

  /// The span for people: as in access.yaml, or its two ends.
  var text: ExactText {
    let first = ExactText(String(decoding: start, as: UTF8.self))
    if self == KeySpan(first) { return first }
    guard let end else { return ExactText("\(first)… and all later keys") }
    return ExactText("\(first)…\(String(decoding: end, as: UTF8.self))")
  }
}

/// The users and roles of a store.
public struct StoredAccess: Hashable, Sendable {
  /// The revision of the permissions, which grows with each change.
  public var revision: UInt64 = 1
  public var users: Set<ExactText> = []
  /// The permissions of each role.
  public var roles: [String: [KeySpan: AccessPolicy.Right]] = [:]
  /// The users who have each role.
  public var members: [String: Set<ExactText>] = [:]

  public init() {}

  /// The users and roles that a store has if it follows a policy.
  init(following policy: AccessPolicy?) {
    let plan = AccessPlan(from: StoredAccess(), after: AppliedAccess(), to: policy)
    for change in plan.changes { apply(change) }
  }

  /// Returns what changed for each user since an earlier state.
  func differences(from old: StoredAccess) -> [AccessDifference] {
    rights.differences(from: old.rights).map { difference in
      var difference = difference
      if !old.users.contains(difference.identity) { difference.isNewUser = true }
      return difference
    }
  }

  /// The rights of each user, for people. The role `root` is left out, as are the grants
  /// on type marks and candidates that come with those on keys.
  private var rights: AccessRights {
    var rights = AccessRights()
    for (role, users) in members {
      var ranges: [KeySpan: AccessPolicy.Right] = roles[role] ?? [:]
      for mirror in ranges.readableMirrors where ranges[mirror] == .read { ranges[mirror] = nil }
      for user in users {
        for (range, right) in ranges { rights.add(right, on: range.text, to: user) }
      }
    }
    return rights
  }

  /// Carries out a change, as the store does.
  mutating func apply(_ change: AccessChange) {
    switch change {
    case .addUser(let user): users.insert(user)
    case .giveRole(let role, let user): members[role, default: []].insert(user)
    case .takeRole(let role, let user): members[role]?.remove(user)
    case .addRole(let role): roles[role] = [:]
    case .deleteRole(let role): (roles[role], members[role]) = (nil, nil)
    case .grant(let range, let right, let role): roles[role]?[range] = right
    case .revoke(let range, let role): roles[role]?[range] = nil
    }
    revision += 1
  }
}
