import EtcdProtos
import GRPCCore
import NIOConcurrencyHelpers
import StoreModel

extension Connection {
  /// The state that a member must be in to serve a request.
  enum Requirement: Sendable {
    /// The member responds. Its data may be stale.
    case responsive
    /// The member is a voter and has a leader.
    case quorum
  }

  /// Checks the member with a gRPC health check, which needs no login and counts toward no limit.
  ///
  /// With `hasleader`, both etcd and configsync fail the check on a learner or without a leader;
  /// configsync also confirms the leader with a quorum. The call has no deadline.
  ///
  /// - Returns: the reason why the member can't serve; nil if it can.
  func probe(for requirement: Requirement) async -> ClientError? {
    silence.withLockedValue { $0.beginCall() }
    defer { silence.withLockedValue { $0.endCall() } }
    do {
      _ = try await RequestProgress.$current.withValue(nil) {
        try await Grpc_Health_V1_Health.Client(wrapping: client).check(
          Grpc_Health_V1_HealthCheckRequest(),
          metadata: requirement == .quorum ? .requiringLeader : [:])
      }
    } catch {
      var failure: ClientError = ClientError(error, on: self)
      switch failure.cause {
      case .connectionFailed, .tlsFailed:
        drain()
        return failure
      // A server without the health service still responds. The request itself shows the rest.
      case _ where failure.kind == .refused || requirement == .responsive: break
      case .overloaded: break
      default:
        // Only the probe was sent, so the outcome of the request is not in doubt.
        failure.kind = .unreachable
        if failure.cause == .timedOut { failure.cause = .noLeader }
        return failure
      }
    }
    if requirement == .quorum { confirmedAt = .now }
    return nil
  }
}

extension Metadata {
  /// Asks a member without a leader to reject the request instead of waiting for one.
  static var requiringLeader: Metadata { ["hasleader": "true"] }
}
