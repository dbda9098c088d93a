/// A read of a range of keys, with its limits and order (etcd's `RangeRequest`).
public struct RangeQuery: Hashable, Sendable {
  public enum Content: UInt8, Sendable { case full, keysOnly, countOnly }
  public enum SortTarget: UInt8, Sendable { case key, version, create, mod, value }
  public enum SortOrder: UInt8, Sendable { case ascending, descending }
  public struct Sort: Hashable, Sendable {
    public var target: SortTarget
    public var order: SortOrder
    public init(_ target: SortTarget, _ order: SortOrder) {
      self.target = target
      self.order = order
    }
  }
  /// Inclusive bounds for a revision; nil means no bound.
  public struct Bounds: Hashable, Sendable {
    public var minimum: Revision?
    public var maximum: Revision?
    public init(minimum: Revision? = nil, maximum: Revision? = nil) {
      self.minimum = minimum
      self.maximum = maximum
    }
    public var isUnlimited: Bool { minimum == nil && maximum == nil }
    public func contains(_ revision: Revision) -> Bool {
      revision >= (minimum ?? revision) && revision <= (maximum ?? revision)
    }
  }

  public var range: KeyRange
  /// The revision at which to read; nil for the newest.
  public var revision: Revision?
  /// The maximum number of keys to return; nil for all.
  public var limit: Int?
  public var sort: Sort?
  public var content: Content
  public var modBounds = Bounds()
  public var createBounds = Bounds()

  public init(
    _ range: KeyRange, at revision: Revision? = nil, limit: Int? = nil, sort: Sort? = nil,
    content: Content = .full
  ) {
    self.range = range
    self.revision = revision
    self.limit = limit
    self.sort = sort
    self.content = content
  }
}

extension RangeQuery {
  /// True if the query returns the keys in their order, without bounds that could exclude one.
  var isPlain: Bool { sort == nil && modBounds.isUnlimited && createBounds.isUnlimited }
}

public struct RangeResult: Hashable, Sendable {
  public var items: [KeyValue]
  /// The number of keys in the range, regardless of limit and bounds.
  public var count: Int
  /// True if the limit left out some keys.
  public var hasMore: Bool
}

public struct PutRequest: Hashable, Sendable {
  public enum Value: Hashable, Sendable {
    case set([UInt8])
    case keep
  }
  public enum Lease: Hashable, Sendable {
    case set(Int64)
    case keep
  }
  public var key: Key
  public var value: Value
  public var lease: Lease
  public var returnsPrevious: Bool

  public init(_ key: Key, _ value: Value, lease: Lease = .set(0), returnsPrevious: Bool = false) {
    self.key = key
    self.value = value
    self.lease = lease
    self.returnsPrevious = returnsPrevious
  }

  /// True if the put keeps a part of the key, which must therefore exist.
  var needsKey: Bool { if case .set = value, case .set = lease { false } else { true } }
}

public struct DeleteRequest: Hashable, Sendable {
  public var range: KeyRange
  public var returnsPrevious: Bool

  public init(_ range: KeyRange, returnsPrevious: Bool = false) {
    self.range = range
    self.returnsPrevious = returnsPrevious
  }
}

/// A condition that all keys of a range must satisfy (etcd's `Compare`).
public struct Compare: Hashable, Sendable {
  public enum Target: Hashable, Sendable {
    case version(Int64)
    case create(Revision)
    case mod(Revision)
    case value([UInt8])
    case lease(Int64)
    /// The value of an encrypted key.
    case digest(ValueDigest)
  }
  public enum Relation: UInt8, Sendable { case equal, greater, less, notEqual }
  public var range: KeyRange
  public var target: Target
  public var relation: Relation

  public init(_ range: KeyRange, _ target: Target, is relation: Relation = .equal) {
    self.range = range
    self.target = target
    self.relation = relation
  }
}

public enum Operation: Hashable, Sendable {
  // A query is three times as large as a put, and a transaction may have 100,000 of those.
  indirect case range(RangeQuery)
  case put(PutRequest)
  case delete(DeleteRequest)
  case transaction(Transaction)
}

/// A transaction: the `success` operations run if all compares hold, otherwise the `failure`
/// operations. All of them take effect at one revision, or none does.
public struct Transaction: Hashable, Sendable {
  public var compares: [Compare]
  public var success: [Operation]
  public var failure: [Operation]

  public init(compares: [Compare] = [], success: [Operation], failure: [Operation] = []) {
    self.compares = compares
    self.success = success
    self.failure = failure
  }
}

public enum OperationResult: Hashable, Sendable {
  case range(RangeResult)
  case put(previous: KeyValue?)
  case delete(count: Int, previous: [KeyValue])
  case transaction(TransactionResult)
  /// The command succeeded, and has no more to answer.
  case done
  /// The command changed nothing.
  case unchanged
}

public struct TransactionResult: Hashable, Sendable {
  public var hasSucceeded: Bool
  public var results: [OperationResult]
}

/// The reason why a request was refused. A refused request has changed nothing.
public enum StoreError: Error, Hashable, Sendable {
  case emptyKey
  /// `ignore_value` or `ignore_lease` on a key that does not exist.
  case keyNotFound
  case leaseNotFound
  case leaseExists
  case leaseTooLong
  /// The command names the term of the leader that sent it, and its log entry has another term:
  /// that leader may have been replaced.
  case notLeading
  /// A transaction reads more bytes than `limit`.
  case readsTooMuch(limit: Int)
  /// A member's database exceeds its quota.
  case noSpace
  /// A member's state differs from that of the others.
  case corrupt
  case compacted(oldest: Revision)
  case futureRevision(current: Revision)
  case tooManyOperations(limit: Int)
  case duplicateKey
  case transactionTooDeep(limit: Int)
  /// A key or the keyring has changed since the member encrypted the request.
  case staleEncryption
  case auth(AuthError)
}

/// The reason why permissions forbid a request, or why a change of permissions was refused.
public enum AuthError: UInt8, Hashable, Sendable {
  /// Permissions are enabled, and the caller has sent no token.
  case callerUnknown = 20
  /// The token's user was deleted or has a new password, or permissions were disabled since the
  /// login.
  case tokenInvalid
  case permissionDenied
  case authDisabled
  case authenticationFailed
  case rootMissing
  case rootWithoutRole
  /// While permissions are enabled, `root` can't be removed, so that a user who may change them
  /// remains.
  case rootNeeded
  case userNameEmpty
  case userExists
  case userNotFound
  case roleNameEmpty
  case roleExists
  case roleNotFound
  case roleNotGiven
  case permissionNotGranted
}

extension StoreError {
  /// The code that stands for the error in the digest.
  var code: UInt8 {
    switch self {
    case .emptyKey: 1
    case .keyNotFound: 2
    case .leaseNotFound: 3
    case .compacted: 4
    case .futureRevision: 5
    case .tooManyOperations: 6
    case .duplicateKey: 7
    case .transactionTooDeep: 8
    case .leaseExists: 9
    case .leaseTooLong: 10
    case .notLeading: 11
    case .noSpace: 12
    case .corrupt: 13
    case .readsTooMuch: 14
    case .staleEncryption: 15
    case .auth(let error): error.rawValue
    }
  }
}
