import Foundation
import GRPCCore
import StoreModel

// The only place on the client side that reads the text of a server's error. etcd's API has no
// error codes beyond gRPC's, so its own clients compare the text, too (`rpctypes/error.go`).

extension FailureCause {
  /// Phrases of etcd's and configsync's messages. The first match wins.
  private static let phrases: [(phrase: String, cause: FailureCause)] = [
    // These may quote a key, a user or another service, so they come first.
    ("the request was carried out", .other),
    ("the master key is unavailable", .masterKeyUnavailable),
    ("configsync: the encrypted value of", .other),
    ("has reached --max-user-request-bytes", .overloaded),
    ("has reached --max-user-connections", .overloaded),
    ("has reached --max-user-", .quotaExceeded),
    ("has no master key", .noMasterKey),
    ("others change the encrypted key at the same time", .overloaded),
    ("etcdserver: too many requests", .overloaded),
    ("etcdserver: no leader", .noLeader),
    ("etcdserver: leader changed", .noLeader),
    ("etcdserver: request timed out", .timedOut),
    ("not supported for learner", .learner),
    ("data differs from the others'", .fenced),
    ("user name is empty", .unauthenticated),
    ("invalid auth token", .invalidToken),
    ("revision of auth store is old", .invalidToken),
    ("authentication failed", .wrongPassword),
    ("permission denied", .permissionDenied),
    ("authentication is not enabled", .authDisabled),
    ("user name not found", .unknownUserOrRole),
    ("role name not found", .unknownUserOrRole),
    ("root user does not exist", .rootMissing),
    ("required revision has been compacted", .compacted),
    ("required revision is a future revision", .futureRevision),
    ("requested lease not found", .leaseNotFound),
    ("request is too large", .tooLarge),
    ("larger than max", .tooLarge),
    ("too many operations in txn request", .tooManyOperations),
    ("database space exceeded", .noSpace),
  ]

  /// Classifies the message of a server.
  init(message: String) {
    self = FailureCause.phrases.first { message.contains($0.phrase) }?.cause ?? .other
  }
}

extension RPCError {
  var failureCause: FailureCause {
    switch code {
    case .unavailable where !isFromServer: .connectionFailed
    // Only an error of the local transport wraps another error.
    case .unknown where cause != nil: .connectionFailed
    case .deadlineExceeded: .timedOut
    case .unimplemented: .unsupported
    default: FailureCause(message: message)
    }
  }

  /// The cause of a refusal, which a member sends beside etcd's fixed message.
  var detail: String? {
    metadata[stringValues: "configsync-detail"].first { _ in true }?.removingPercentEncoding
  }

  /// True if a member has sent this error, rather than the transport.
  fileprivate var isFromServer: Bool { message.hasPrefix("etcdserver:") }

  /// True if the member rejected the request before acting on it, for a reason that is temporary
  /// or does not apply to other members.
  fileprivate var isRejectedByMember: Bool {
    switch failureCause {
    case .learner, .fenced, .overloaded, .masterKeyUnavailable: true
    // After "leader changed", a proposal may still be committed.
    case .noLeader: message == "etcdserver: no leader"
    default: false
    }
  }
}

extension ClientError {
  /// Classifies any error of a call. A broken connection is `.unreachable`; for a write that was
  /// already sent, `RequestPolicy.interpret` corrects that.
  init(_ error: any Error, on connection: Connection) {
    let endpoint: String = connection.endpoint
    switch error {
    case let error as ClientError: self = error
    case let error as RPCError where error.failureCause != .connectionFailed:
      self.init(error, endpoint: endpoint)
    case is RPCError, is RuntimeError:
      if let reason: String = connection.socket.tlsFailure {
        self.init(.unreachable, "\(endpoint): \(reason)", cause: .tlsFailed)
      } else {
        self.init(.unreachable, "\(endpoint) can't be reached", cause: .connectionFailed)
      }
    default: self.init(.unknownOutcome, "\(endpoint): \(error)")
    }
  }

  /// Classifies a status that a server has sent, or a deadline that has passed.
  init(_ error: RPCError, endpoint: String) {
    let cause: FailureCause = error.failureCause
    let message: String = [endpoint, error.detail, error.message].compactMap { $0 }
      .joined(separator: ": ")
    switch error.code {
    case _ where error.isRejectedByMember: self.init(.unreachable, message, cause: cause)
    case .unimplemented where error.message.contains("configsync.v1.Secrets"):
      self.init(
        .refused,
        """
        \(endpoint) does not support master keys or stored private keys: it is etcd, or an older \
        configsync
        """,
        cause: cause)
    case .unknown where error.message.contains("the request was carried out"):
      self.init(.unknownOutcome, message, cause: cause)
    case .unavailable, .deadlineExceeded, .cancelled:
      let reason: String =
        error.isFromServer ? message : "\(endpoint): timed out waiting for a response"
      self.init(.unknownOutcome, "\(reason): the cluster may have no quorum", cause: cause)
    default: self.init(.refused, message, cause: cause)
    }
    detail = error.detail
  }

  static func noResponse(from endpoint: String) -> ClientError {
    ClientError(.unreachable, "\(endpoint) can't be reached: no response", cause: .noResponse)
  }

  /// Returns the most informative failure: a member's own error says more than a lost connection.
  static func mostRelevant(of failures: [ClientError]) -> ClientError {
    func rank(_ failure: ClientError) -> Int {
      switch failure.cause {
      case .connectionFailed, .noResponse: 0
      case .learner, .fenced: 1
      default: 2
      }
    }
    return failures.max { rank($0) < rank($1) }
      ?? ClientError(.unreachable, "no endpoints are configured")
  }
}
