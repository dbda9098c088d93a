import EtcdProtos
package import GRPCServer
import Store
import SwiftProtobuf

extension UncertifiedGate {
  /// Takes the password for an issuer's token, and returns that token. `etcdctl` before 3.7 can send one in no other way.
  package func logIn(_ call: GRPCCall, request: [UInt8]) async throws(GRPCStatus) -> [UInt8] {
    let login: Etcdserverpb_AuthenticateRequest = try ServiceBase.decode(request)
    // A real password stays in this process, and out of the logs of refused tokens.
    let isToken: Bool = await offEventLoop { SignedToken(login.password)?.issuer } != nil
    var withToken: GRPCCall = call
    withToken.metadata = isToken ? ["token": login.password] : [:]
    do {
      _ = try await admit(withToken)
    } catch  where error.isRefusal || error.code == .invalidArgument {
      // After any other status, etcd's clients would log in again at once.
      var failure = GRPCStatus(AuthError.authenticationFailed)
      failure.detail = isToken ? error.detail : UncertifiedCalls.needsIssuer
      throw failure
    }
    var response = Etcdserverpb_AuthenticateResponse()
    response.token = login.password
    do { return try response.serializedBytes() } catch { throw GRPCStatus(error) }
  }
}
