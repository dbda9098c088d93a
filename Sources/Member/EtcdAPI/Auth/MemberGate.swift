import Cluster
package import GRPCServer
package import Store

/// A member's check of the calls without a client certificate.
package struct MemberGate: UncertifiedGate {
  private let base: ServiceBase

  package init(beside logins: MemberLogins) { base = logins.base }

  package func admit(_ call: GRPCCall) async throws(GRPCStatus) -> Caller {
    let session: Session = base.session(call)
    try checkPermissionsExist()
    var caller: Caller?
    do throws(GRPCStatus) {
      let proven: Caller = try await self.caller(of: session)
      caller = proven
      try confirm(proven)
      return proven
    } catch {
      if error.isRefusal { session.audit.note(caller?.user?.description, error, about: [:]) }
      throw error
    }
  }

  package func confirm(_ caller: Caller) throws(GRPCStatus) {
    try checkPermissionsExist()
    let auth: AuthState = base.member.store.auth
    if auth.bars(caller) { throw Self.status(.permissionDenied, UncertifiedCalls.isLockedOut) }
    do throws(StoreError) { _ = try auth.rights(of: caller) } catch { throw GRPCStatus(error) }
    guard !auth.roles(of: caller).isEmpty else {
      throw Self.status(.permissionDenied, UncertifiedCalls.needsRole)
    }
  }

  /// An empty store is an outage, because a denial would make clients give up their last good copy.
  private func checkPermissionsExist() throws(GRPCStatus) {
    guard base.member.needsFirstSync || !base.member.store.isAuthEnabled else { return }
    throw Self.outage(
      base.member.needsFirstSync
        ? "this member has not caught up yet" : UncertifiedCalls.needsAuthentication)
  }

  private func caller(of session: Session) async throws(GRPCStatus) -> Caller {
    guard let token: String = session.token, !token.isEmpty else {
      throw Self.status(.callerUnknown, UncertifiedCalls.needsToken)
    }
    let caller: Caller?
    do throws(TokenRefusal) {
      caller = try await base.tokens.issuedCaller(with: token)
    } catch {
      base.refusals.record(error, from: session.audit.address)
      throw error.isUnchecked
        ? Self.outage(error.clientMessage) : Self.status(.tokenInvalid, error.clientMessage)
    }
    guard let caller else { throw Self.status(.permissionDenied, UncertifiedCalls.needsIssuer) }
    return caller
  }

  private static func status(_ error: AuthError, _ detail: String) -> GRPCStatus {
    var status = GRPCStatus(error)
    status.detail = detail
    return status
  }

  private static func outage(_ detail: String) -> GRPCStatus {
    var status: GRPCStatus = .noLeader
    status.detail = detail
    return status
  }
}
