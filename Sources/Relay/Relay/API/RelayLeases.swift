import ConfigSyncClient
import EtcdProtos
import GRPCServer
import StoreModel
import SwiftProtobuf

/// Forwards requests about leases. The cluster lets any user grant, renew and revoke a lease without keys, as the restart
/// slots of `exec --stagger` are. So the relay does that as its own user for a caller that has only a certificate.
struct RelayLeases: Sendable {
  private static let service: String = "/etcdserverpb.Lease/"

  let relay: RelayParts

  func register(in services: inout GRPCServices) {
    services.add(
      Self.service + "LeaseGrant",
      relay.unary { call, bytes in
        let request: Etcdserverpb_LeaseGrantRequest = try decode(bytes)
        // A lease without a chosen ID is for keys, which the caller could not write here.
        return try await forwarder(for: call) { request.id != 0 }.forward(
          call, request: bytes, kind: .write)
      })
    services.add(
      Self.service + "LeaseRevoke",
      relay.unary { call, bytes in
        let request: Etcdserverpb_LeaseRevokeRequest = try decode(bytes)
        return try await forwarder(for: call) { try await hasNoKeys(lease: request.id) }.forward(
          call, request: bytes, kind: .write)
      })
    services.add(
      Self.service + "LeaseTimeToLive",
      relay.unary { call, bytes in
        let request: Etcdserverpb_LeaseTimeToLiveRequest = try decode(bytes)
        return try await forwarder(for: call) { try await hasNoKeys(lease: request.id) }.forward(
          call, request: bytes, kind: .read)
      })
    services.add(Self.service + "LeaseKeepAlive", relay.streaming(keepAlive))
  }

  private func keepAlive(
    _ call: GRPCCall, _ requests: AsyncStream<[UInt8]>, _ writer: GRPCResponseWriter
  ) async throws {
    guard try await hasOnlyCertificate(call) else {
      return try await relay.forwarder.forward(call, requests: requests) {
        try await writer.send($0)
      }
    }
    for await bytes in requests {
      let request: Etcdserverpb_LeaseKeepAliveRequest = try decode(bytes)
      try await writer.send(
        forwarder(for: call) { try await hasNoKeys(lease: request.id) }.forward(
          call, request: bytes, kind: .read))
    }
  }

  private func forwarder(for call: GRPCCall, isHarmless: () async throws -> Bool) async throws
    -> Forwarder
  {
    guard try await hasOnlyCertificate(call), try await isHarmless() else { return relay.forwarder }
    return Forwarder(
      client: relay.authority.upstream.client, keeper: relay.keeper, trustsCallers: true)
  }

  private func hasOnlyCertificate(_ call: GRPCCall) async throws(GRPCStatus) -> Bool {
    guard case .certificate = Credential(of: call), relay.authority.checksCallers else {
      return false
    }
    try await relay.authority.permit(for: Credential(of: call)).checkCaller()
    return true
  }

  private func hasNoKeys(lease: Int64) async throws(GRPCStatus) -> Bool {
    var request = Etcdserverpb_LeaseTimeToLiveRequest()
    request.id = lease
    request.keys = true
    do {
      let response: Etcdserverpb_LeaseTimeToLiveResponse = try await relay.authority.upstream.call(
        Self.service + "LeaseTimeToLive", request, kind: .read)
      return response.keys.isEmpty
    } catch let status as RawStatus where status.cause == .permissionDenied {
      return false
    } catch {
      throw relay.keeper.unreachable
    }
  }
}
