import GRPCCore

/// Failure of a request to the cluster.
public struct ClientError: Error, Hashable, Sendable, CustomStringConvertible {
  public enum Kind: Hashable, Sendable {
    /// The endpoint could not be reached, or the connection broke during a read.
    case unreachable
    /// The request may or may not have taken effect.
    case unknownOutcome
    /// The cluster refused the request.
    case refused
  }

  public var kind: Kind
  public var description: String
  /// Oldest revision that can still be read, if the request asked for an older one.
  public var compactRevision: Int64?

  /// End of the description if the outcome of a write is unknown.
  static let doubt = ", and what was asked may still take effect"

  init(_ kind: Kind, _ description: String, compactRevision: Int64? = nil) {
    self.kind = kind
    self.description = description
    self.compactRevision = compactRevision
  }

  init(_ error: RPCError, endpoint: String) {
    switch error.code {
    case _ where error.isBrokenConnection:
      // The transport reports this both for connections that could not be made and for streams that
      // broke.
      self.init(.unreachable, "\(endpoint) can't be reached")
    case .unavailable where error.message.contains("data differs from the others'"):
      // A fenced member refuses a request before it does anything, so another endpoint may take it.
      self.init(.unreachable, "\(endpoint): \(error.message)")
    case .failedPrecondition where error.message.contains("the master key is unavailable"):
      // The member has done nothing, and another one may have its master key.
      self.init(.unreachable, "\(endpoint): \(error.message)")
    case .unimplemented where error.message.contains("configsync.v1.Secrets"):
      self.init(
        .refused,
        "\(endpoint) has no master key and holds no keys: it is etcd, or an older configsync")
    case .unknown where error.message.contains("the request was carried out"):
      self.init(.unknownOutcome, "\(endpoint): \(error.message)")
    case .unavailable where error.message.contains("not supported for learner"):
      self.init(.refused, "\(endpoint): \(error.message)")
    case .unavailable, .deadlineExceeded, .cancelled:
      self.init(
        .unknownOutcome,
        "\(endpoint): \(error.isOfCluster ? error.message : "no answer in time"): the cluster may have no "
          + "quorum" + ClientError.doubt)
    default: self.init(.refused, "\(endpoint): \(error.message)")
    }
  }
}

/// An error of a closure that the caller has passed. It ends the request, unlike an error of the
/// connection.
struct CallerError: Error {
  var cause: any Error
}

extension RPCError {
  /// True if the cluster itself has answered with this error.
  var isOfCluster: Bool { message.hasPrefix("etcdserver:") }

  /// True if there was no connection, or if it broke before the answer.
  var isBrokenConnection: Bool { code == .unavailable && !isOfCluster }
}
