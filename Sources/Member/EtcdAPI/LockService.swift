import Cluster
import EtcdProtos
import Foundation
import GRPCServer
import Store

/// The service v3lockpb.Lock: clients get a lock one at a time, in the order of arrival.
///
/// A lock alone does not exclude other clients, because its holder may lose it without noticing. A
/// client that relies on a lock must compare the create revision of the lock's key in each
/// transaction that the lock protects.
struct LockService: Sendable {
  let base: ServiceBase

  func register(in services: inout GRPCServices) {
    services.add("/v3lockpb.Lock/Lock", base.unary(lock))
    services.add("/v3lockpb.Lock/Unlock", base.unary(unlock))
  }

  private func lock(_ request: V3lockpb_LockRequest, _ session: Session) async throws
    -> V3lockpb_LockResponse
  {
    try base.checkVoter()
    let line = WaitingLine(session: session, name: [UInt8](request.name))
    let place = try await base.withUnknownStatus {
      try await line.enter(lease: request.lease, value: [])
    }
    try await line.wait(at: place)
    var response = V3lockpb_LockResponse()
    response.header = base.header(revision: base.member.store.current.revision.rawValue)
    response.key = Data(place.key.bytes)
    return response
  }

  private func unlock(
    _ request: V3lockpb_UnlockRequest, _ session: Session
  ) async throws -> V3lockpb_UnlockResponse {
    try base.checkVoter()
    guard !request.key.isEmpty else { throw GRPCStatus.keyNotProvided }
    let outcome = try await session.propose(
      .delete(DeleteRequest(.single(Key([UInt8](request.key))))))
    _ = try outcome.result.get()
    var response = V3lockpb_UnlockResponse()
    response.header = base.header(revision: outcome.revision.rawValue)
    return response
  }
}

extension ServiceBase {
  /// Runs `body` and converts errors of the store to status 2 (unknown), as etcd's lock and
  /// election services do. Errors of authentication keep their status.
  func withUnknownStatus<Value>(_ body: () async throws -> Value) async throws -> Value {
    do {
      return try await body()
    } catch let error as StoreError {
      if case .auth = error { throw error }
      throw GRPCStatus(.unknown, GRPCStatus(error).message)
    }
  }
}
