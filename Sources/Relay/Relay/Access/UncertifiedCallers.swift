import EtcdAPI
import EtcdProtos
import GRPCServer
import Store

/// A relay's check of the requests without a client certificate. It comes before anything is forwarded, because the
/// upstream sees only the relay's certificate.
struct UncertifiedCallers: UncertifiedGate {
  private static let denial: GRPCStatus = GRPCStatus(AuthError.permissionDenied).with(
    detail: UncertifiedCalls.needsIssuer)

  let authority: Authority

  func admit(_ call: GRPCCall) async throws(GRPCStatus) -> Credential {
    try await admit(Credential(of: call))
  }

  /// A password never counts, and is never forwarded.
  func admit(_ caller: HTTPCaller) async throws(GRPCStatus) -> Credential {
    guard caller.login == nil else {
      _ = try await decidedPermit(for: .none)
      throw Self.denial
    }
    return try await admit(caller.credential)
  }

  /// Returns the credential that holds after the token has expired.
  private func admit(_ credential: Credential) async throws(GRPCStatus) -> Credential {
    .proven(try await permit(for: credential).response.caller)
  }

  func confirm(_ credential: Credential) async throws(GRPCStatus) {
    _ = try await permit(for: credential)
  }

  /// Throws the status of an outage unless there are permissions that can decide.
  private func decidedPermit(for credential: Credential) async throws(GRPCStatus) -> Permit {
    let permit: Permit = try await authority.permit(for: credential)
    guard permit.response.authEnabled else {
      throw GRPCStatus.noLeader.with(detail: UncertifiedCalls.needsAuthentication)
    }
    guard !permit.response.isUnchecked else {
      throw GRPCStatus.noLeader.with(detail: permit.response.detail)
    }
    return permit
  }

  private func permit(for credential: Credential) async throws(GRPCStatus) -> Permit {
    let permit: Permit = try await decidedPermit(for: credential)
    guard credential != .none else {
      throw GRPCStatus(AuthError.callerUnknown).with(detail: UncertifiedCalls.needsToken)
    }
    guard permit.response.refusal != .denied else {
      throw Self.denial.with(detail: UncertifiedCalls.isLockedOut + ", or has lost its roles")
    }
    try permit.checkCaller()
    // etcd never says this, so in front of it, certificates stay required.
    guard permit.response.caller.byIssuer else {
      throw Self.denial.with(detail: UncertifiedCalls.needsIssuer)
    }
    guard permit.response.hasRole_p else {
      throw GRPCStatus(AuthError.permissionDenied).with(detail: UncertifiedCalls.needsRole)
    }
    return permit
  }
}
