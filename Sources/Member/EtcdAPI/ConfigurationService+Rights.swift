import Cluster
package import EtcdProtos
import Foundation
import GRPCServer
import Identity
package import Store
import SwiftProtobuf

extension ConfigurationService {
  /// Tells a relay what one of its callers may do. The caller's refusal is part of the response, so that it can't be
  /// mistaken for the relay's own.
  func rights(
    _ request: Configsync_V1_RightsRequest, _ session: Session
  ) async throws -> Configsync_V1_RightsResponse {
    // The token may come from a login at another member, and a partitioned member must not confirm old permissions.
    try await base.member.readBarrier()
    let relay: Caller = try await session.caller()
    let auth: AuthState = base.member.store.auth
    guard try auth.isRelay(relay) else {
      var denial: GRPCStatus = GRPCStatus(AuthError.permissionDenied)
      denial.detail = "a relay needs the role \(AuthName.relay) to check its callers"
      throw denial
    }
    var response: Configsync_V1_RightsResponse = Configsync_V1_RightsResponse()
    response.authEnabled = auth.isEnabled
    // The first master key widens the permissions to read without secrets.
    response.version =
      "\(base.member.clusterID).\(auth.version.revision).\(auth.version.enabledAt ?? 0).\(base.encryptsSecrets)"
    if request.caller == nil { response.revoked = base.options.revocations() }
    guard auth.isEnabled, let asked = request.caller else { return response }
    do {
      try describe(try await caller(asked, in: auth), by: auth, in: &response)
      response.caller.byIssuer = await isProvenByIssuer(asked)
    } catch let refusal as TokenRefusal {
      base.refusals.record(refusal, from: session.audit.address)
      response.refusal = .invalidToken
      response.detail = refusal.clientMessage
      response.isUnchecked = refusal.isUnchecked
    } catch StoreError.auth(let error) {
      response.refusal =
        error == .callerUnknown ? .unknownUser : error == .tokenInvalid ? .invalidToken : .denied
      if error == .permissionDenied { response.detail = "this user is locked out" }
    }
    return response
  }

  private func caller(_ asked: Configsync_V1_RightsRequest.OneOf_Caller, in auth: AuthState)
    async throws(TokenRefusal) -> Caller
  {
    switch asked {
    case .token(let token): return try await base.tokens.caller(with: token)
    case .certificate(let certificate):
      let name: String? = PeerCertificate.user(
        commonName: certificate.commonName.isEmpty ? nil : certificate.commonName,
        uris: certificate.uris, byCommonName: base.options.usesCommonNames)
      guard let name, auth.users[AuthName(name)] != nil else { return .nobody }
      return .user(AuthName(name), provenAt: auth.version.revision)
    case .proven(let proven):
      let name: AuthName = AuthName(bytes: Array(proven.user))
      let groups: [AuthName] = proven.groups.map { AuthName(bytes: Array($0)) }
      return groups.isEmpty
        ? .user(name, provenAt: proven.provenAt)
        : .groupMember(name, groups: groups, provenAt: proven.provenAt)
    }
  }

  private func isProvenByIssuer(_ asked: Configsync_V1_RightsRequest.OneOf_Caller) async -> Bool {
    switch asked {
    case .token(let token): await base.tokens.isOfIssuer(token)
    case .proven(let proven): proven.byIssuer
    case .certificate: false
    }
  }

  private func describe(
    _ caller: Caller, by auth: AuthState, in response: inout Configsync_V1_RightsResponse
  ) throws(StoreError) {
    let rights: Rights = try auth.rights(of: caller)
    response.isRelay = try auth.isRelay(caller)
    response.hasRole_p = !auth.roles(of: caller).isEmpty
    response.caller.user = Data(caller.user?.bytes ?? [])
    switch caller {
    case .user(_, let revision): response.caller.provenAt = revision
    case .groupMember(_, let groups, let revision):
      response.caller.groups = groups.map { Data($0.bytes) }
      response.caller.provenAt = revision
    case .cluster, .nobody: break
    }
    guard case .some(let grants) = rights else {
      response.isRoot = true
      return
    }
    response.readable = grants.readableRanges.map { .init($0) }
    response.writable = grants.writableRanges.map { .init($0) }
    if base.encryptsSecrets { response.visible = grants.visibleRanges.map { .init($0) } }
  }
}

extension AuthState {
  fileprivate func isRelay(_ caller: Caller) throws(StoreError) -> Bool {
    if case .everything = try rights(of: caller) { return true }
    return roles(of: caller).contains(.relay)
  }
}

extension Configsync_V1_RightsResponse.Range {
  fileprivate init(_ range: KeyRange) {
    self.init()
    key = Data(range.wire.start)
    rangeEnd = Data(range.wire.end)
  }
}

extension Rights {
  /// Reads the rights of a caller that the response does not refuse.
  package init(_ response: Configsync_V1_RightsResponse) {
    func ranges(_ sent: [Configsync_V1_RightsResponse.Range]) -> [KeyRange] {
      sent.map { KeyRange(key: Array($0.key), rangeEnd: Array($0.rangeEnd)) }
    }
    self =
      response.isRoot || !response.authEnabled
      ? .everything
      : .some(
        Grants(
          readable: ranges(response.readable), visible: ranges(response.visible),
          writable: ranges(response.writable)))
  }
}
