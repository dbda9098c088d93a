/// The reason why a request to the store failed.
///
/// This is a struct rather than an enum so that later versions can add causes. A `switch` over it
/// needs a `default` case.
public struct FailureCause: Hashable, Sendable, CustomStringConvertible {
  /// A stable name for logs, such as `permission-denied`.
  public let description: String

  private init(_ name: String) { description = name }

  /// No other cause applies. Later versions may report a more specific one.
  public static let other: FailureCause = FailureCause("other")

  // MARK: - Connections

  /// The name did not resolve, the connection was refused, or it broke.
  public static let connectionFailed: FailureCause = FailureCause("connection-failed")
  /// The TLS handshake failed, or the server rejected the client's certificate.
  public static let tlsFailed: FailureCause = FailureCause("tls-failed")
  /// The endpoint accepted no connection in time, or stopped responding.
  public static let noResponse: FailureCause = FailureCause("no-response")
  /// The request was sent, and its deadline passed.
  public static let timedOut: FailureCause = FailureCause("timed-out")

  // MARK: - Members

  /// The member has no leader, or the leader changed during the request.
  public static let noLeader: FailureCause = FailureCause("no-leader")
  /// The member is a learner, and only voters serve the request.
  public static let learner: FailureCause = FailureCause("learner")
  /// The member is fenced, because its data differs from that of the other members.
  public static let fenced: FailureCause = FailureCause("fenced")
  /// The member is overloaded, or the user has exceeded a rate or connection limit. Retry later.
  public static let overloaded: FailureCause = FailureCause("overloaded")
  /// The member can't use its master key at present.
  public static let masterKeyUnavailable: FailureCause = FailureCause("master-key-unavailable")
  /// The member has no master key configured.
  public static let noMasterKey: FailureCause = FailureCause("no-master-key")
  /// The server does not implement the request.
  public static let unsupported: FailureCause = FailureCause("unsupported")

  // MARK: - Authentication and permissions

  /// Authentication is enabled, and the request names no user that the cluster knows.
  public static let unauthenticated: FailureCause = FailureCause("unauthenticated")
  /// The token is invalid or has expired.
  public static let invalidToken: FailureCause = FailureCause("invalid-token")
  /// The user name or the password is wrong.
  public static let wrongPassword: FailureCause = FailureCause("wrong-password")
  /// The user lacks a permission that the request needs.
  public static let permissionDenied: FailureCause = FailureCause("permission-denied")
  /// The reconciler may not read users and roles, which needs the role `root`.
  package static let rootRequired: FailureCause = FailureCause("root-required")
  /// The user or role that the request names does not exist.
  package static let unknownUserOrRole: FailureCause = FailureCause("unknown-user-or-role")
  /// The request needs authentication to be enabled.
  public static let authDisabled: FailureCause = FailureCause("auth-disabled")
  /// Authentication can't be enabled before the user `root` exists.
  public static let rootMissing: FailureCause = FailureCause("root-missing")

  // MARK: - Requests

  /// The requested revision has been compacted.
  public static let compacted: FailureCause = FailureCause("compacted")
  /// The store has not reached the requested revision.
  public static let futureRevision: FailureCause = FailureCause("future-revision")
  /// The lease has expired, was revoked, or never existed.
  public static let leaseNotFound: FailureCause = FailureCause("lease-not-found")
  /// The request exceeds `--max-request-bytes`.
  public static let tooLarge: FailureCause = FailureCause("too-large")
  /// The transaction exceeds `--max-txn-ops`.
  public static let tooManyOperations: FailureCause = FailureCause("too-many-operations")
  /// The user holds as many leases or watches as the member allows.
  public static let quotaExceeded: FailureCause = FailureCause("quota-exceeded")
  /// The database has reached its size quota.
  public static let noSpace: FailureCause = FailureCause("no-space")
}
