import Cluster
import Encryption
import GRPCCore
import GRPCServer
import Store
import StoreModel
import Testing

@testable import ConfigSyncClient
@testable import EtcdAPI

/// The gRPC codes and messages that released clients match. Never edit an existing literal.
struct ReleasedErrorTests {
  /// Checks how the client classifies the status of a released member.
  private func expect(
    _ code: Int, _ message: String, _ cause: FailureCause, _ kind: ClientError.Kind = .refused
  ) throws {
    let status = Status(code: try #require(Status.Code(rawValue: code)), message: message)
    let error = ClientError(try #require(RPCError(status: status)), endpoint: "a")
    #expect(error.cause == cause && error.kind == kind, "\(message)")
  }

  /// Checks that the member sends exactly this status, and that the client recognizes it.
  private func pin(
    _ error: any Error, _ code: Int, _ message: String, _ cause: FailureCause,
    _ kind: ClientError.Kind = .refused
  ) throws {
    let status = GRPCStatus(error)
    #expect(status.code.rawValue == code, "\(message)")
    #expect(status.message == "etcdserver: " + message)
    try expect(code, "etcdserver: " + message, cause, kind)
  }

  @Test func errorsThatControlFailover() throws {
    let learner: String = "rpc not supported for learner"
    let fenced: String = "this member's data differs from the others', ask another member"
    let timeout: ClusterError = .timedOut(leaderKnown: true)
    try pin(GRPCStatus.notSupportedForLearner, 14, learner, .learner, .unreachable)
    try pin(GRPCStatus.fenced, 14, fenced, .fenced, .unreachable)
    try pin(GRPCStatus.noLeader, 14, "no leader", .noLeader, .unreachable)
    try pin(ClusterError.overloaded, 8, "too many requests", .overloaded, .unreachable)
    try pin(timeout, 14, "request timed out", .timedOut, .unknownOutcome)
    try pin(ClusterError.dropped, 14, "leader changed", .noLeader, .unknownOutcome)
    try pin(StoreError.notLeading, 14, "leader changed", .noLeader, .unknownOutcome)
    try pin(ClusterError.stopped, 14, "server stopped", .other, .unknownOutcome)
    try pin(ClusterError.membership(.pending), 14, "unhealthy cluster", .other, .unknownOutcome)
  }

  @Test func rejectedRequests() throws {
    let revision: String = "mvcc: required revision"
    let errors: [(StoreError, Int, String, FailureCause)] = [
      (.compacted(oldest: .init(1)), 11, "\(revision) has been compacted", .compacted),
      (.futureRevision(current: .init(1)), 11, "\(revision) is a future revision", .futureRevision),
      (.noSpace, 8, "mvcc: database space exceeded", .noSpace),
      (.leaseNotFound, 5, "requested lease not found", .leaseNotFound),
      (.leaseExists, 9, "lease already exists", .other),
      (.readsTooMuch(limit: 1), 3, "request is too large", .tooLarge),
      (.tooManyOperations(limit: 1), 3, "too many operations in txn request", .tooManyOperations),
      (.auth(.callerUnknown), 3, "user name is empty", .unauthenticated),
      (.auth(.tokenInvalid), 16, "invalid auth token", .invalidToken),
      (.auth(.permissionDenied), 7, "permission denied", .permissionDenied),
      (.auth(.authDisabled), 9, "authentication is not enabled", .authDisabled),
      (.auth(.rootMissing), 9, "root user does not exist", .rootMissing),
      (.auth(.userNotFound), 9, "user name not found", .unknownUserOrRole),
      (.auth(.roleNotFound), 9, "role name not found", .unknownUserOrRole),
    ]
    for (error, code, message, cause) in errors { try pin(error, code, message, cause) }
    try pin(ClusterError.tooLarge(bytes: 2, limit: 1), 3, "request is too large", .tooLarge)
    try pin(
      StoreError.auth(.authenticationFailed), 3,
      "authentication failed, invalid user ID or password", .wrongPassword)
  }

  /// Released clients match only a phrase of these messages, so the rest may be reworded.
  @Test func encryptionErrors() throws {
    let conflict: String = "others change the encrypted key at the same time"
    let errors: [(any Error, Int, String, FailureCause, ClientError.Kind)] = [
      (EncryptionError.notConfigured, 9, "has no master key", .noMasterKey, .refused),
      (EncryptionError.lost("k"), 15, "configsync: the encrypted value of", .other, .refused),
      (
        GRPCStatus.withheld(because: EncryptionError.lost("k")), 2,
        "configsync: the request was carried out", .other, .unknownOutcome
      ),
      (StoreError.staleEncryption, 10, conflict, .overloaded, .unreachable),
      (
        EncryptionError.locked("x"), 9, "the master key is unavailable", .masterKeyUnavailable,
        .unreachable
      ),
    ]
    for (error, code, phrase, cause, kind) in errors {
      let status = GRPCStatus(error)
      #expect(status.code.rawValue == code && status.message.contains(phrase), "\(status)")
      try expect(code, phrase, cause, kind)
    }
    // Release 50f4c3f words this differently from 1a9946b.
    let withheld: String = "configsync: the request was carried out, and its answer is withheld"
    try expect(2, "\(withheld): the master key is unavailable", .other, .unknownOutcome)
    try expect(12, "unknown service configsync.v1.Secrets", .unsupported)
  }

  @Test func userLimits() throws {
    var limits = UserLimits()
    limits.requestBytes = 1
    let shares = UserShares(limits)
    try shares.take(1, of: "u", over: nil, at: 0)
    let status = #expect(throws: GRPCStatus.self) { try shares.take(1, of: "u", over: nil, at: 0) }
    let phrase: String = "has reached --max-user-request-bytes"
    #expect(status?.message.contains(phrase) == true)
    try expect(8, phrase, .overloaded, .unreachable)
  }

  @Test func aDetailIsSeparateFromTheMessage() {
    var status = GRPCStatus(AuthError.permissionDenied)
    status.detail = "why"
    let reason: String = "rpc error: code = PermissionDenied desc = etcdserver: permission denied"
    #expect(status.cancelReason(for: GRPCCall(path: "", metadata: [:])) == reason)
    let call = GRPCCall(path: "", metadata: ["configsync-detail": "true"])
    #expect(status.cancelReason(for: call) == reason + "\nwhy")
    let error = RPCError(code: .unknown, message: "", metadata: ["configsync-detail": "5%25"])
    #expect(error.detail == "5%")
  }
}
