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

  ///
  /// - Returns: false if the caller may not write the key. The audit log records that.
  package func put(_ key: Key, _ value: [UInt8], for caller: Caller) async throws -> Bool {
    try base.checkVoter()
    let call: GRPCCall = GRPCCall(path: "/etcdserverpb.KV/Put", metadata: [:])
    let session: Session = Session(base.session(call), knowing: caller)
    do {
      _ = try await session.propose(.put(PutRequest(key, .set(value)))).result.get()
      return true
    } catch  where GRPCStatus(error).isRefusal {
      let name: String = String(decoding: key.bytes, as: UTF8.self)
      session.audit.note(caller.user?.description, error, about: ["key": name])
      _ = await session.explainingDenial(GRPCStatus(error)) {
        Etcdserverpb_PutRequest.with { $0.key = Data(key.bytes) }
      }
      return false
    }
  }
}
