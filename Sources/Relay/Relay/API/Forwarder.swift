import ConfigSyncClient
import EtcdAPI
import EtcdProtos
import GRPCServer
import Store
import StoreModel
import SwiftProtobuf

/// Passes calls to the upstream with the caller's token. It uses the relay's own identity only with `--trust-local`.
struct Forwarder: Sendable {
  private static let passedHeaders: [String] = [
    "hasleader", "configsync-secrets", "configsync-detail", "configsync-stale",
  ]

  /// The relay's own client if it trusts its callers, and otherwise one without a login.
  let client: ConfigClient
  let keeper: ReplicaKeeper
  let trustsCallers: Bool

  /// The status of a caller whose only proof the cluster would not see.
  static let needsToken: GRPCStatus = GRPCStatus(AuthError.permissionDenied).with(
    detail: "the relay must forward this request, which it can't do for a client certificate. Log "
      + "in with a password or a token, or use a member's endpoint")

  /// Forwards a unary call to the method of the same path.
  func forward(_ call: GRPCCall, request: [UInt8], kind: RawCall.Kind) async throws(GRPCStatus)
    -> [UInt8]
  {
    do {
      let response: [UInt8] = try await client.call(raw(call, kind: kind), request: request)
      if call.path.hasPrefix("/etcdserverpb.") || call.path.hasPrefix("/v3") { note(response) }
      return response
    } catch {
      throw status(of: error, for: call)
    }
  }

  /// Forwards a streaming call until the upstream ends it.
  func forward(
    _ call: GRPCCall, requests: AsyncStream<[UInt8]>,
    receive: @escaping @Sendable ([UInt8]) async throws -> Void
  ) async throws(GRPCStatus) {
    do {
      try await client.stream(raw(call, kind: .read), requests: requests, receive: receive)
    } catch {
      throw status(of: error, for: call)
    }
  }

  private func raw(_ call: GRPCCall, kind: RawCall.Kind) -> RawCall {
    var metadata: [String: String] = call.metadata.filter {
      Forwarder.passedHeaders.contains($0.key)
    }
    if !trustsCallers { metadata["token"] = Credential(of: call).token }
    return RawCall(call.path, kind: kind, metadata: metadata)
  }

  /// The first field of each of etcd's responses is its header.
  private func note(_ response: [UInt8]) {
    var options: BinaryDecodingOptions = BinaryDecodingOptions()
    options.discardUnknownFields = true
    guard
      let found = try? Etcdserverpb_CompactionResponse(serializedBytes: response, options: options)
    else { return }
    keeper.noteForwarded(
      ReplicaFeed.Position(
        cluster: found.header.clusterID, revision: Revision(found.header.revision)))
  }

  private func status(of error: any Error, for call: GRPCCall) -> GRPCStatus {
    switch error {
    case let status as RawStatus where [.invalidToken, .unauthenticated].contains(status.cause):
      switch Credential(of: call) {
      case .none: return GRPCStatus(AuthError.callerUnknown)
      case .certificate: return Forwarder.needsToken
      case .token, .proven: return GRPCStatus(status)
      }
    case let status as RawStatus: return GRPCStatus(status)
    case let error as ClientError where error.kind == .unknownOutcome:
      // Clients never repeat a write after this status.
      return GRPCStatus(.unavailable, "etcdserver: request timed out").with(detail: "\(error)")
    case let error as ClientError:
      return GRPCStatus.noLeader.with(detail: "the relay can't forward the request: \(error)")
    default: return GRPCStatus(error)
    }
  }
}

extension GRPCStatus {
  init(_ status: RawStatus) {
    self.init(Code(rawValue: status.code) ?? .unknown, status.message)
    detail = status.detail
  }
}
