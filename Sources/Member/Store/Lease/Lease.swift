/// A lease as in etcd, replicated to every member. When it ends, the keys attached to it are
/// deleted.
public struct Lease: Hashable, Sendable {
  public var id: Int64
  /// The seconds that the lease lives without a renewal.
  public var ttl: Int64
  /// The seconds that were left at the last checkpoint. A new leader starts with them. Without
  /// checkpoints, each change of leader would restart the full time.
  public var remaining: Int64
  /// The log index of the entry that granted the lease. It distinguishes the lease from a later one
  /// with the same id.
  public var grantedAt: UInt64

  public init(id: Int64, ttl: Int64, remaining: Int64, grantedAt: UInt64) {
    self.id = id
    self.ttl = ttl
    self.remaining = remaining
    self.grantedAt = grantedAt
  }
}

/// A record of the time that a lease had left.
public struct LeaseCheckpoint: Hashable, Sendable {
  public var id: Int64
  public var grantedAt: UInt64
  /// The seconds left, rounded up.
  public var remaining: Int64

  public init(id: Int64, grantedAt: UInt64, remaining: Int64) {
    self.id = id
    self.grantedAt = grantedAt
    self.remaining = remaining
  }
}

/// A change of leases.
///
/// `expire` and `checkpoint` come from the leader and name its term. If the log entry has another
/// term, the change is refused. So a leader that was stopped for a while and has a successor can't
/// end a lease (etcd issue 15247).
public enum LeaseChange: Hashable, Sendable {
  case grant(id: Int64, ttl: Int64)
  case revoke(id: Int64)
  /// Ends a lease whose time is over by the clock of the leader of `term`.
  case expire(id: Int64, grantedAt: UInt64, term: UInt64)
  case checkpoint([LeaseCheckpoint], term: UInt64)
}

/// The effect of a command on a lease, for the leader's clock of leases.
package enum LeaseEffect: Hashable, Sendable {
  case granted(Lease)
  /// The lease was revoked or has expired. The same command deleted its keys.
  case ended(id: Int64)
}

/// The limits of requests about leases.
package enum LeaseLimits {
  /// The longest time to live in seconds, as in etcd. A longer one is refused.
  package static let longestTTL: Int64 = 9_000_000_000
}
