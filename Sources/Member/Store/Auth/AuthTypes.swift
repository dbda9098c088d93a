/// The name of a user or a role. Names are compared byte by byte, so two Unicode spellings of the
/// same text are two names.
public struct AuthName: Hashable, Comparable, Sendable, ExpressibleByStringLiteral,
  CustomStringConvertible
{
  public var bytes: [UInt8]
  public init(bytes: [UInt8]) { self.bytes = bytes }
  public init(_ text: String) { bytes = Array(text.utf8) }
  public init(stringLiteral text: String) { self.init(text) }
  public var description: String { String(decoding: bytes, as: UTF8.self) }
  public static func < (left: AuthName, right: AuthName) -> Bool {
    left.bytes.lexicographicallyPrecedes(right.bytes)
  }

  /// The user that must exist before permissions can be enabled, and the role that may do
  /// everything.
  public static let root: AuthName = "root"
  /// The role whose writable keys are protected: a role that may write more keys than these may not write
  /// them. It takes a permission that lies inside of them. Clusters without the role have no such keys.
  public static let protected: AuthName = "configsync-protected"
}

/// The caller on whose behalf a request is made.
public enum Caller: Hashable, Sendable {
  /// The cluster itself: a member, or a program that runs a member in its own process.
  case cluster
  /// A client that has sent no token.
  case nobody
  /// A user who has logged in.
  ///
  /// - Parameter provenAt: the revision of the permissions at the login. The login becomes invalid
  ///   if the user's password changes, if the user is deleted, or if permissions are disabled. It
  ///   is not valid for a later user with the same name.
  case user(AuthName, provenAt: UInt64)
  /// A person or job that an issuer has put in groups. It has their roles, and those of the user with
  /// its name, who need not exist. `AuthState.caller(named:groups:)` creates it.
  case groupMember(AuthName, groups: [AuthName], provenAt: UInt64)

  /// The name of the user; nil for the cluster and for a client without a token.
  package var user: AuthName? {
    switch self {
    case .user(let name, _), .groupMember(let name, _, _): name
    case .cluster, .nobody: nil
    }
  }
}

/// The permission of a role to read or write the keys of a range.
public struct Permission: Hashable, Sendable {
  public enum Kind: UInt8, Hashable, Sendable {
    case read = 0
    case write = 1
    case readWrite = 2
    var reads: Bool { self != .write }
    var writes: Bool { self != .read }
  }
  public var kind: Kind
  public var range: KeyRange
  public init(_ kind: Kind, _ range: KeyRange) {
    self.kind = kind
    self.range = range
  }
}

/// A change of users, roles or permissions, or a login.
public enum AuthChange: Hashable, Sendable {
  case enable
  case disable
  /// Adds a user. A user without a hash can't log in by a password.
  case addUser(AuthName, passwordHash: String?)
  case deleteUser(AuthName)
  case changePassword(AuthName, passwordHash: String)
  case giveRole(AuthName, to: AuthName)
  case takeRole(AuthName, from: AuthName)
  case addRole(AuthName)
  case deleteRole(AuthName)
  /// Gives a role a permission. It replaces the role's permission for the same range.
  case grant(Permission, to: AuthName)
  case revoke(KeyRange, from: AuthName)
  /// Makes every member accept a token as proof that its sender is the user. The log holds only a
  /// hash of the token.
  ///
  /// - Parameter issuedAt: seconds since 1970. A member that applies the entry after the token's
  ///   lifetime ignores the token.
  case admit(AuthName, provenAt: UInt64, token: TokenDigest, issuedAt: Int64)
}

/// The changes of users and roles that belong to a transaction.
public struct AccessEdit: Hashable, Sendable {
  /// The revision of the permissions for which the changes were made. If it is another one when the
  /// transaction is applied, nothing happens, as after a compare that does not hold.
  public var revision: UInt64
  public var changes: [AuthChange]

  public init(revision: UInt64, changes: [AuthChange]) {
    self.revision = revision
    self.changes = changes
  }
}

/// The SHA-256 of a token.
public struct TokenDigest: Hashable, Sendable {
  public var bytes: [UInt8]
  public init(_ bytes: [UInt8]) { self.bytes = bytes }
}

/// A token that members accept after a login.
package struct AdmittedToken: Hashable, Sendable {
  package var digest: TokenDigest
  package var user: AuthName
  package var provenAt: UInt64
  /// The time when the token was issued, in seconds since 1970.
  package var issuedAt: Int64
  /// The index of the log entry that made the token valid.
  package var index: UInt64

}
