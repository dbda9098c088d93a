/// The reserved names with which groups, lockouts and reads without secrets are stored as etcd's users, roles
/// and permissions. `Store` has the same names, since the two halves share no code.
package enum AccessNames {
  /// The prefix of the user that holds a group's roles.
  package static let group: String = "configsync:group:"
  /// The prefix of the role that locks a user out. A role in access.yaml can't have a colon.
  package static let lock: String = "configsync:locked:"
  /// The prefix of a read permission under which encrypted values are masked.
  package static let secretless: String = ".nosecrets:"

  /// Returns the group whose roles a user holds; nil for an ordinary user.
  package static func group(ofUser user: String) -> String? { rest(of: user, after: group) }

  /// Returns the user that a role locks out; nil for an ordinary role.
  package static func lockedUser(ofRole role: String) -> String? { rest(of: role, after: lock) }

  /// Returns the parts of a user's name from `cert issue`; nil for any other name.
  package static func certified(_ user: String) -> (cluster: Substring, name: Substring)? {
    user.wholeMatch(of: /spiffe:\/\/([^\/]+)\/user\/(.+)/).map { ($0.1, $0.2) }
  }

  /// Returns the form in which lockouts compare a user's name: an address is in lower case.
  package static func folded(_ user: String) -> String {
    user.utf8.contains(UInt8(ascii: "@")) && group(ofUser: user) == nil ? user.lowercased() : user
  }

  /// Returns the key or prefix that a grant opens without its secrets; nil for an ordinary grant.
  package static func keys(ofSecretless prefix: ExactText) -> ExactText? {
    rest(of: prefix.description, after: secretless).map { ExactText($0) }
  }

  private static func rest(of name: String, after prefix: String) -> String? {
    guard name.utf8.starts(with: prefix.utf8) else { return nil }
    return String(decoding: name.utf8.dropFirst(prefix.utf8.count), as: UTF8.self)
  }
}
