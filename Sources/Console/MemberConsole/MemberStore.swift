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
    return {
      do {
        return try await reader(for: running.logins.caller(of: call))
      } catch StoreError.auth(.callerUnknown) where !member.store.isAuthEnabled {
        throw ConsoleError(
          .forbidden, "This cluster admits only its administrator until permissions are enabled.")
      }
    }
  }

  /// Checks the proof once. Like a watch, the access then outlives the token, but not a new password.
  package func signIn(_ proof: Proof, by request: HTTPRequest) async throws -> Access {
    guard member.store.auth.isEnabled else {
      throw ConsoleError(
        .forbidden, "Authentication is disabled on this cluster, so sign-in is unavailable.")
    }
    let caller: Caller =
      switch proof {
      case .token(let token): try await caller(withIssuerToken: token)
      case .password(let user, let password): try await caller(user, password: password, request)
      }
    return { try reader(for: caller) }
  }

  private func caller(withIssuerToken token: String) async throws -> Caller {
    let caller: Caller
    do {
      caller = try await running.logins.caller(withIssuerToken: token)
    } catch {
      throw SignInRefusal(message: error.clientMessage, description: error.description)
    }
    if let user: AuthName = caller.user, member.store.auth.isLocked(user) {
      let reason: String = "the user '\(LogLimiter.printable(user.description))' is locked out"
      throw SignInRefusal(message: reason, description: reason)
    }
    return caller
  }

  private func caller(_ user: String, password: String, _ request: HTTPRequest) async throws
    -> Caller
  {
    let token: String
    do {
      token = try await running.logins.token(of: user, password: password, over: request.connection)
    } catch let status as GRPCStatus {
      if status.code == .invalidArgument { throw ConsoleError.wrongPassword }
      throw ConsoleError(
        .unavailable,
        "The password can't be verified without a quorum (\(status.message)).")
    }
    let call = GRPCCall(path: request.path, metadata: ["token": token])
    guard let caller = try? await running.logins.caller(of: call), caller.user != nil else {
      throw ConsoleError.wrongPassword
    }
    return caller
  }

  package func recordReader() throws -> any StoreReader { try reader(for: .cluster) }

  private func reader(for caller: Caller) throws -> any StoreReader {
    let encrypts: Bool = running.logins.encryptsSecrets
    guard let view = try? StoreView(of: member.store, for: caller, encryptsSecrets: encrypts) else {
      throw ConsoleError.signIn
    }
    guard !member.needsFirstSync else {
      throw ConsoleError(.unavailable, "This member has not caught up with the cluster yet.")
    }
    guard !member.status.isFenced else {
      throw ConsoleError(
        .unavailable,
        "This member's data is inconsistent with the other members. Use another member's "
          + "console.")
    }
    return MemberReader(
      view: view, logins: running.logins,
      isEncrypted: running.encrypts, member: member)
  }
}
