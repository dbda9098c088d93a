import EtcdAPI
import Foundation
import GRPCServer
import Identity
import Store
import SwiftProtobuf

/// The parts that all services of a relay share. As a struct, it would be copied into the frames of each stream's tasks.
final class RelayParts: Sendable {
  let settings: RelaySettings
  let scope: RelayScope
  let keeper: ReplicaKeeper
  let authority: Authority
  let forwarder: Forwarder
  let gaps: HistoryGaps
  let clientLog: ClientLog
  /// The TLS files of the listeners and of the connection to the upstream.
  let certificates: [(name: String, identity: TLSIdentity)]

  init(
    settings: RelaySettings, scope: RelayScope, keeper: ReplicaKeeper, authority: Authority,
    forwarder: Forwarder, gaps: HistoryGaps, clientLog: ClientLog,
    certificates: [(name: String, identity: TLSIdentity)]
  ) {
    self.certificates = certificates
    self.settings = settings
    self.scope = scope
    self.keeper = keeper
    self.authority = authority
    self.forwarder = forwarder
    self.gaps = gaps
    self.clientLog = clientLog
  }

  /// The reason why the relay can serve no read; nil if it can.
  var obstacle: String? {
    guard keeper.served != nil else { return "the relay has no replica: \(keeper.problem)" }
    if let expiry: Date = certificates.first(where: { $0.name == "clients" })?.identity.expiry,
      expiry < Date()
    {
      return "the certificate of the relay's listeners has expired"
    }
    return authority.obstacle.map { "the relay can't check its callers: \($0)" }
  }

  /// Returns a unary method. An error that `body` throws becomes the status of the call.
  func unary(
    runs place: GRPCMethod.Place = .elsewhere,
    _ body: @escaping @Sendable (GRPCCall, [UInt8]) async throws -> [UInt8]
  ) -> GRPCMethod {
    .unary(
      { [keeper] call, request in
        do {
          try keeper.checkLeader(call)
          return .success(try await body(call, request))
        } catch {
          return .failure(GRPCStatus(error))
        }
      }, runs: place)
  }

  func streaming(
    _ body:
      @escaping @Sendable (GRPCCall, AsyncStream<[UInt8]>, GRPCResponseWriter) async throws -> Void
  ) -> GRPCMethod {
    .streaming { [authority] call, requests, writer in
      do {
        if let deadline: TokenDeadline = await authority.deadline(of: Credential(of: call)) {
          try await deadline.limit { try await body(call, requests, writer) }
        } else {
          try await body(call, requests, writer)
        }
        return .ok
      } catch {
        return GRPCStatus(error)
      }
    }
  }
}

func decode<Request: Message>(_ bytes: [UInt8]) throws(GRPCStatus) -> Request {
  do {
    return try Request(serializedBytes: bytes)
  } catch {
    throw GRPCStatus(.internalError, "grpc: error unmarshalling request")
  }
}
