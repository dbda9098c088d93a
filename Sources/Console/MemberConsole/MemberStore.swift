import Cluster
package import Console
import EtcdAPI
package import GRPCServer
package import Identity
package import Server
import Store

/// The member of this process as the store of a console.
package struct MemberStore: ConsoleStore {
  let running: RunningMember
  /// The files with which this member reaches the client ports of the others.
  let tls: TLSSettings
  var member: ClusterMember { running.member }

  package init(_ running: RunningMember, tls: TLSSettings = TLSSettings()) {
    self.running = running
    self.tls = tls
  }

  package func access(of request: HTTPRequest) -> Access {
    let call = GRPCCall(path: request.path, metadata: [:], peer: request.peer)
    return { try await reader(for: running.logins.caller(of: call)) }
  }

  /// Checks the proof once. Like a watch, the access then outlives the token, but not a new password.
  package func signIn(_ proof: Proof, by request: HTTPRequest) async throws -> Access {
    guard member.store.auth.isEnabled else {
      throw ConsoleError(
        .forbidden, "The cluster has permissions switched off, so nobody can sign in.")
    }
    let call = GRPCCall(
      path: request.path, metadata: ["token": try await token(for: proof, request)])
    guard let caller = try? await running.logins.caller(of: call), caller.user != nil else {
      throw ConsoleError(
        .unknownUser, "The cluster has no such user, or does not accept the issuer's token.")
    }
    return { try reader(for: caller) }
  }

  private func token(for proof: Proof, _ request: HTTPRequest) async throws -> String {
    switch proof {
    case .token(let token): return token
    case .password(let user, let password):
      do {
        return try await running.logins.token(
          of: user, password: password, over: request.connection)
      } catch let status as GRPCStatus {
        if status.code == .invalidArgument { throw ConsoleError.wrongPassword }
        throw ConsoleError(
          .unavailable,
          "The password can't be checked now. That takes a majority (\(status.message)).")
      }
    }
  }

  package func recordReader() throws -> any StoreReader { try reader(for: .cluster) }

  private func reader(for caller: Caller) throws -> any StoreReader {
    let encrypts: Bool = running.logins.encryptsSecrets
    guard let view = try? StoreView(of: member.store, for: caller, encryptsSecrets: encrypts) else {
      throw ConsoleError.signIn
    }
    guard !member.status.isFenced else {
      throw ConsoleError(
        .unavailable, "This member's data differ from the others'. Open the console of another.")
    }
    return MemberReader(
      view: view, logins: running.logins,
      isEncrypted: running.encrypts, member: member)
  }
}
