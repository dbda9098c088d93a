public import ConfigModel

/// A change of users or roles.
public enum AccessChange: Hashable, Sendable {
  /// Adds a user without a password, whom a certificate names.
  case addUser(ExactText)
  case giveRole(String, to: ExactText)
  case takeRole(String, from: ExactText)
  case addRole(String)
  case deleteRole(String)
  /// Gives a role a right, in the place of the one that it has on the same range.
  case grant(KeySpan, AccessPolicy.Right, to: String)
  case revoke(KeySpan, from: String)
}

/// The changes of users and roles that belong to a transaction.
public struct AccessEdit: Equatable, Sendable {
  /// The revision of the permissions for which the changes were made. If it has moved, the whole
  /// transaction is refused as if a fence did not hold.
  public var revision: UInt64
  public var changes: [AccessChange]
  /// The writes of the records that say which access.yaml the store follows. A target that can't change
  /// keys and roles at once makes them last, so that an interrupted change is known to be unfinished.
  public var puts: [(key: [UInt8], value: [UInt8])]
  public var deletes: [[UInt8]]

  package init(
    revision: UInt64, changes: [AccessChange], puts: [(key: [UInt8], value: [UInt8])],
    deletes: [[UInt8]]
  ) {
    self.revision = revision
    self.changes = changes
    self.puts = puts
    self.deletes = deletes
  }

  public static func == (left: AccessEdit, right: AccessEdit) -> Bool {
    left.revision == right.revision && left.changes == right.changes
      && left.deletes == right.deletes && left.puts.elementsEqual(right.puts, by: ==)
  }
}
