import Cluster
import EtcdProtos
import Foundation
package import GRPCServer
package import Store
import SwiftProtobuf

/// The logins of the API, for another listener of the same process. Limits and the audit log count for them
/// as for any client.
package struct MemberLogins: Sendable {
  let base: ServiceBase
  let services: GRPCServices

  /// True if the cluster has a master key.
  package var encryptsSecrets: Bool { base.encryptsSecrets }

  /// Returns the caller whom the token or certificate of a call proves.
  package func caller(of call: GRPCCall) async throws(StoreError) -> Caller {
    try await base.session(call).caller()
  }

  /// Returns a token for a name and password.
  ///
  /// - Throws: `GRPCStatus`, as `Authenticate` answers.
  package func token(of user: String, password: String, over connection: ClientConnection?)
    async throws -> String
  {
    let call = GRPCCall(path: "/etcdserverpb.Auth/Authenticate", metadata: [:], over: connection)
    let request = Etcdserverpb_AuthenticateRequest.with {
      ($0.name, $0.password) = (user, password)
    }
    let answer = try await services.unary(call, request.serializedBytes()).get()
    return try Etcdserverpb_AuthenticateResponse(serializedBytes: answer).token
  }

  /// Writes or deletes a key as the caller, if it is at `revision` or that is nil.
  ///
  /// - Returns: nil if the caller may not write the key. The audit log records that.
  package func write(_ value: [UInt8]?, at key: Key, over revision: Revision?, for caller: Caller)
    async throws -> (hasSucceeded: Bool, revision: Int64)?
  {
    try base.checkVoter()
    let call: GRPCCall = GRPCCall(path: "/etcdserverpb.KV/Put", metadata: [:])
    let session: Session = Session(base.session(call), knowing: caller)
    do {
      let transaction = Transaction(
        compares: revision.map { [Compare(.single(key), .mod($0))] } ?? [],
        success: [
          value.map { .put(PutRequest(key, .set($0))) } ?? .delete(DeleteRequest(.single(key)))
        ])
      let applied = try await session.propose(.transaction(transaction))
      guard case .transaction(let result) = try applied.result.get() else {
        preconditionFailure("a transaction has its own result")
      }
      return (result.hasSucceeded, applied.revision.rawValue)
    } catch  where GRPCStatus(error).isRefusal {
      let name: String = String(decoding: key.bytes, as: UTF8.self)
      session.audit.note(caller.user?.description, error, about: ["key": name])
      _ = await session.explainingDenial(GRPCStatus(error)) {
        Etcdserverpb_PutRequest.with { $0.key = Data(key.bytes) }
      }
      return nil
    }
  }
}
