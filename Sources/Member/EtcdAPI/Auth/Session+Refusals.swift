import Cluster
import GRPCServer
import Store

extension Session {
  /// Adds the cause to the status of a refused token, and logs it. Returns any other status as it is.
  ///
  /// The store's error is replicated and has no room for a cause, so this checks the token again.
  @discardableResult
  func explainingToken(_ status: GRPCStatus) async -> GRPCStatus {
    guard status.code == .unauthenticated else { return status }
    let refusal: TokenRefusal
    do {
      refusal = TokenRefusal(of: try await provenCaller(), in: member.store.auth)
    } catch {
      refusal = error
    }
    refusals.record(refusal, from: audit.address)
    var status: GRPCStatus = status
    status.detail = refusal.clientMessage
    return status
  }
}

extension TokenRefusal {
  /// Explains why the store refused a caller whose token is authentic.
  init(of caller: Caller, in auth: AuthState) {
    let (name, provenAt): (AuthName, UInt64)
    switch caller {
    case .user(let user, let revision), .groupMember(let user, _, let revision):
      (name, provenAt) = (user, revision)
    case .nobody, .cluster:
      self.init(.revoked, "the token was not valid when the request arrived")
      return
    }
    let shown: String = TokenRefusal.quoted(name.description)
    if case .user = caller, auth.users[name] == nil {
      self.init(.unknownUser, "the user \(shown) does not exist")
    } else if provenAt > auth.version.revision {
      self.init(.notYetValid, "the token of \(shown) is newer than this member's permissions")
    } else if provenAt < auth.version.enabledAt ?? 0 {
      self.init(.revoked, "the token of \(shown) was issued before authentication was enabled")
    } else if provenAt < auth.users[name]?.since ?? 0 {
      self.init(
        .revoked, "the user \(shown) was recreated, locked or given a new password since the login")
    } else {
      self.init(.revoked, "the token of \(shown) was not valid when the request arrived")
    }
  }
}
