public import ConfigModel

/// A change that the store applies completely or not at all.
public struct StoreTransaction: Hashable, Sendable {
  /// A condition of the transaction: the key's newest revision, or 0 if the key must not exist.
  public struct Fence: Hashable, Sendable {
    public var key: [UInt8]
    public var modRevision: Int64

    package init(key: [UInt8], modRevision: Int64) {
      self.key = key
      self.modRevision = modRevision
    }
  }

  /// A put of a key that is deleted when its lease expires.
  package struct LeasedPut: Hashable, Sendable {
    package var key: [UInt8]
    package var value: [UInt8]
    package var lease: Int64

    package init(key: [UInt8], value: [UInt8], lease: Int64) {
      self.key = key
      self.value = value
      self.lease = lease
    }
  }

  public var fences: [Fence]
  public var puts: [(key: [UInt8], value: [UInt8])]
  public var deletes: [[UInt8]]
  /// Changes of users and roles; nil if there are none.
  public var access: AccessEdit?
  /// Further puts, whose values the store is to encrypt.
  public var secrets: [(key: [UInt8], value: Plaintext)]
  /// Ranges to delete. None may contain a key that the transaction puts.
  package var deletedRanges: [KeySpan]
  /// Further puts, whose keys are attached to a lease.
  package var leasedPuts: [LeasedPut] = []

  package init(
    fences: [Fence] = [], puts: [(key: [UInt8], value: [UInt8])] = [], deletes: [[UInt8]] = [],
    ranges: [KeySpan] = [], access: AccessEdit? = nil,
    secrets: [(key: [UInt8], value: Plaintext)] = []
  ) {
    self.fences = fences
    self.puts = puts
    self.deletes = deletes
    deletedRanges = ranges
    self.access = access
    self.secrets = secrets
  }

  /// The transaction with the record of its changes of users and roles.
  package var withAccessRecord: StoreTransaction {
    var whole = self
    whole.puts += access?.puts ?? []
    whole.deletes += access?.deletes ?? []
    return whole
  }

  public static func == (left: StoreTransaction, right: StoreTransaction) -> Bool {
    left.fences == right.fences && left.deletes == right.deletes && left.access == right.access
      && left.deletedRanges == right.deletedRanges && left.leasedPuts == right.leasedPuts
      && left.secrets.elementsEqual(right.secrets, by: ==)
      && left.puts.elementsEqual(right.puts) { $0.key == $1.key && $0.value == $1.value }
  }

  public func hash(into hasher: inout Hasher) {
    hasher.combine(fences)
    hasher.combine(deletes)
  }
}

public enum CommitOutcome: Hashable, Sendable {
  case applied(revision: Int64)
  /// A condition of the transaction (`StoreTransaction.Fence`) did not hold, because another writer
  /// was first. Nothing was applied.
  case fenced
}
