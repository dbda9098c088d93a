/// The content of access.yaml: roles with the keys that they open, and the identities that have
/// each role.
public struct AccessPolicy: Hashable, Sendable, Codable {
  public enum Right: String, Hashable, Sendable, Codable, CaseIterable {
    case read, write, readwrite

    /// Returns the right to do what either of the two allows.
    public func joined(with other: Right) -> Right { self == other ? self : .readwrite }
  }

  public struct Grant: Hashable, Sendable, Codable {
    /// A key; with a slash at its end, all keys in the folder. `AccessNames.secretless` may precede it.
    public var prefix: ExactText
    public var access: Right

    public init(prefix: ExactText, access: Right) {
      self.prefix = prefix
      self.access = access
    }
  }

  /// The grants of each role, sorted by prefix. No prefix occurs twice. Names of roles are ASCII.
  public var roles: [String: [Grant]] = [:]
  /// The identities that have each role, sorted.
  public var members: [String: [ExactText]] = [:]

  public init() {}
}

/// A change of what an identity may do with the keys of one prefix.
public struct AccessDifference: Hashable, Sendable, Codable {
  public var identity: ExactText
  /// A key, or a folder with a slash at its end.
  public var prefix: ExactText
  /// The former right; nil if there was none.
  public var old: AccessPolicy.Right?
  /// The new right; nil if there is none.
  public var new: AccessPolicy.Right?
  /// True if the change creates the user; nil if not, or if that is unknown.
  public var isNewUser: Bool?

  private enum CodingKeys: String, CodingKey {
    case identity, prefix, old, new
    case isNewUser = "newUser"
  }

  /// Limit of the changes that a record in the store names.
  public static let recorded = 100

  /// The change for people, such as `ada loses /production/payments/ (read)`.
  public var text: String {
    let keys: ExactText? = AccessNames.keys(ofSecretless: self.prefix)
    let prefix: String = keys.map { "\($0) without secrets" } ?? self.prefix.description
    let group: String? = AccessNames.group(ofUser: self.identity.description)
    let identity: String = group.map { "group \($0)" } ?? self.identity.description
    let isNewUser: Bool = self.isNewUser == true && group == nil
    return switch (old, new) {
    case (let old?, let new?): "\(identity): \(prefix) \(old.rawValue) → \(new.rawValue)"
    case (nil, let new?):
      "\(identity)\(isNewUser ? ", a new user," : "") gains \(prefix) (\(new.rawValue))"
    case (let old?, nil): "\(identity) loses \(prefix) (\(old.rawValue))"
    case (nil, nil): "\(identity): \(prefix) unchanged"
    }
  }
}

/// The rights of identities, by prefix.
public struct AccessRights: Hashable, Sendable {
  private var byIdentity: [ExactText: [ExactText: AccessPolicy.Right]] = [:]

  public init() {}

  /// The rights that a policy gives; none without one.
  public init(_ policy: AccessPolicy?) {
    for (role, identities) in policy?.members ?? [:] {
      for identity in identities {
        for grant in policy?.roles[role] ?? [] { add(grant.access, on: grant.prefix, to: identity) }
      }
    }
  }

  public mutating func add(
    _ right: AccessPolicy.Right, on prefix: ExactText, to identity: ExactText
  ) {
    let former = byIdentity[identity]?[prefix]
    byIdentity[identity, default: [:]][prefix] = former?.joined(with: right) ?? right
  }

  /// Returns the changes from older rights to these, sorted by identity and prefix.
  ///
  /// - Complexity: O(*n* log *n*) in rights.
  public func differences(from old: AccessRights) -> [AccessDifference] {
    var found: [AccessDifference] = []
    for identity in Set(byIdentity.keys).union(old.byIdentity.keys).sorted() {
      let (before, after) = (old.byIdentity[identity] ?? [:], byIdentity[identity] ?? [:])
      for prefix in Set(before.keys).union(after.keys).sorted()
      where before[prefix] != after[prefix] {
        found.append(
          AccessDifference(
            identity: identity, prefix: prefix, old: before[prefix], new: after[prefix]))
      }
    }
    return found
  }
}
