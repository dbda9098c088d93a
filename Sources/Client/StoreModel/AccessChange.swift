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

  package init(revision: UInt64, changes: [AccessChange], recordKey: [UInt8], record: [UInt8]?) {
    self.revision = revision
    self.changes = changes
    self.recordKey = recordKey
    self.record = record
  }

  /// The record as a part of a transaction.
  public var puts: [(key: [UInt8], value: [UInt8])] { record.map { [(recordKey, $0)] } ?? [] }
  public var deletes: [[UInt8]] { record == nil ? [recordKey] : [] }
}
