public import StoreModel

/// Failure of a request to the cluster.
public struct ClientError: Error, Hashable, Sendable, CustomStringConvertible {
  public enum Kind: Hashable, Sendable {
    /// No endpoint could serve the request at present. It had no effect, and may be retried.
    case unreachable
    /// The request may or may not have taken effect.
    case unknownOutcome
    /// The cluster refused the request.
    case refused
  }

  public var kind: Kind
  /// The reason for the failure. Compare this instead of searching `description`, which may change.
  public var cause: FailureCause
  public var description: String
  /// Oldest revision that can still be read, if the request asked for an older one.
  public var compactRevision: Int64?
  /// The member's explanation of a refusal. `description` includes it.
  package var detail: String?
  /// True if the endpoint's host name has no address.
  package var isUnresolved: Bool = false

  package init(
    _ kind: Kind, _ description: String, cause: FailureCause = .other, compactRevision: Int64? = nil
  ) {
    self.kind = kind
    self.cause = cause
    self.description = description
    self.compactRevision = compactRevision
  }
}

/// An error of a closure that the caller has passed. It ends the request, unlike an error of the
/// connection.
struct CallerError: Error {
  var cause: any Error
}
