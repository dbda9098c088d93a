public import ConfigModel

/// A range of keys, as etcd encodes it: an empty `end` means the single key `key`.
public struct StoredRange: Hashable, Comparable, Sendable {
  public var key: [UInt8]
  public var end: [UInt8]

  public init(key: [UInt8], end: [UInt8]) {
    self.key = key
    self.end = end
  }

  /// The range of a prefix in access.yaml: a key, or with a slash at its end a folder.
  init(_ prefix: ExactText) {
    key = prefix.bytes
    // '0' follows '/' in ASCII, so the end comes right after the last key of the folder.
    end = prefix.isFolder ? key.dropLast() + [UInt8(ascii: "0")] : []
  }

  /// The range for people: as in access.yaml, or its two ends.
  var text: ExactText {
    let start = ExactText(String(decoding: key, as: UTF8.self))
    if self == StoredRange(start) { return start }
    if end == [0] { return ExactText("\(start)… and all after it") }
    return ExactText("\(start)…\(String(decoding: end, as: UTF8.self))")
  }

  public static func < (left: StoredRange, right: StoredRange) -> Bool {
    left.key == right.key
      ? left.end.lexicographicallyPrecedes(right.end)
      : left.key.lexicographicallyPrecedes(right.key)
  }
}

/// The users and roles of a store.
public struct StoredAccess: Hashable, Sendable {
  /// The revision of the permissions, which grows with each change.
  public var revision: UInt64 = 1
  public var users: Set<ExactText> = []
  /// The permissions of each role.
  public var roles: [String: [StoredRange: AccessPolicy.Right]] = [:]
  /// The users who have each role.
  public var members: [String: Set<ExactText>] = [:]

  public init() {}

  /// The users and roles that a store has if it follows a policy.
  init(following policy: AccessPolicy?) {
    let plan = AccessPlan(from: StoredAccess(), after: nil, to: policy)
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

  /// The rights of each user, for people. The role `root` is left out.
  private var rights: AccessRights {
    var rights = AccessRights()
    for (role, users) in members {
      for user in users {
        for (range, right) in roles[role] ?? [:] { rights.add(right, on: range.text, to: user) }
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

/// A change of users or roles.
public enum AccessChange: Hashable, Sendable {
  /// Adds a user without a password, whom a certificate names.
  case addUser(ExactText)
  case giveRole(String, to: ExactText)
  case takeRole(String, from: ExactText)
  case addRole(String)
  case deleteRole(String)
  /// Gives a role a right, in the place of the one that it has on the same range.
  case grant(StoredRange, AccessPolicy.Right, to: String)
  case revoke(StoredRange, from: String)
}

/// The changes of users and roles that belong to a transaction.
public struct AccessEdit: Hashable, Sendable {
  /// The revision of the permissions for which the changes were made. If it has moved, the whole
  /// transaction is refused as if a fence did not hold.
  public var revision: UInt64
  public var changes: [AccessChange]
  /// The key of the record that says which access.yaml the store follows.
  public var recordKey: [UInt8]
  /// The new content of that record; nil if it is deleted. A target that can't change keys and roles at
  /// once writes it last, so that an interrupted change is known to be unfinished.
  public var record: [UInt8]?

  /// The record as a part of a transaction.
  public var puts: [(key: [UInt8], value: [UInt8])] { record.map { [(recordKey, $0)] } ?? [] }
  public var deletes: [[UInt8]] { record == nil ? [recordKey] : [] }
}
